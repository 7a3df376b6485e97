import { expect, it } from 'vitest';
import { usualBackoff, type Claims } from '../../contract/index.js';
import { eventTimeout, keyNeverFree, noSuitableHolder, whyMissed, type MissedRun } from './missed-event.js';
import { whyNoTakeover } from './pause.js';

const run: MissedRun = {
  holdMs: 1000,
  ttlMs: 3000,
  extendEveryMs: null,
  holder: 'guarded',
  rateHz: null,
  workers: 2,
  contenders: 4,
  neededMs: null,
};

it.each<[Error, Partial<MissedRun>, string]>([
  [
    eventTimeout('granted', 999.2),
    { neededMs: 12_500 },
    'no client acquired the lock within 999 ms. Use --duration 13s',
  ],
  [eventTimeout('granted', 999), {}, 'within 999 ms. Check that this happens in a run without --fault'],
  [eventTimeout('granted', 999, 5), {}, 'the event "granted" 5 times within 999 ms. Use a lower number than #5'],
  [eventTimeout('granted', 999, 100_000), { neededMs: 400_000 }, 'ms. Use a lower number than #100000'],
  [eventTimeout('extend-sent', 999), { neededMs: 9000 }, 'ms. Add --auto-extend'],
  [eventTimeout('extend-sent', 999), { extendEveryMs: 1000 }, 'ms. Use a longer --hold'],
  [eventTimeout('checked', 999), { ttlMs: 1000, neededMs: 9000 }, 'before they write. Use a longer --ttl'],
  [eventTimeout('checked', 999), { ttlMs: 1000, holder: 'naive', neededMs: 9000 }, 'ms. Use --duration 9s'],
  [noSuitableHolder(3, 500, 'was in worker 0'), {}, 'no holder within 500 ms that was in worker 0 (3 checked). Use'],
  [noSuitableHolder(0, 500, 'was in worker 0'), {}, 'no client acquired the lock within 500 ms'],
  [keyNeverFree(3), {}, 'at each acquire (3 checked). Use --think 16s'],
  [keyNeverFree(3), { rateHz: 5 }, 'Use a lower --rate'],
])('gives the reason and one option: %s, %j', (error, changes, text) => {
  expect(whyMissed(error, { ...run, ...changes })).toContain(text);
});

it('explains no other error', () => expect(whyMissed(new Error('no leader'), run)).toBeNull());

it.each([
  [
    { keys: 1, durationMs: 10_000 },
    1450,
    'expired 150ms before the stall ended, and a waiter can sleep for 500ms. Use --retry fixed:15ms',
  ],
  [{ keys: 1, durationMs: 10_000 }, 2000, 'Use a longer stall, such as --fault pause-holder+2s'],
  [{ keys: 50, durationMs: 10_000 }, 1450, 'Use --keys 1'],
  [{ keys: 1, durationMs: 1500 }, 1450, 'Use --duration 5s'],
])('says what helps if nobody takes the lock of a stalled holder: %j', (plan, untilMs, text) => {
  const stall = { key: 0, contender: 0, fromMs: 1000, untilMs, leaseEndMs: 1300 };
  const strategy = { retry: usualBackoff, claims: {} as Claims };
  expect(whyNoTakeover(stall, { name: 'pause-holder' }, { plan, strategy })).toContain(text);
});
