import { expect, it } from 'vitest';
import { LockbenchError } from '../contract/index.js';
import { explainSystemError } from './system-errors.js';

const systemError = (code: string, message: string, path?: string): Error =>
  Object.assign(new Error(`${code}: ${message}`), { code, ...(path === undefined ? {} : { path }) });

it.each([
  [systemError('EMFILE', "too many open files, open 'a'"), 'ulimit -n'],
  [new LockbenchError('SERVER_FAILED', 'cannot start\nCould not create a socket: Too many open files'), 'ulimit -n'],
  [new Error('Cannot read package config /app/package.json: too many open files.'), 'ulimit -n'],
  [new Error('Cannot read package config /app/package.json: Too many open files in system.'), 'fs.file-max'],
  [new LockbenchError('UNREACHABLE', 'cannot connect: connect EMFILE 127.0.0.1:7', 'Start it by hand.'), 'ulimit -n'],
  [new LockbenchError('SERVER_FAILED', 'redis-server cannot be executed: spawn redis-server EAGAIN'), 'ulimit -u'],
  [new LockbenchError('SERVER_FAILED', 'cannot start\nFatal: Resource temporarily unavailable'), 'ulimit -u'],
  [new LockbenchError('SERVER_FAILED', "Fatal: Can't initialize Background Jobs."), 'ulimit -u'],
  [new LockbenchError('WORKER_LOST', 'worker 1 failed: the process was killed by SIGABRT'), 'ulimit -u'],
  [new Error('Worker initialization failure: EAGAIN'), 'ulimit -u'],
  [systemError('ENOMEM', 'not enough memory'), 'Close other programs'],
  [new LockbenchError('INTERNAL', 'Error: connect EADDRNOTAVAIL 127.0.0.1:7'), 'TIME_WAIT'],
  [systemError('ENOSPC', 'no space left on device, write'), 'Delete some files'],
  [systemError('EACCES', 'permission denied', '/results'), 'Change the permissions'],
])('explains "%s"', (error, hint) => {
  const explained = explainSystemError(error);
  expect(explained).toMatchObject({ hint: expect.stringContaining(hint) as string });
  expect(['SYSTEM_LIMIT', 'NOT_WRITABLE']).toContain((explained as LockbenchError).code);
});

it.each([
  new TypeError('x is not a function'),
  new LockbenchError('BAD_ARGUMENT', '--out: got "EMFILE"', 'Choose another name.'),
  new LockbenchError('NOT_WRITABLE', 'cannot write to the results folder: ENOSPC', 'Choose another folder.'),
  new LockbenchError('UNREACHABLE', 'cannot connect: connect EADDRNOTAVAIL 10.0.0.256:6379'),
])('does not change "%s"', (error) => {
  expect(explainSystemError(error)).toBe(error);
});
