/** The checks with a deadline, on a machine that gives clients or servers too little CPU time. */
import { describe, expect, it } from 'vitest';
import { rowFlags, type History } from '../../contract/index.js';
import availability from './availability.js';
import deadlockFreedom from './deadlock-freedom.js';
import grantedInTime from './granted-in-time.js';
import keysLeft from './keys-left.js';
import overstay from './overstay.js';
import { context, faultOf, historyOf, verdictOf } from './testing.js';

const cluster = { nodeNames: ['node 1', 'node 2', 'node 3'], claims: { ...context.claims, toleratesDown: 1 } };
const cut = faultOf('cut', ['node 1'], 1000, 12_000);
const always = [{ fromNs: 0, toNs: Infinity }];

it("counts the fault's server among the silent servers that make availability inconclusive", () => {
  const waits = [{ key: 0, sinceNs: 1e9, untilNs: 12e9 }];
  const history = historyOf([], { windowNs: [0, 12e9], waits, faults: [cut], silentServers: 3 });
  expect(verdictOf(availability, history, cluster)?.evidence).toMatchObject([
    { what: 'servers-silent', seen: 3, expected: 1 },
  ]);
});

describe.each([availability, deadlockFreedom])('$name, if nobody gets the lock from second 1 to 12', (check) => {
  it.each<[string, Partial<History>, string]>([
    ['starved all the time', { starved: always }, 'no-cpu'],
    ['starved, and then 2.4 s with the CPU', { starved: [{ fromNs: 2e9, toNs: 9.6e9 }] }, 'no-cpu'],
    ['starved, and then 2.6 s with the CPU', { starved: [{ fromNs: 2e9, toNs: 9.4e9 }] }, 'stall'],
    ['stuck before it was starved', { starved: [{ fromNs: 4e9, toNs: 12e9 }] }, 'stall'],
    ['only the server of the fault is silent', { silentServers: 1 }, 'stall'],
    ['another server is silent too', { silentServers: 2 }, 'servers-silent'],
  ])('%s', (_, more, what) => {
    const waits = [{ key: 0, sinceNs: 1e9, untilNs: 12e9 }];
    const found = verdictOf(check, historyOf([], { windowNs: [0, 12e9], waits, faults: [cut], ...more }), cluster);
    expect([found?.verdict, found?.evidence[0]]).toMatchObject(
      what === 'stall' ? ['fail', { kind: what }] : ['undecided', { what }],
    );
  });
});

it('blames a stall under a new leader, although other servers were silent in the election', () => {
  const waits = [{ key: 0, sinceNs: 1e9, untilNs: 12e9 }];
  const leaderless = [{ fromNs: 1e9, toNs: 2e9 }];
  const history = historyOf([], { windowNs: [0, 12e9], waits, faults: [cut], silentServers: 3, leaderless });
  expect(verdictOf(availability, history, { ...cluster, hasElections: true })?.verdict).toBe('fail');
});

describe.each([overstay, grantedInTime])('$name, if a client is late', (check) => {
  it.each<[string, Partial<History>, string]>([
    ['with the CPU', { faults: [cut] }, 'fail'],
    ['starved', { faults: [cut], starved: always }, 'undecided'],
    ['starved at another time', { faults: [cut], starved: [{ fromNs: 90e9, toNs: 99e9 }] }, 'fail'],
    ['starved, but paused by a fault', { faults: [faultOf('pause-holder', [], 0, 2000)], starved: always }, 'fail'],
  ])('%s', (_, more, verdict) => {
    const late = { contender: 1, enter: 10, leave: 2000, validUntil: 1000, flags: rowFlags.lateGrant };
    const next = { contender: 2, enter: 1100, leave: 1200, validUntil: 2100 };
    expect(verdictOf(check, historyOf([late, next], more), { holdMs: 10 })?.verdict).toBe(verdict);
  });
});

it.each([
  [{ starved: always, silentServers: 1 }, 'undecided'],
  [{ starved: always }, 'fail'],
  [{ silentServers: 1 }, 'fail'],
])('a key that is left with %j: %s', (more, verdict) => {
  expect(verdictOf(keysLeft, historyOf([], { keysLeft: ['0'], ...more }))?.verdict).toBe(verdict);
});
