/** The guard recognises lockbench's own files by their paths, so these tests read the real folders. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ownCode } from '../user-code.js';
import { isOwnWork } from './actor.js';

/** Returns an error whose stack has these compiled files, which must exist. */
function stackOf(...paths: string[]): Error {
  const files = paths.map((path) => join(ownCode, 'src', path));
  expect(files.filter((file) => !existsSync(file))).toEqual([]);
  return Object.assign(new Error(), {
    stack: ['Error', ...files.map((file) => `    at run (${file}:1:1)`)].join('\n'),
  });
}

it.each([
  'apps/simulation/app/gated-sockets.js',
  'apps/simulation/app/jobs/timers.js',
  'verify/virtual-time/virtual-globals.js',
  'user-code/guard/file-guard.js',
  'user-code/connections.js',
  'user-code/user-code.js',
  'backends/lock-traffic.js',
  'backends/startup-writes.js',
  'user-code/client-commands.js',
])('work that only passes through %s is not trusted as that of lockbench', (path) => {
  expect(isOwnWork(stackOf(path))).toBe(false);
});

it.each(['apps/load-calls.js', 'apps/load/session.js', 'measure/worker/connection.js'])(
  'work that %s has started belongs to lockbench',
  (path) => expect(isOwnWork(stackOf('user-code/guard/file-guard.js', path))).toBe(true),
);
