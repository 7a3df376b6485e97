import { afterAll, beforeAll, expect, it } from 'vitest';
import { seededRandom } from '../../../base/random.js';
import { request } from '../../../verify/virtual-time/resp.js';
import { ServerLink } from '../../../verify/virtual-time/server-link.js';
import { startVirtualServers, type VirtualServers } from '../../../verify/virtual-time/virtual-servers.js';
import { NeedsFallback } from '../fallbacks.js';
import type { Connection } from './gate.js';
import { RedisGate } from './redis-gate.js';

let running: VirtualServers;
let link: ServerLink;

beforeAll(async () => {
  running = await startVirtualServers(1);
  link = await ServerLink.open(running.servers[0]!);
});
afterAll(() => (link.close(), running.close()));

function send(connection: Connection, command: string): string {
  for (const one of connection.split(request(...command.split(' ')))) connection.send(one);
  return connection.take();
}

function seeded(loadsAllKeys: boolean): { gate: RedisGate; app: Connection } {
  const gate = new RedisGate(link, loadsAllKeys);
  const app = gate.connect();
  for (let at = 0; at < 80; at += 1) send(app, `SET k${at} ${at}${at % 2 === 0 ? '' : ' EX 60'}`);
  gate.snapshot.save();
  gate.restore();
  return { gate, app };
}

it('keys that come back on demand give the same replies and changes as keys that all come back', () => {
  const commands = [
    'GET k#',
    'INCR k#',
    'DEL k# k#',
    'TTL k#',
    'RENAME k# k#',
    'SET k# 1 NX',
    'DBSIZE',
    "EVAL return(redis.call('incr',KEYS[1])) 1 k#",
  ];
  const [lazy, whole] = [false, true].map((loadsAllKeys) => {
    const { gate, app } = seeded(loadsAllKeys);
    const random = seededRandom(1, 'commands');
    const below = (count: number): number => Math.floor(random() * count);
    return Array.from({ length: 40 }, () => {
      gate.restore();
      gate.skip(10_000);
      const replies = [1, 2, 3, 4].map(() =>
        send(
          app,
          commands[below(commands.length)]!.replaceAll('#', () => String(77 + below(5))),
        ),
      );
      return [
        replies,
        gate.snapshot
          .changes()
          .map(({ name, value, isNew }) => JSON.stringify([name, value, isNew]))
          .sort(),
      ];
    });
  });
  expect(lazy).toEqual(whole);
});

it('a test case has only the keys that it names, and a script that needs others is noticed', () => {
  const { gate, app } = seeded(false);
  expect([send(app, 'INCR k4'), gate.keys().length]).toEqual([':5\r\n', 1]);
  expect(() => send(app, "EVAL return(redis.call('get','k'..5)) 0")).toThrow(NeedsFallback);
});

it.each(['XREADGROUP GROUP g w BLOCK 0 STREAMS jobs >', 'XREAD BLOCK 0 STREAMS jobs $'])(
  '%s outlasts a restore',
  (command) => {
    const { gate, app } = seeded(false);
    const reader = gate.connect();
    send(app, 'XADD jobs 2900000000000-0 job old');
    send(app, 'XGROUP CREATE jobs g $');
    send(reader, command);
    for (const _ of [1, 2]) gate.restore();
    expect([send(app, 'XLEN jobs'), reader.take(), gate.snapshot.changes()]).toEqual([':0\r\n', '', []]);
    send(app, 'XADD jobs * job new');
    expect(reader.take()).toContain('new');
  },
);
