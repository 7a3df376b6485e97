import { describe, expect, it } from 'vitest';
import type { Evidence, FaultRecord } from '../../contract/index.js';
import { faultFacts, faultFindings, faultsBefore, timeOfFailure } from './faults.js';
import { brokenAssumption } from './incident-causes.js';
import { failed, fault, result, round, run, series, type RunChanges } from './testing.js';

/** Creates a fault from 2 s to 6 s, of which nothing else is known. */
const plain = (more: Partial<FaultRecord> = {}): FaultRecord =>
  fault({ servers: [], what: '', healedMs: 6000, firstGrantMs: null, dipped: false, recoveredMs: null, ...more });
const outage = (round: number, ms: number, hasEnded = true) => ({ round, fromMs: 3000, untilMs: 3000 + ms, hasEnded });
const factsOf = (faults: readonly FaultRecord[], changes: RunChanges = {}): string[] =>
  faultFacts({ runs: [run('a', { faults, outages: [], ...changes })] }).map(({ text }) => text);

describe('a fault in one round', () => {
  const began = 'cut began at 2.00s as scheduled';
  const ended = `${began} and ended at 6.00s`;
  const back = 'the throughput was back at 95 % of its value before the fault';
  const recovery = { firstGrantMs: 30, dipped: true, recoveredMs: 700 };

  it.each<[Partial<FaultRecord>, string]>([
    [{}, `${ended}.`],
    [{ startedMs: 2300 }, 'cut began at 2.30s (scheduled for 2.00s) and ended at 6.00s.'],
    [{ healedMs: null, dipped: true }, `${began}.`],
    [
      { healedMs: 9999, dipped: true },
      `${began} and ended at 10.0s. The throughput did not recover before the end of the measurement.`,
    ],
    [{ healedMs: 10_000, dipped: true }, `${began} and continued until the end of the measurement.`],
    [
      { ...recovery, healedMs: 2001.5 },
      `${began}. 30.0ms after the fault, the next client acquired the lock. 700ms after the fault, ${back}.`,
    ],
    [
      { firstGrantMs: 30, healedMs: 2002 },
      `${began} and ended at 2.00s. 30.0ms after the end of the fault, the next client acquired the lock.`,
    ],
    [{ ...recovery, whyNoEffect: 'nothing was sent' }, `${ended}. The fault had no effect: nothing was sent.`],
    [{ ...recovery, startedMs: null }, 'cut was scheduled for 2.00s, but did not begin.'],
    [{ whyNotHealed: 'the port is in use' }, `${ended}. lockbench could not undo the fault: the port is in use.`],
  ])('is described with %j', (changes, text) => expect(factsOf([plain(changes)])).toEqual([text]));

  it.each([
    ['acquire-sent', 'requested the lock'],
    ['granted', 'acquired the lock'],
    ['extend-sent', 'requested a renewal'],
  ] as const)('can wait for the event %s', (event, words) => {
    expect(factsOf([plain({ event, healedMs: null })])).toEqual([
      `cut began at 2.00s (scheduled for the first moment after 2.00s when a client has ${words}).`,
    ]);
  });
});

describe('faults in several rounds', () => {
  const faults = [
    plain({ firstGrantMs: 50, recoveredMs: 800 }),
    plain({ name: 'kill', intendedMs: 7000, startedMs: null, effective: false }),
    plain({ round: 2, firstGrantMs: 20, unhealthy: ['x', 'y'] }),
    plain({ round: 2, name: 'kill', intendedMs: 7000, startedMs: null, effective: false }),
    plain({ round: 3, effective: false, firstGrantMs: 90, recoveredMs: 100 }),
  ];

  it('have one line each, with the ranges of the rounds in which they had an effect', () => {
    expect(factsOf(faults, { outages: [outage(1, 900), outage(2, 400), outage(3, 2000)] })).toEqual([
      'cut (scheduled for 2.00s) had an effect in 2 of 3 rounds. The longest outage lasted 400ms to 900ms. ' +
        '20.0ms to 50.0ms after the end of the fault, the next client acquired the lock. ' +
        '800ms after the end of the fault, the throughput was back at 95 % of its value before the fault (in 1 round). ' +
        'In 1 round, a server did not reply after the fault.',
      'kill (scheduled for 7.00s) had an effect in 0 of 2 rounds.',
    ]);
  });
});

describe('the warnings about a fault', () => {
  const warning = { level: 'warning', labels: ['a'], evidence: [] };

  it('count the rounds, and give the shortest time without a lock', () => {
    const faults = [plain({ unhealthy: ['x'] }), plain({ round: 2, unhealthy: ['y', 'x'] }), plain({ round: 3 })];
    const outages = [outage(1, 500), outage(2, 7000, false), outage(3, 6000, false)];
    expect(faultFindings(result([run('a', { faults, outages })]))).toEqual([
      {
        evidence: [],
        labels: ['a'],
        level: 'warning',
        text: 'x and y did not reply after the fault cut had ended in 2 of 3 rounds',
      },
    ]);
    expect(faultFindings(result([run('a', { faults: faults.slice(0, 2), outages: [outages[0]] })]))).toEqual([
      { ...warning, text: 'x and y did not reply after the fault cut had ended in 2 of 2 rounds' },
    ]);
  });
});

/** Has violations at 750 ms and 1,250 ms. */
const violating = series([9, 9, 9], { 1: 1, 2: 1 });
const lease = { kind: 'lease', what: 'granted-late', key: 0, contender: 'w0.0', atMs: 900, leaseLeftMs: null } as const;
const stall = { kind: 'stall', key: 0, serversDown: [], toleratesDown: 0, leaseMs: null } as const;

it.each<[atMs: number, ...evidence: Evidence[]]>([
  [750],
  [900, lease],
  [900, { kind: 'text', text: 'late' }, { ...lease, atMs: 950 }, lease],
  [400, { ...stall, fromMs: 100, untilMs: 400 }],
])('finds that a check first failed at %d ms: case %#', (atMs, ...evidence) => {
  const verdicts = [
    { ...failed('other', 1), evidence: [{ ...stall, fromMs: 1, untilMs: 2 }] },
    { ...failed('this', 1), evidence },
  ];
  expect(timeOfFailure(run('a', { verdicts, series: violating }), 'this')).toBe(atMs);
});

it('takes the time of a failure from the shown round if there are several', () => {
  const verdicts = [{ ...failed('this', 1), evidence: [lease] }];
  const repeats = [round(1, 100), round(2, 100)];
  expect(timeOfFailure(run('a', { verdicts, series: violating, repeats }), 'this')).toBe(750);
});

it.each<[number, Partial<FaultRecord>]>([
  [1, { clients: ['w0.0', 'w1.0'] }],
  [0, { clients: ['w0.1', 'w1.0'] }],
  [0, { clients: ['w0.0'] }],
  [0, { clients: ['w0.0', 'w1.0'], intendedMs: 901 }],
])('counts %d faults before a late acquire if the last stall came after it: %j', (count, changes) => {
  const faults = [plain({ intendedMs: 0, startedMs: 905, ...changes })];
  const verdicts = [{ ...failed('granted-in-time', 1), evidence: [lease] }];
  expect(faultsBefore(run('a', { verdicts, faults }), 'granted-in-time')).toHaveLength(count);
});

describe('the assumptions of a design', () => {
  const writes = 'Safe only if no server loses acknowledged writes. In this run, 1 server did.';
  const clocks = 'Safe only if no clock jumps or drifts. In this run, lockbench changed a clock.';
  const lost = ['x'];

  it.each<[string, Partial<FaultRecord>, string | null]>([
    ['mutual-exclusion', {}, null],
    ['mutual-exclusion', { lost }, writes],
    ['mutual-exclusion', { breaksClocks: true }, clocks],
    ['mutual-exclusion', { lost, breaksClocks: true }, `${writes} ${clocks}`],
    ['mutual-exclusion', { lost, startedMs: 751 }, null],
    ['mutual-exclusion', { lost, startedMs: null }, null],
    ['mutual-exclusion', { lost, effective: false }, null],
    ['mutual-exclusion', { lost, round: 2 }, null],
    ['mutual-exclusion', { emptied: lost }, null],
    ['fencing-order', { emptied: lost }, writes],
    ['availability', { lost }, null],
    ['deadlock-freedom', { lost }, null],
  ])('explain a failure of %s at 750 ms after a fault with %j', (check, changes, text) => {
    const faults = [plain({ startedMs: 100 }), plain({ startedMs: 750, ...changes })];
    expect(brokenAssumption(run('a', { faults, series: violating }), check)).toBe(text);
  });

  it('count a server once, although it lost its data twice', () => {
    const faults = [plain({ lost }), plain({ lost, emptied: lost })];
    const claims = { ...run('').claims, toleratesLoss: 1 };
    expect(brokenAssumption(run('a', { faults, claims }), 'fencing-order')).toBeNull();
    expect(brokenAssumption(run('a', { faults }), 'fencing-order')).toBe(writes);
  });

  it('count the losses of all faults', () => {
    const faults = [plain({ lost }), plain({ lost: ['y', 'z'] })];
    expect(brokenAssumption(run('a', { faults, claims: { ...run('').claims, toleratesLoss: 2 } }), 'overstay')).toBe(
      'Safe only if at most 2 servers lose acknowledged writes. In this run, 3 servers did.',
    );
  });
});
