/** The checks that a free lock is granted in time. With the usual context, their limit is 1 s + 0.5 s + 1 s. */
import { describe, expect, it } from 'vitest';
import type { CheckContext, Evidence, FaultRecord, History, StallEvidence, Verdict } from '../../contract/index.js';
import availability from './availability.js';
import deadlockFreedom, { whyStallIsIgnored, slowElection, stallLimitMs } from './deadlock-freedom.js';
import keysLeft from './keys-left.js';
import { counted, failed, notDecided, ns, passed, reason, waited } from './outcomes.testing.js';
import { context, faultOf, historyOf, verdictOf } from './testing.js';

const job = { contender: 1, enter: 0, leave: 10, validUntil: 1000 };
const claims = { ...context.claims, toleratesDown: 1 };
const kill = (fromMs: number, toMs: number, ...numbers: number[]): FaultRecord =>
  faultOf(
    'kill',
    numbers.map((number) => `master ${number}`),
    fromMs,
    toMs,
  );
const noLeader = (...spans: [fromMs: number, toMs: number][]): Partial<History> => ({
  leaderless: spans.map(([fromMs, toMs]) => ({ fromNs: ns(fromMs), toNs: ns(toMs) })),
});

function stall(fromMs: number, untilMs: number, more: Partial<StallEvidence> = {}): StallEvidence {
  return { kind: 'stall', key: 0, fromMs, untilMs, serversDown: [], toleratesDown: 1, leaseMs: 1000, ...more };
}

it('allows the time of a failover only in a run with faults', () => {
  const recovers = { ...context, claims: { ...claims, recoversMs: 4000 } };
  const limits = [[], [kill(0, 1, 1)]].map((faults) => stallLimitMs(recovers, historyOf([], { faults })));
  expect(limits).toEqual([2500, 6500]);
});

it('ignores a stall if lockbench stood still for more than a second', () => {
  expect([1000, 1001].map((standstillMs) => whyStallIsIgnored(historyOf([], { standstillMs })))).toEqual([
    null,
    counted('standstill-ms', 1001, 1000),
  ]);
});

it.each<[number | null, ...[number, number][]]>([
  [null, [12_500, 19_000]],
  [6501, [12_499, 19_000]],
  [null, [11_000, 17_500]],
  [6501, [11_000, 17_501]],
  [6700, [11_000, 12_000], [13_300, 19_000]],
  [8000, [9000, 10_000], [11_000, 19_000], [20_000, 21_000]],
])('a gap from second 10 to 20 is ignored by %s ms without a leader (case %#)', (ms, ...spans) => {
  const gap = { key: 0, fromNs: ns(10_000), toNs: ns(20_000) };
  expect(slowElection(gap, historyOf([], noLeader(...spans)), context)).toEqual(
    ms && counted('leaderless-ms', ms, 2500),
  );
});

describe('deadlock freedom', () => {
  const name = 'deadlock-freedom';
  const waits = [waited(1000, 9000)];
  const stuck = failed(name, 1, 1, stall(1000, 9000));
  const silent = (count: number): Verdict => notDecided(name, counted('servers-silent', count, 1));
  const evaluated = (more: Partial<History>, given: Partial<CheckContext> = {}, steps = [job]) =>
    verdictOf(deadlockFreedom, historyOf(steps, { waits, ...more }), { claims, ...given });

  it('needs a run that is longer than its limit', () => {
    expect(evaluated({ waits: [], windowNs: [ns(0), ns(2501)] })).toEqual(passed(name, 1));
    expect(evaluated({ waits: [], windowNs: [ns(0), ns(2500)] })).toEqual(
      notDecided(name, counted('run-ms', 2500, 2500)),
    );
  });

  it('leaves a run with a failover to the verdict of that fault', () => {
    expect(evaluated({ faults: [kill(0, 1, 1), faultOf('failover', [], 5, 6)] })).toBeNull();
  });

  it('names the longest lease, or none if the lock never expires', () => {
    expect(evaluated({ longestLeaseMs: 1700 })?.evidence).toEqual([stall(1000, 9000, { leaseMs: 1700 })]);
    expect(evaluated({}, { claims: { ...claims, expires: false } })).toEqual({
      ...failed(name, 1, 1, stall(1000, 9000, { leaseMs: null })),
      claimed: false,
    });
  });

  it('does not blame a lock that has granted nothing and may have refused its TTL', () => {
    expect(evaluated({}, { isTtlDoubtful: true }, [])).toEqual(notDecided(name, reason('nothing-granted')));
    expect(evaluated({}, { isTtlDoubtful: true })).toEqual(stuck);
    expect(evaluated({}, { isTtlDoubtful: false }, [])).toEqual({ ...stuck, samples: 0 });
  });

  it.each<[string, Partial<History>, Verdict]>([
    ['one server is silent', { silentServers: 1 }, stuck],
    ['two servers are silent', { silentServers: 2 }, silent(2)],
    ['three servers are unreachable', { unreachable: ['a', 'b', 'c'] }, silent(3)],
    ['one server is down all the time', { faults: [kill(0, 9500, 1)] }, stuck],
    ['two servers are down, except for 2.5 s', { faults: [kill(0, 6500, 1, 2)] }, stuck],
    ['two servers are down for a little longer', { faults: [kill(0, 6501, 1, 2)] }, silent(2)],
    ['two servers go down after 2.5 s', { faults: [kill(3500, 20_000, 1, 2)] }, stuck],
    ['two outages add up', { faults: [kill(1000, 4000, 1, 2), kill(5000, 8000, 1, 2, 3)] }, silent(3)],
    ['a larger outage ends as it begins', { faults: [kill(0, 1000, 1, 2, 3), kill(2000, 9000, 1, 2)] }, silent(2)],
    [
      'an outage of one server precedes a short one of two',
      { faults: [kill(1000, 7000, 1), kill(7500, 9000, 1, 2)] },
      stuck,
    ],
  ])('evaluates a stall of 8 s in which %s', (_, more, verdict) => expect(evaluated(more)).toEqual(verdict));

  describe('after a promotion in which no request was lost', () => {
    const steps = [{ atMs: 1005, what: 'promoted', server: 'replica 1', isPromoted: true }] as const;
    const promotion = { ...faultOf('promote-current', [], 1000, 9500), steps };
    const oneDown = notDecided(name, counted('servers-silent', 1, 0));
    const stuckAlone = failed(name, 1, 1, stall(1000, 9000, { toleratesDown: 0 }));

    it.each<[string, FaultRecord, boolean, Verdict]>([
      ['does not blame a lock that needs all replicas', promotion, true, oneDown],
      ['does not blame it if the fault has missed its aim', { ...promotion, effective: false }, true, oneDown],
      ['blames it once the old primary is back', { ...promotion, healedMs: 6500 }, true, stuckAlone],
      ['blames it if no replica was promoted', { ...promotion, steps: [] }, true, stuckAlone],
      ['blames a lock for which enough replicas are left', promotion, false, stuckAlone],
    ])('%s', (_, fault, needsAllReplicas, verdict) => {
      expect(evaluated({ faults: [fault] }, { claims: context.claims, needsAllReplicas })).toEqual(verdict);
    });
  });

  it('counts servers that are too far as silent', () => {
    expect(evaluated({}, { tooFar: ['master 2', 'master 3'] })).toEqual(silent(2));
  });
});

describe('availability', () => {
  const name = 'availability';
  const evaluated = (faults: FaultRecord[], more: Partial<History> = {}) =>
    verdictOf(availability, historyOf([job], { faults, waits: [waited(1000, 30_000)], ...more }), { claims });
  const down = (fromMs: number, untilMs: number, ...serversDown: string[]): Evidence =>
    stall(fromMs, untilMs, { serversDown });
  const twice = [kill(2000, 6000, 1), kill(10_000, 15_000, 2)];

  it.each<[string, FaultRecord[], Verdict]>([
    [
      'outages up to the limit',
      [kill(2000, 4500, 1), kill(6000, 7000, 2, 3)],
      notDecided(name, counted('outage-ms', 2500, 2500)),
    ],
    ['an outage above the limit', [kill(2000, 4501, 1)], failed(name, 1, 1, down(2000, 4501, 'master 1'))],
    [
      'two short outages in a row as one',
      [kill(2000, 4000, 1), kill(4000, 6000, 2)],
      failed(name, 1, 1, down(2000, 6000, 'master 1', 'master 2')),
    ],
    [
      'each outage with its own servers',
      [...twice, kill(40_000, 45_000, 3)],
      failed(name, 2, 3, down(2000, 6000, 'master 1'), down(10_000, 15_000, 'master 2')),
    ],
    [
      'outages of too many servers',
      [kill(2000, 6000, 1, 2, 3), kill(7000, 12_000, 1, 2)],
      notDecided(name, counted('servers-down', 2, 1)),
    ],
    ['a short outage of too many servers', [kill(2000, 3000, 1, 2)], notDecided(name, counted('servers-down', 2, 1))],
    [
      'a short outage, and a long one of too many servers',
      [kill(2000, 3000, 1), kill(6000, 8501, 1, 2, 3)],
      notDecided(name, counted('servers-down', 3, 1)),
    ],
  ])('evaluates %s', (_, faults, verdict) => expect(evaluated(faults)).toEqual(verdict));

  it('lets an election explain only its own outage', () => {
    expect(evaluated(twice, noLeader([2000, 5000]))).toEqual(failed(name, 1, 2, down(10_000, 15_000, 'master 2')));
    expect(evaluated(twice, noLeader([2000, 5000], [10_000, 14_000]))).toEqual(
      notDecided(name, counted('leaderless-ms', 3000, 2500)),
    );
  });

  it('cites a standstill only to explain a stall', () => {
    expect(evaluated(twice, { standstillMs: 1500 })).toEqual(notDecided(name, counted('standstill-ms', 1500, 1000)));
    expect(evaluated(twice, { standstillMs: 1500, waits: [] })).toEqual(passed(name, 2));
  });
});

describe('keys that are left', () => {
  const name = 'keys-left';
  const left = failed(name, 1, 1, reason('keys-left', 'a'));
  const evaluated = (more: Partial<History>) => verdictOf(keysLeft, historyOf([job], { keysLeft: ['a'], ...more }));

  it('are all counted, and five are named', () => {
    const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
    expect(evaluated({ keysLeft: keys })).toEqual(failed(name, 6, 1, reason('keys-left', ...keys.slice(0, 5))));
  });

  it.each<[string, Partial<History>, Verdict]>([
    ['ends 2.5 s before the run', noLeader([50_000, 57_500]), left],
    ['ends later', noLeader([100, 200], [57_000, 57_501]), notDecided(name, counted('leaderless-ms', 501, 2500))],
    ['ends later, but no key is left', { ...noLeader([57_000, 59_000]), keysLeft: [] }, passed(name, 1)],
    ['ends before a short run', { ...noLeader([-900, 0]), windowNs: [ns(0), ns(1000)] }, left],
    ['is missing in a short run', { windowNs: [ns(0), ns(1000)], hasWaiters: false }, left],
  ])('are evaluated after an election that %s', (_, more, verdict) => expect(evaluated(more)).toEqual(verdict));
});
