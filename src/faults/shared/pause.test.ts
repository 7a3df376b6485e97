import { expect, it } from 'vitest';
import type { AffectedContender, FaultServer } from '../../contract/index.js';
import { stallResultOf } from './pause.js';

/** Creates a holder that stalls from 1000 ms to 1310 ms, which is 10 ms longer than planned. */
const holderUntil = (validUntilMs: number): AffectedContender => ({
  worker: 0,
  contender: 1,
  name: 'w0.1',
  key: '2',
  token: null,
  validUntilMs,
  atMs: 1000,
  letGo: () => {},
  over: Promise.resolve({ stoodStillMs: 310, outcome: 'released' }),
});
const lostLock = { sleep: { key: 2, contender: 1, fromMs: 900, untilMs: 1210 } };
const server = { name: 'primary' } as FaultServer;

it.each([
  ['a lease that outlasts it', 1311, 300, [], { outlastedStallMs: 300 }],
  ['a lease that outlasts only its planned length', 1310, 300, [], lostLock],
  ['a lease that ends during it', 1200, 300, [], lostLock],
  ['a length that the user has not set', 5000, null, [], lostLock],
  ['a lock that the fault removes', 5000, 300, [server], lostLock],
  ['a lock without a lease', Infinity, 300, [], {}],
  ['a lock without a lease that the fault removes', Infinity, 300, [server], lostLock],
])('classifies a stall with %s', async (_, validUntilMs, durationMs, lost, expected) => {
  const strike = { pausedHolder: holderUntil(validUntilMs), lost };
  expect(await stallResultOf(strike, { durationMs }, 100)).toEqual(expected);
});
