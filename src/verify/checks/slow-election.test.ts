import { describe, expect, it } from 'vitest';
import availability from './availability.js';
import deadlockFreedom from './deadlock-freedom.js';
import keysLeft from './keys-left.js';
import { context, faultOf, historyOf, verdictOf } from './testing.js';

const cluster = {
  nodeNames: ['node 1', 'node 2', 'node 3'],
  claims: { ...context.claims, toleratesDown: 1, recoversMs: 5000 },
  ttlMs: 2000,
  retryMaxMs: 500,
};

describe.each([availability, deadlockFreedom])('$name, if nobody gets the lock from second 1 to 12', (check) => {
  it.each([
    ['always a leader', [], 'fail'],
    ['a quick election', [{ fromNs: 1e9, toNs: 3e9 }], 'fail'],
    ['an election after the lock got stuck', [{ fromNs: 5e9, toNs: 12e9 }], 'fail'],
    ['a slow election, and enough time after it', [{ fromNs: 1e9, toNs: 8.4e9 }], 'fail'],
    ['a slow election, and too little time after it', [{ fromNs: 1e9, toNs: 8.6e9 }], 'undecided'],
    ['an election that does not end', [{ fromNs: 1e9, toNs: 12e9 }], 'undecided'],
    ['repeated elections', [1e9, 5e9, 9e9].map((fromNs) => ({ fromNs, toNs: fromNs + 1e9 })), 'undecided'],
  ])('%s', (_, leaderless, verdict) => {
    const history = historyOf([], {
      windowNs: [0, 12e9],
      waits: [{ key: 0, sinceNs: 1e9, untilNs: 12e9 }],
      faults: [faultOf('cut', ['node 1'], 1000, 12_000)],
      leaderless,
    });
    const evidence = verdict === 'fail' ? { kind: 'stall' } : { what: 'leaderless-ms' };
    expect(verdictOf(check, history, cluster)).toMatchObject({ verdict, evidence: [evidence] });
  });
});

it.each([
  [3e9, 'fail'],
  [11e9, 'undecided'],
])('a key that is left after an election until %d ns of 12 s: %s', (toNs, verdict) => {
  const history = historyOf([], { windowNs: [0, 12e9], keysLeft: ['0'], leaderless: [{ fromNs: 1e9, toNs }] });
  expect(verdictOf(keysLeft, history, cluster)?.verdict).toBe(verdict);
});
