import { expect, it } from 'vitest';
import { emptyHistogram, recordNs } from '../../measure/record/histogram.js';
import { callsLoadOf, type LoggedTally } from './figures.js';

/** Returns the capacity of a row that 1,000 calls have locked within one second. */
function capacityOf(heldMs: number): number | null {
  const timeNs = emptyHistogram();
  for (let call = 0; call < 1000; call += 1) recordNs(timeNs, 300e6);
  const counts = { share: 1, timeNs, partsMs: [0, 0, 0, 0, 0], errors: 0, unfinished: 0, refused: 0, hasAsked: true };
  const tally = {
    calls: new Map([['sell', counts]]),
    keys: new Map([['items 1', { server: 'postgres', calls: ['sell'], asked: 1000, taken: 1000, waitMs: 0, heldMs }]]),
    requests: [{ call: 'sell', slots: [{ grants: 1000, outcomes: [1000, 0, 0, 0] }], responseNs: timeNs }],
    locks: new Map(),
    statements: { counts: new Map(), totalMs: 0 },
    pools: new Map(),
    clients: new Set(),
    keptAway: new Set(),
    unfit: [],
  } as unknown as LoggedTally;
  return callsLoadOf([tally], 1000, null, { points: [], tallies: [], slotMs: 1000 }).hottestKeys[0].mostHz;
}

it('derives the capacity of a key from its hold time', () => expect(capacityOf(500)).toBe(2000));

it('never puts it below the measured rate, although hold times overlap', () => expect(capacityOf(1110)).toBe(1000));
