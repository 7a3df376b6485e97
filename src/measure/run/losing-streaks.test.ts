import { expect, it } from 'vitest';
import { rowFlags } from '../../contract/index.js';
import { LosingStreaks } from './losing-streaks.js';

it('counts the acquires and handoffs on the key of each span, within the given time', () => {
  const span = (client: number, sinceMs: number, untilMs: number) =>
    ({ client, key: 0, sinceNs: sinceMs * 1e6, untilNs: untilMs * 1e6 }) as const;
  const streaks = new LosingStreaks([span(2, 0, 7), span(3, 4, 20), span(4, 0, 1)], 1e6, 9e6);
  streaks.rows({
    count: 9,
    enterNs: [1, 2, 3, 4, 5, 6, 7, 8, 9].map((ms) => ms * 1e6),
    contender: [0, 0, 1, 5, 6, 1, 2, 2, 0],
    key: [0, 0, 0, 1, 0, 0, 0, 0, 0],
    flags: [0, 0, 0, 0, rowFlags.unknown, 0, 0, 0, 0],
  } as never);
  expect([2, 3, 4].map((client) => streaks.of(client))).toEqual([
    [{ ms: 6, acquires: 4, handoffs: 1 }],
    [{ ms: 5, acquires: 3, handoffs: 1 }],
    [],
  ]);
});
