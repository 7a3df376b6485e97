import { expect, it } from 'vitest';
import { clientIdsIn } from './redis-clients.js';

const line = (id: number, { name = '', age = 3, flags = 'N', cmd = 'set' }): string =>
  `id=${id} addr=127.0.0.1:50312 fd=8 name=${name} age=${age} idle=0 flags=${flags} db=0 cmd=${cmd} lib-name=ioredis\n`;

it.each([
  ['a client', {}, true],
  ['a new client', { age: 0 }, true],
  ['an idle client', { cmd: 'NULL' }, true],
  ['a client with a heartbeat', { cmd: 'ping' }, true],
  ['a subscriber', { flags: 'P', cmd: 'subscribe' }, true],
  ['a blocked client', { flags: 'b', cmd: 'blpop' }, true],
  ['lockbench', { name: 'lockbench-admin' }, false],
  ['lockbench before its first command', { age: 0, cmd: 'NULL' }, false],
  ['lockbench before it has sent its name', { age: 0, cmd: 'ping' }, false],
  ['a replica', { flags: 'S' }, false],
  ['a primary', { flags: 'M' }, false],
  ['a sentinel', { name: 'sentinel-1f2e3d4c-cmd' }, false],
])('the connection of %s, with %j, counts: %s', (_, fields, counts) => {
  expect(clientIdsIn(line(7, {}) + line(8, fields))).toEqual(counts ? ['7', '8'] : ['7']);
});
