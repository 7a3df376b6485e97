import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync, utimesSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { newTempFolder } from '../base/temp-folder.js';
import { isOwnSocket } from './own-socket.js';

it('tells a socket of this process from a new, freshly touched socket of another one', async () => {
  const folder = newTempFolder('lockbench-test-');
  const [own, other] = [join(folder, 'own'), join(folder, '.s.PGSQL.5432')];
  const server = createServer().listen(own);
  const child = spawn(process.execPath, [
    '-e',
    "require('net').createServer().listen(process.argv[1], () => console.log())",
    other,
  ]);
  onTestFinished(() => {
    child.kill();
    server.close();
    rmSync(folder, { recursive: true });
  });
  await once(child.stdout, 'data');
  utimesSync(other, new Date(), new Date());
  expect([own, other].map(isOwnSocket)).toEqual([existsSync('/proc/net/unix'), false]);
});
