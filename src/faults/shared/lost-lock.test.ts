import { expect, it } from 'vitest';
import type { Claims, FaultServer } from '../../contract/index.js';
import { whyTooLateToAsk } from './lost-lock.js';

/** The holder stays until 1,900 ms. With a return at 1,400 ms, clients ask by 1,400 + 300 + 50 = 1,750 ms. */
const usual = { backMs: 1400, validUntilMs: 2000, retryMaxMs: 50, closeMs: 5000, lostCount: 1, claims: {} };

it.each([
  ['a quick restart', {}, null],
  ['the last restart that is quick enough', { backMs: 1474 }, null],
  ['a restart that leaves no time to reconnect', { backMs: 1476 }, '--ttl'],
  ['a long retry delay', { retryMaxMs: 201 }, '--ttl'],
  ['a lease that was partly used at the grant', { validUntilMs: 1800 }, '--ttl'],
  ['a lock without expiry, which is kept for one TTL', { validUntilMs: Infinity, backMs: 1476 }, '--ttl'],
  ['an early end of the run', { closeMs: 1749 }, '--duration'],
  ['a restart after the end of the run', { backMs: 5100 }, '--ttl and --duration'],
  ['a slow restart that loses nothing', { backMs: 3000, lostCount: 0 }, null],
  ['a lock that ends with its session', { backMs: 3000, claims: { lease: 'session' } }, null],
  ['a tolerated loss while the holder works', { backMs: 1899, claims: { toleratesLoss: 1 } }, null],
  ['a tolerated loss after the holder has left', { backMs: 1901, claims: { toleratesLoss: 1 } }, '--ttl'],
  ['more losses than are tolerated', { backMs: 1899, lostCount: 2, claims: { toleratesLoss: 1 } }, '--ttl'],
])('names the options that are too short for %s', (_, changes, options) => {
  const { backMs, validUntilMs, retryMaxMs, closeMs, lostCount, claims } = { ...usual, ...changes };
  const why = whyTooLateToAsk(
    {
      takeover: { holder: { atMs: 1000, validUntilMs }, downMs: 1100, backMs },
      lost: Array.from({ length: lostCount }, (__, index) => ({ index }) as FaultServer),
    },
    { claims: { toleratesLoss: 0, ...claims } as Claims, ttlMs: 1000, retryMaxMs, closeMs },
  );
  expect(why?.split('Use a longer ').at(-1) ?? null).toBe(options);
});
