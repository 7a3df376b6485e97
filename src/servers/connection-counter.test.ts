import { expect, it } from 'vitest';
import type { AdminCommands } from './admin-commands.js';
import { ConnectionCounter } from './connection-counter.js';
import { Fleet, type Member } from './fleet.js';

/** The ids of the open connections of each server, one letter for each. Null for a server that is down. */
type Connections = (string | null)[];

function counterFor(open: Connections): ConnectionCounter {
  const members = open.map((_, port) => ({ endpoint: { host: '', port } }) as Member);
  const commands = {
    openAdmin: ({ port }: Member['endpoint']) => Promise.resolve({ port, onLost() {} }),
    clientIds({ port }: { port: number }) {
      const ids = open[port];
      return ids === null ? Promise.reject(new Error('the server is down')) : Promise.resolve(ids.split(''));
    },
  };
  return new ConnectionCounter(new Fleet(members, [], commands as unknown as AdminCommands));
}

it.each<[Connections, number | null]>([
  [['a', 'abc', 'ab'], 3],
  [[null, 'ab'], 2],
  [[null], null],
])('counts the busiest of the servers %j that replies: %s', async (open, count) => {
  expect(await counterFor(open).count()).toBe(count);
});

it('attributes a connection to the lock in whose turn it appeared', async () => {
  const open = ['x'];
  const counter = counterFor(open);
  await counter.beginTurn('first');
  // Nothing is sampled during this turn.
  open[0] = 'xab';
  await counter.beginTurn('second');
  open[0] = 'xabcde';
  expect(await counter.count()).toBe(3);
  await counter.beginTurn('first');
  expect(await counter.count()).toBe(2);
  open[0] = 'xbcde';
  expect(await counter.count()).toBe(1);
});
