import { describe, expect, it } from 'vitest';
import {
  LockbenchError,
  type Environment,
  type LockTest,
  type Plan,
  type Result,
  type StrategyPlan,
} from '../../contract/index.js';
import { arrived, historyOf } from '../../verify/checks/testing.js';
import { failed, fault, passed, point, series } from '../../reports/benchmark/testing.js';
import type { CollectedRound } from './collect.js';
import { conclude, contextOfRound, evaluateRound, resultOf, type Ending, type Rounds } from './conclude.js';
import {
  freeKeysOf,
  histogramOf,
  histogramsWith,
  evaluatedRound,
  strategyOf,
  usualPlan,
  type RoundChanges,
} from './evaluated.testing.js';
import type { BenchmarkContext } from './round-spec.js';
import { withRound } from './lock-rounds.js';
import openAppSteps from '../../apps/parts/run.js';
import { silent } from '../../base/observer.js';
import type { AppTest } from '../../contract/calls-load.js';

const single = strategyOf('single');
const harm = { one: 'update lost', many: 'updates lost', costOnly: false };
const noGrants = { counters: { grants: 0 } };
const noRounds: Rounds = {
  evaluated: new Map(),
  free: new Map(),
  warmups: new Map(),
  serversOf: new Map(),
  lockTests: new Map(),
  appTests: new Map(),
  clients: {},
};

function contextOf(plan: Partial<Plan> = {}, more: object = {}): BenchmarkContext {
  const store = { where: 'results/run', isAsRequested: true, writeJson: () => {} };
  const usual = { store, signal: new AbortController().signal, workload: { harm }, machines: null };
  return { ...usual, plan: { ...usualPlan, ...plan }, ...more } as unknown as BenchmarkContext;
}

/** A lock and its rounds. */
type Measured = readonly [StrategyPlan, ...RoundChanges[]];

interface Circumstances {
  readonly plan?: Partial<Plan>;
  readonly context?: object;
  readonly rounds?: Partial<Rounds>;
  readonly ending?: Partial<Ending>;
}

function roundsOf(locks: readonly Measured[], more?: Partial<Rounds>): Rounds {
  const evaluated = locks.map(([{ label }, ...all]) => {
    const rounds = all.map((one, at) => evaluatedRound({ strategy: label, round: at + 1, ...one }));
    return [label, rounds.reduce(withRound, { timed: [], lateRelease: [] })] as const;
  });
  return { ...noRounds, evaluated: new Map(evaluated), ...more };
}

function concluded(locks: readonly Measured[], { plan, context, rounds, ending }: Circumstances = {}): Promise<Result> {
  const usual = { startedAt: new Date(1000), warnings: [], failure: null, endedEarly: null, control: false };
  const parts = contextOf({ strategies: locks.map(([strategy]) => strategy), ...plan }, context);
  return conclude(parts, roundsOf(locks, rounds), { ...usual, interruptedExitCode: 143, ...ending });
}

describe('the checks of a round', () => {
  it('count harm only in a measurement that runs the workload of the plan', () => {
    const plan = { ...usualPlan, workload: 'counter' };
    const [hot, late] = (['hot', 'late'] as const).map((measurement) =>
      contextOfRound(plan, single, { harm }, { measurement, nodeNames: ['primary'] }),
    );
    expect([hot.harm, hot.ttlMs, late.harm, late.ttlMs]).toEqual([harm, 2000, null, 200]);
  });

  it('are those of the app if the file has calls', async () => {
    const callsRun = { whyUndecided: 'it has no data', whyUnlearned: 'it threw' };
    const strategy = { ...single, callsRun } as StrategyPlan;
    const history = historyOf([], { resource: arrived([{ at: 1, contender: 0, op: 'refusedWrite' }]) });
    const collected = { ...evaluatedRound(), history, calls: [{ running: 3 }] } as unknown as CollectedRound;
    const apps = openAppSteps(usualPlan, silent, new AbortController().signal);
    const { verdicts, calls, refusedOperations } = await evaluateRound(contextOf({}, { apps }), strategy, collected);
    expect(verdicts).toMatchObject([{ check: 'check-ran', verdict: 'undecided' }]);
    expect([calls, refusedOperations]).toEqual([{ tallies: [{ running: 3 }], whyUnlearned: 'it threw' }, 1]);
  });
});

describe('the result of one lock', () => {
  const resultWith = (round: RoundChanges, { plan, context, rounds }: Circumstances = {}) =>
    resultOf(contextOf(plan, context), roundsOf([[single, round]], rounds), single, null)[0];

  it('has only the parts that were measured', () => {
    const result = resultWith({});
    expect(['lockTest', 'warmup', 'capacityHz', 'machines'].filter((name) => name in result)).toEqual([]);
    expect(result.freeLockUs).toBeNull();
    expect(resultOf(contextOf(), noRounds, single, null)).toEqual([]);
  });

  it('has the simulation of its own file, if two application tests have the same name', () => {
    const app = { ...single, label: 'b/shop', name: 'shop' };
    const clean = { findings: [], whyUntested: null, skipped: [] };
    const racy = { ...clean, findings: [{ name: 'race', isMistake: true, text: 'an update is lost' }] } as const;
    const appTests = new Map<string, AppTest>([
      ['a/shop', clean],
      ['b/shop', racy],
    ]);
    const apps = openAppSteps(usualPlan, silent, new AbortController().signal);
    const [result] = resultOf(contextOf({}, { apps }), roundsOf([[app, {}]], { appTests }), app, null);
    expect([result.appTest, result.verdicts[0]]).toMatchObject([racy, { verdict: 'fail', violations: 1 }]);
  });

  it('has its warm-up, its free keys, and the durability of its servers', () => {
    const warmup = { longestMs: 900, count: 2, unsteady: 1 };
    const free = freeKeysOf([{}]);
    free.lightLoads.push(histogramOf([1.5]));
    const server = { name: 'primary', version: '8', mode: '', settings: { appendonly: 'yes', appendfsync: 'always' } };
    const rounds = {
      warmups: new Map([['single', warmup]]),
      free: new Map([['single', free]]),
      serversOf: new Map([['single', [server]]]),
    };
    expect(resultWith({}, { rounds })).toMatchObject({ warmup, freeLockUs: 1.5, durability: 'fsync' });
  });

  it('counts the bugs of a lock file for its thresholds', () => {
    const findings = [{ name: 'overlap', isMistake: true }];
    const lockTest = { findings, untested: [], renews: true } as unknown as LockTest;
    const threshold = {
      text: '',
      strategy: null,
      metric: 'violations',
      operator: '<',
      limit: 1,
      unit: 'count',
    } as const;
    const circumstances = { plan: { thresholds: [threshold] }, rounds: { lockTests: new Map([['single', lockTest]]) } };
    expect(resultWith({}, circumstances)).toMatchObject({
      lockTest,
      claims: { lease: 'renewed' },
      verdicts: [{ check: 'real-jobs', verdict: 'fail' }, passed('mutual-exclusion')],
      thresholds: [{ observed: 1, ok: false }],
    });
  });

  it('has the capacity of a ramp, unless a fault has caused an outage', () => {
    const ramp = [200, 400, 600].map((wantedHz, at) => point(at + 1, {}, { wantedHz }));
    const outages = [{ round: 1, fromMs: 0, untilMs: 2000, hasEnded: true }];
    const plan = { rateHz: 100, rampToHz: 700 };
    const rounds = [
      { series: ramp, outages },
      { series: ramp, outages, history: { faults: [fault({ startedMs: 0 })] } },
    ];
    expect(rounds.map((round) => resultWith(round, { plan }).capacityHz)).toEqual([400, null]);
  });

  it('has the figures of each machine', () => {
    const machines = [{ grants: 60, acquire: histogramOf([]), wait: histogramOf([]) }];
    const context = { machines: { members: [{ name: 'left', clockErrorMs: 2, roundTripsUs: {} }] } };
    expect(resultWith({ evaluated: { machines } }, { context }).machines).toMatchObject([
      { name: 'left', throughputHz: 30 },
    ]);
  });
});

describe('the control run', () => {
  const overlaps = (count: number): RoundChanges => ({
    evaluated: { verdicts: [failed('mutual-exclusion', count), failed('lost-updates', 70)] },
  });
  const locks: Measured[] = [
    [single, overlaps(1)],
    [strategyOf('without', { name: 'none' }), overlaps(3), overlaps(5)],
  ];
  const control = { control: true };

  it.each<[string, Circumstances, object | null]>([
    ['is the measured strategy none', { ending: control }, { grants: 200, violationsPer1000: 40 }],
    ['is missing if it is not wanted', {}, null],
    ['is missing after an interruption', { ending: control, context: { signal: AbortSignal.abort() } }, null],
    ['is missing after an error', { ending: { ...control, failure: new LockbenchError('NO_REDIS', '') } }, null],
    [
      'is missing if a machine was lost',
      { ending: control, context: { machines: { isComplete: false, members: [] } } },
      null,
    ],
  ])('%s', async (_, circumstances, power) => {
    const { runs } = await concluded(locks, circumstances);
    expect(runs.map(({ detectionPower }) => detectionPower)).toEqual([power, null]);
  });
});

describe('the result of a run', () => {
  const other = strategyOf('other');

  it('lists the largest group of servers of each version, and compares the runs without a failover', async () => {
    const group = (version: string, ...names: string[]): Environment['servers'] =>
      names.map((name) => ({ name, version, mode: '', settings: {} }));
    const groups = [group('8', 'a'), [], group('3.5', 'b', 'c'), group('8', 'd', 'e', 'f')];
    const serversOf = new Map(groups.map((servers, at) => [String(at), servers]));
    const failover = { recovery: 'recovered', worksMs: 5 } as never;
    const locks: Measured[] = [
      [single, {}],
      [other, { ms: 1000 }],
      [strategyOf('switched'), { failover }],
      [strategyOf('skipped')],
    ];
    const result = await concluded(locks, {
      rounds: { serversOf },
      ending: { warnings: [{ code: 'setup', lock: null, values: { text: 'a warning' } }] },
    });
    expect(result.environment.servers.map(({ name }) => name)).toEqual(['d', 'e', 'f', 'b', 'c']);
    expect(result).toMatchObject({
      partial: false,
      exitCode: 0,
      startedAt: '1970-01-01T00:00:01.000Z',
      folder: 'results/run',
      warnings: ['a warning'],
      comparisons: [{ measurement: 'hot', fastest: 'other', other: 'single' }],
    });
  });

  it.each<[string, RoundChanges, Circumstances, number]>([
    ['an early end', {}, { ending: { endedEarly: 'a threshold' } }, 0],
    ['lost records of one lock', { history: { lost: ['worker 1'] } }, {}, 6],
    ['a lost server of one lock', { history: { unreachable: ['primary'] } }, {}, 6],
  ])('is partial after %s', async (_, round, circumstances, exitCode) => {
    const result = await concluded(
      [
        [single, {}],
        [other, round],
      ],
      circumstances,
    );
    expect(result).toMatchObject({ partial: true, exitCode, endedEarly: circumstances.ending?.endedEarly ?? null });
  });

  it.each([
    [usualPlan.measurements, ['single: the contended phase was not measured']],
    [usualPlan.measurements.slice(0, 1), []],
  ])('names the planned parts that an error has prevented, case %#', async (measurements, warnings) => {
    const result = await concluded([[single], [other]], {
      plan: { measurements },
      rounds: { free: new Map([['single', freeKeysOf([{}])]]) },
      ending: { failure: new LockbenchError('BAD_PLUGIN', '') },
    });
    expect(result).toMatchObject({ exitCode: 2, warnings: [...warnings, 'other: this lock was not measured'] });
  });

  it.each([
    [0, 3],
    [4, 4],
  ])('with exit code %i gets %i if its folder had to move', async (exitCode, expected) => {
    const files = new Map<string, unknown>();
    const store = { where: 'elsewhere', isAsRequested: false, writeJson: files.set.bind(files) };
    const amend = (result: Result): Result => ({ ...result, exitCode });
    const result = await concluded([[single, {}]], { context: { store }, ending: { amend } });
    const stored = { exitCode: expected, folder: 'elsewhere' };
    expect([result, files.get('summary.json')]).toMatchObject([stored, stored]);
  });

  it('stores each round under the name of its lock', async () => {
    const files = new Map<string, unknown>();
    const store = { where: '', isAsRequested: true, writeJson: files.set.bind(files) };
    const first = { history: { windowNs: [7e9, 9e9], faults: [fault()] }, series: series([4]) } as const;
    const second = { history: { windowNs: [4e9, 4.5e9] } } as const;
    const free = new Map([['other', freeKeysOf([{ more: { histograms: histogramsWith({ service: [3] }) } }])]]);
    await concluded(
      [
        [single, first],
        [other, second],
      ],
      { context: { store }, rounds: { free } },
    );
    const [a, b] = ['single', 'other'].map((strategy) => ({ strategy, round: 1 }));
    const verdicts = [passed('mutual-exclusion')];
    expect(Object.fromEntries(files)).toMatchObject({
      'histograms.json': [
        { ...a, unit: 'ns', startMs: 3000, durationMs: 2000 },
        { ...b, startMs: 0, durationMs: 500, freeKey: { sumNs: 3000 } },
      ],
      'series.json': [{ ...a, series: series([4]) }, b],
      'faults.json': [{ ...a, faults: [{ servers: ['master 2', 'master 4'] }] }, b],
      'verdicts.json': [
        { ...a, verdicts },
        { ...b, verdicts },
      ],
    });
  });
});

describe('the warnings', () => {
  const warningsOf = async (plan: Partial<Plan>, ...locks: Measured[]) => (await concluded(locks, { plan })).warnings;

  it('name a missed rate, unless a failover explains it', async () => {
    const failover = { recovery: 'recovered', worksMs: 900 } as never;
    expect(
      await warningsOf({ load: 'rate', rateHz: 80 }, [single, { ms: 2100 }], [strategyOf('b'), { failover }]),
    ).toEqual([
      'single: the run is not valid, because lockbench should ask for a lock 80 times per second, but reached only 48',
    ]);
  });

  it('name the locks without a grant, and those without an extension', async () => {
    const extended = { evaluated: { histograms: histogramsWith({ extend: [1] }) } };
    expect(
      await warningsOf(
        { extendEveryMs: 40 },
        [strategyOf('a'), noGrants],
        [strategyOf('b'), { ...noGrants, grantsInWindow: 1 }],
        [strategyOf('c'), { grantsInWindow: 0 }],
        [strategyOf('d'), extended],
      ),
    ).toEqual([
      'a: there are no latencies or rates, because no client got the lock during the measurement',
      'c: no lease was renewed. Either this lock cannot renew leases, or no client held it for 40ms. In the second case, use a longer --hold',
    ]);
  });

  it('say nothing about the locks of calls', async () => {
    expect(await warningsOf({}, [{ ...single, calls: { redis: [], postgres: [] } }, noGrants])).toEqual([]);
  });

  it.each([
    [100, '100ms. Use --auto-extend'],
    [99, '298ms. Use a higher --max-extensions'],
  ])('name a lease of 100 ms that is too short, with two extensions every %i ms', async (extendEveryMs, words) => {
    const plan = { holdMs: 300, ttlMs: 100, holder: 'naive', maxExtensions: 2, extendEveryMs } as const;
    const round = { evaluated: { histograms: histogramsWith({ extend: [1] }) } };
    const renewing = strategyOf('b', { options: {}, claims: { ...single.claims, lease: 'renewed' } });
    expect(await warningsOf(plan, [strategyOf('a', { options: {} }), round], [renewing, round])).toEqual([
      `a: jobs run longer than their lease of ${words} or a longer --ttl`,
    ]);
  });

  it('name a zone that is too far away', async () => {
    const quorum = strategyOf('a', {
      topology: { kind: 'quorum', nodes: 3, replicas: 0 },
      options: { nodeTimeout: 50 },
    });
    expect(await warningsOf({ zonesMs: [1, 60] }, [quorum, {}])).toEqual([
      "a: server 2 cannot reply in time, because the round trip is at least as long as the lock's timeout of 50 ms. Increase the lock's option nodeTimeout",
    ]);
  });
});
