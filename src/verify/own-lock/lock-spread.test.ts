import { expect, it } from 'vitest';
import { LockSpread, offeredVariables } from './lock-spread.js';

/** @param sent The commands that each of three servers gets during the acquire */
function spreadOf(sent: readonly (readonly string[])[], hasStarted = true): LockSpread {
  const spread = new LockSpread(3, 'the-key');
  if (hasStarted) spread.start();
  for (const [server, texts] of sent.entries())
    for (const text of texts) spread.record(server, [text.split(' ')[0]], text);
  return spread;
}

const set = 'SET lock:the-key';

it.each([
  ['all servers', [[set], ['EVALSHA the-key'], [set]], 'all', true],
  ['all servers, with a hashed key', [['SET 9f'], ['SET 9f'], ['SET 9f']], 'all', true],
  ['the first server', [[set]], undefined, true],
  ['no server yet', [['INFO']], undefined, false],
  ['two servers', [[set], [set], ['INFO']], undefined, false],
  ['one shard', [['INFO'], [set], ['INFO']], undefined, false],
  ['one shard, with reads of the others', [['GET the-key'], [set], ['SUBSCRIBE the-key']], undefined, false],
  ['one shard, with other writes', [['SET health'], ['SET health', set], ['SET health']], undefined, false],
])('a lock on %s', (_, sent, kind, isSettled) => {
  const spread = spreadOf(sent);
  expect([spread.kind, spread.isSettled]).toEqual([kind, isSettled]);
});

it('ignores writes before the acquire', () => {
  expect(spreadOf([[set], [set], [set]], false).kind).toBeUndefined();
});

it('is sharded if the next acquires use other servers', () => {
  const spread = spreadOf([[set]]);
  for (const server of [1, 2]) {
    spread.start();
    spread.record(server, ['SET'], set);
  }
  expect(spread.kind).toBe('sharded');
});

it('is sharded if only the release goes to all servers', () => {
  const spread = spreadOf([[set]]);
  spread.isAcquiring = false;
  for (const server of [0, 1, 2]) spread.record(server, ['EVAL'], 'EVAL the-key');
  expect(spread.kind).toBe('sharded');
});

it('offers several servers only in variables that are named like a list', () => {
  const urls = ['redis://a:1', 'redis://b:2', 'redis://c:3'];
  const all = urls.join();
  const expected = {
    A_URLS: all,
    B_HOSTS: all,
    c_nodes: all,
    REDIS_URL: urls[0],
    LOCKS: urls[0],
    HOST: 'a',
    SENTINEL_HOSTS: '',
  };
  expect(offeredVariables(Object.keys(expected), { urls })).toEqual(expected);
});
