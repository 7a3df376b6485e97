import { renderer } from '../../base/outside-data.js';
import { numbered } from '../../base/placeholders.js';
import { expect, it } from 'vitest';
import { RedisConversation } from '../../backends/redis/redis-conversation.js';
import type { Reply } from '../../backends/shared/conversation.js';
import { request } from '../../verify/virtual-time/resp.js';
import type { Exchange } from '../../backends/shared/exchanges.js';
import { CommandCounts } from './command-counts.js';

/** Returns a command that succeeded after 250 microseconds. */
const exchangeOf = (...words: string[]): Exchange => ({
  backend: 'redis',
  request: new RedisConversation().sent(request(...words))[0],
  reply: { bytes: '', isNotification: false, content: { kind: 'value', value: 'OK' } },
  startNs: 0,
  endNs: 250_000,
});

const answered = (command: string, content: Reply): Exchange => ({
  ...exchangeOf(...command.split(' ')),
  reply: { bytes: '', isNotification: false, content },
});

function listOf(exchanges: readonly Exchange[]) {
  const counts = new CommandCounts('p:');
  for (const exchange of exchanges) counts.add(exchange);
  return counts.list(renderer());
}

it('counts five slow commands among 20,000 exactly', () => {
  const slow = { ...exchangeOf('KEYS', '*'), endNs: 40e6 };
  const all = Array.from({ length: 20_000 }, (_, at) => (at % 4000 === 3500 ? slow : exchangeOf('SET', 'p:0', 'a')));
  expect(listOf(all)).toMatchObject([
    { command: 'SET', count: 19_995, replyUs: 19_995 * 250 },
    { command: 'KEYS', count: 5, replyUs: 200_000 },
  ]);
});

it('loses no command of a lock that has too many kinds', () => {
  const kinds = listOf(Array.from({ length: 700 }, (_, at) => exchangeOf('FCALL', `f${at % 600}`, '0')));
  expect([kinds.length, kinds[0].count]).toEqual([201, 2]);
  expect(kinds.at(-1)).toMatchObject({ command: 'other commands', count: 400 });
});

it.each([
  ['HSET p:0 a b', 0],
  ['DECR p:0', 0],
  ['PUBLISH p:0 a', 0],
  ['ZADD p:0 1 a', 0],
  ['ZADD p:0 NX 1 a', 1],
  ['hsetnx p:0 a b', 1],
  ['PEXPIRE p:0 1', 1],
  ['EVALSHA abc 0', 1],
])('counts a 0 as a refusal only if the command has a condition: %s', (command, refused) => {
  expect(listOf([answered(command, { kind: 'value', value: '0' })])).toMatchObject([{ refused }]);
});

it.each([
  ['CLIENT SETINFO a b', "ERR unknown subcommand 'SETINFO'. Try CLIENT HELP.", 0],
  ['SET p:0 a', 'READONLY replica', 1],
])('counts an error as a failure unless clients expect it: %s', (command, message, failed) => {
  expect(listOf([answered(command, { kind: 'error', code: '', message })])).toMatchObject([{ count: 1, failed }]);
});

it('counts a command without a reply as failed', () => {
  expect(listOf([{ ...exchangeOf('GET', 'a'), reply: null }])).toMatchObject([{ failed: 1 }]);
});

it('counts a common key to the end, and forgets rare ones', () => {
  const reads = (keyAt: (at: number) => string) =>
    listOf(Array.from({ length: 3000 }, (_, at) => exchangeOf('GET', keyAt(at))))[0].commonKey;
  expect(reads((at) => (at % 2 === 0 ? `user:${at}` : 'stats'))).toEqual({ key: 'stats', count: 1500 });
  expect(reads((at) => `user:${at}`)).toBeUndefined();
});

it.each([
  [['1', 'p:0', '2000'], undefined],
  [['2', 'p:0', 'queue', '2000'], 'queue'],
])('takes only the keys of a script for a common key, and not its arguments: %j', (args, key) => {
  const counts = new CommandCounts('p:');
  counts.add(exchangeOf('EVAL', 'return 1', ...args));
  expect(counts.list(renderer()).map(({ commonKey }) => commonKey?.key)).toEqual([key]);
});

it('shows neither the values nor the comments of a statement, and hides a first parameter', () => {
  const counts = new CommandCounts('p:');
  counts.add({ ...exchangeOf('select $1, $$a$$ from "ann@example.com" /* b */', 'summer'), backend: 'postgres' });
  expect(numbered(counts.list(renderer()))).toMatchObject([
    { command: 'select $1, ? from "?"', commonKey: { key: '<1>' } },
  ]);
});
