import { describe, expect, it } from 'vitest';
import type { FaultRecord, RunResult } from '../../contract/index.js';
import { outageColumns, outageNotes, timerText } from './outages.js';
import { control, etcd, fault, quorum, replicated, result, run, sentinel, type RunChanges } from './testing.js';
import { summaryOfRun } from './answer.js';

const outageUntil = (untilMs: number) => [{ round: 1, fromMs: 2000, untilMs, hasEnded: untilMs < 10_000 }];
const kill = (changes: Partial<FaultRecord> = {}): FaultRecord =>
  fault({ name: 'kill', servers: ['primary'], clients: [], startedMs: 2000, healedMs: null, ...changes });

/** Creates a run whose lock is down from 2 s to 5 s. */
const down = (changes: RunChanges, ofFault: Partial<FaultRecord> = {}): RunResult =>
  run('a', { faults: [kill(ofFault)], outages: outageUntil(5000), ...changes });
const textsOf = (...runs: RunResult[]): string[] => outageNotes(runs).map(({ text }) => text);
const { claims } = run('a');
const step = { atMs: 2500, what: 'a step', server: 'replica 1' };

describe('the outage column', () => {
  it('appears for an outage of a lock, even without a fault', () => {
    const none = { ...control(1), outages: outageUntil(5000) };
    expect(outageColumns([run('a'), none])).toEqual([]);
    expect(outageColumns([run('a', { outages: outageUntil(5000) }), run('b'), none])).toMatchObject([
      { title: 'outage', cells: [{ text: '3.00s', value: 3000 }, { text: 'none', value: 0 }, { text: '-' }] },
    ]);
  });

  it('has a neighbour for clients that were cut off', () => {
    expect(outageColumns([run('a', { cutOff: { clients: 4, ms: 900 } }), run('b')])).toEqual([
      {
        title: 'clients cut off',
        head: ['clients', 'cut off'],
        cells: [{ text: '4 of 16', level: 'warning' }, { text: 'none' }],
      },
    ]);
  });
});

describe('the reason for an outage', () => {
  const noPromotion =
    'a: there was no failover, because nothing in this design promotes a replica. To test a failover, use';
  const stuck = { outages: outageUntil(10_000) };
  const crashed = { orphans: { count: 1, longestMs: 2000 } };
  const zones = { roundTripsMs: [1, 30], servers: [[], []], raisedMs: {} };
  const elected = (elections: number): RunChanges => ({
    ...sentinel,
    zones: { ...zones, afterFault: { freeLockUs: 1, leader: null, elections } },
  });
  const tooFar =
    "never replied in time, because the lock's nodeTimeout of 20ms is too short for the round trip. Increase that option.";
  const impatient = { ...quorum, options: { nodeTimeout: 20 } };

  it.each<[RunResult, ...string[]]>([
    [
      down({ ...replicated, ...crashed }, { steps: [step] }),
      `${noPromotion} failover-sentinel or --fault promote-lagging.`,
    ],
    [down({ ...replicated, backend: 'postgres' }), `${noPromotion} --fault promote-lagging.`],
    [down({ ...replicated, faults: [kill(), kill({ steps: [step, { ...step, isPromoted: true }] })] })],
    [down(replicated, { servers: ['replica 1'] })],
    [down({ ...sentinel, ...stuck }, { servers: ['primary', 'replica 1', 'sentinel 1'] })],
    [
      down(sentinel, { servers: ['sentinel 1', 'sentinel 3'] }),
      'a: there was no failover, because 2 of the 3 sentinels were lost too.',
    ],
    [
      down({ ...stuck, topology: { ...quorum.topology, nodes: 4 } }, { servers: ['1', '2'] }),
      'a: 2 of the 4 servers were lost, so the rest had no quorum.',
    ],
    [down({ ...stuck, ...etcd, faults: [kill(), kill()] })],
    [down({ ...impatient, latencyMs: [1, 30, 1] }), `a: server 2 ${tooFar}`],
    [down({ ...impatient, zones }), `a: servers 2, 4 ${tooFar}`],
    [down(elected(1))],
    [
      down(elected(3)),
      'a: the sentinels needed 3 elections. After an election without a winner, they wait for twice their failover-timeout, which is at least 2s here and 3min by default.',
    ],
    [down(crashed), 'a: a crashed holder keeps the lock until its TTL of 2s expires.'],
    [
      down({ ...crashed, givenTtlMs: 1000, longestLeaseMs: 6000 }),
      'a: a crashed holder keeps the lock until its own lease of 2s to 6s expires.',
    ],
    [down({ ...crashed, claims: { ...claims, expires: false } })],
    [down({ ...crashed, claims: { ...claims, lease: 'session' } })],
    [down(replicated, { effective: false })],
    [{ ...control(1), ...crashed, keys: 2, faults: [kill()], ...stuck }],
    [run('a', { keys: 2 })],
    [run('a', { ...crashed, keys: 2 })],
    [
      down({ ...crashed, keys: 2, claims: { ...claims, expires: false } }),
      'a: the key of a crashed holder stays locked, because this lock never expires.',
    ],
  ])('is given only if the run proves it (case %#)', (given, ...texts) => {
    // A missing failover is part of the summary.
    const inSummary = summaryOfRun(result([given])).answer.filter((text) => /no failover|no quorum/.test(text));
    expect([...inSummary, ...textsOf(given)]).toEqual(texts);
    expect(outageNotes([given]).filter(({ shown }) => shown !== 'always')).toEqual([]);
  });
});

describe('the timer of a failover', () => {
  const timed = { ...etcd, timerMs: 250 };

  it('is named in one line for all locks, and explained in the full report', () => {
    const hosted = down({ ...replicated, strategy: 'b', timerMs: 3000 }, { steps: [{ ...step, isPromoted: true }] });
    expect(outageNotes([down(timed), hosted])).toEqual([
      {
        shown: 'always',
        text: 'The outage includes the failure detection timeout: a 250ms (default 1s), b 3s (simulated managed endpoint).',
      },
      {
        shown: 'in full report',
        text: "a: etcd replaces an unresponsive leader after at least 250ms here (lock option electionTimeout; the server's default is 1s).",
      },
      {
        shown: 'in full report',
        text: 'b: the managed endpoint moves to a replica after 3s here (lock option downAfter).',
      },
    ]);
  });

  it('has no second figure if it is the default of the product', () => {
    const timer = { topology: 'cluster', option: 'wait', defaultMs: 5, productMs: 1000, words: 'it waits' } as const;
    expect(timerText(timer, 1000)).toBe('it waits 1s here (lock option wait)');
  });

  it.each<[boolean, string, RunResult]>([
    [true, 'the lock came back before the server', down(timed, { healedMs: 5001 })],
    [false, 'the lock came back with the server', down(timed, { healedMs: 5000 })],
    [false, 'the lock never came back', down({ ...timed, outages: outageUntil(10_000) })],
    [false, 'the fault takes no server down', down(timed, { name: 'clock-jump' })],
    [true, 'a step of the fault was seen', down(timed, { name: 'clock-jump', steps: [step] })],
    [true, 'a zone was cut off', down(timed, { name: 'cut', clients: ['worker 0'], zone: 1 })],
    [true, 'one of two faults took a server', down({ ...timed, faults: [kill({ startedMs: 6000 }), kill()] })],
    [false, 'the timer is unknown', down(etcd, { steps: [step] })],
    [false, 'there is one server', down({ timerMs: 250 })],
    [false, 'nothing promotes a replica', down({ ...replicated, timerMs: 250 })],
  ])('is named (%s) if %s', (isNamed, _, given) => {
    expect(textsOf(given).some((text) => text.startsWith('The outage includes the failure detection'))).toBe(isNamed);
  });
});
