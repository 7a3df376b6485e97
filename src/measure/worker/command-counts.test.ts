import { renderer } from '../../base/outside-data.js';
import { numbered } from '../../base/placeholders.js';
import { expect, it } from 'vitest';
import type { Exchange } from '../../backends/shared/exchanges.js';
import { CommandCounts } from './command-counts.js';

/** Returns a command that succeeded after 250 microseconds. */
const exchangeOf = (...words: string[]): Exchange => ({
  backend: 'redis',
  request: { bytes: '', commands: [words], hasReply: true },
  reply: { bytes: '', isNotification: false, content: { kind: 'value', value: 'OK' } },
  startNs: 0,
  endNs: 250_000,
});

it('keeps the mean time to the reply when it decodes only a sample', () => {
  const counts = new CommandCounts('p:');
  for (let at = 0; at < 20_000; at += 1) counts.add(exchangeOf('SET', 'p:0', 'a'));
  expect(counts.list(renderer())).toMatchObject([{ count: 20_000, replyUs: 20_000 * 250 }]);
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
