import type {
  Evidence,
  FaultRecord,
  FreeKey,
  PlannedRequests,
  LatencyName,
  LatencySummary,
  RepeatResult,
  Resources,
  Result,
  RunResult,
  SeriesPoint,
  Verdict,
} from '../../contract/index.js';
import mutualExclusion from '../../verify/checks/mutual-exclusion.js';
import { missedFaults } from '../../verify/checks/shared/run-checks.js';
import { historyOf, verdictOf } from '../../verify/checks/testing.js';
import type { Finding, Reporter } from '../shared/page.js';
import { printed } from '../shared/testing.js';
import { currentRun, type StoredRun } from '../../stored/run-of-lock.js';
import { runPage } from './page.js';
import { summaryOfRun } from './answer.js';

const none = { mean: null, p50: null, p90: null, p95: null, p99: null, p999: null, max: null };
export const nothingMeasured: LatencySummary = { count: 0, ...none };

export function latency(p50: number, p99: number | null, max: number, count = 31_204): LatencySummary {
  return { count, mean: p50, p50, p90: p99 === null ? null : (p50 + p99) / 2, p95: null, p99, p999: null, max };
}

export function passed(check: string, trials = 31_204): Verdict {
  return { check, verdict: 'pass', claimed: true, violations: 0, samples: trials, evidence: [] };
}

function lines(texts: readonly string[]): readonly Evidence[] {
  return texts.map((text) => ({ kind: 'text', text }));
}

export function failed(check: string, violations: number, evidence: readonly string[] = [], claimed = true): Verdict {
  return { check, verdict: 'fail', claimed, violations, samples: 31_204, evidence: lines(evidence) };
}

export function undecided(check: string, reason: string): Verdict {
  return { check, verdict: 'undecided', claimed: true, violations: 0, samples: 0, evidence: lines([reason]) };
}

export const calm: Resources = {
  limitedBy: 'lock',
  generatorUsPerCycle: 84.2,
  serverUsPerCycle: 31.7,
  machineBusyRatio: 0.41,
  runQueueWaitRatio: 0.01,
  eventLoopUtilisation: 0.22,
  eventLoopDelayUsP99: 1200,
  pacerCpuRatio: null,
};

export function round(number: number, throughputHz: number, acquireP50Us = 412): RepeatResult {
  return {
    round: number,
    throughputHz,
    handoffHz: throughputHz * 0.9,
    waitUs: latency(8120, 41_200, 212_000),
    acquireUs: latency(acquireP50Us, 1930, 9200),
    violations: 0,
  };
}

/** Creates the record of a network partition. `changes` replaces single fields. */
export function fault(changes: Partial<FaultRecord> = {}): FaultRecord {
  return {
    name: 'cut',
    servers: ['master 2', 'master 4'],
    clients: ['worker 0', 'worker 1'],
    intendedMs: 2000,
    event: null,
    breaksClocks: false,
    startedMs: 2001,
    healedMs: 6004,
    effective: true,
    whyNoEffect: null,
    whyNotHealed: null,
    what: 'cut off master 2, master 4 for all clients',
    unhealthy: [],
    steps: [],
    lost: [],
    emptied: [],
    keptInside: null,
    longestGap: { ms: 31.2, untilMs: 4031.2 },
    dipped: true,
    firstGrantMs: 31.2,
    recoveredMs: 1204,
    gapBeforeMs: null,
    round: 1,
    ...changes,
  };
}

/** The fields of a point in a time series of which only the acquires were counted. */
export const onlyGrants = {
  planned: null,
  ended: null,
  failed: null,
  errors: null,
  p50Us: null,
  p90Us: null,
  p99Us: null,
  limitedBy: null,
  violations: 0,
  violationMs: null,
} as const;

/**
 * Creates a time series with one point every 500 ms.
 * @param grants Number of successful acquires at each point
 * @param violations Number of violations, by the index of the point
 */
export function series(grants: readonly number[], violations: Readonly<Record<number, number>> = {}): SeriesPoint[] {
  return grants.map((count, at) => {
    const seen = violations[at] ?? 0;
    const violationMs = seen > 0 ? at * 500 + 250 : null;
    return { ...onlyGrants, tMs: (at + 1) * 500, grants: count, violations: seen, violationMs };
  });
}

type Latencies = Readonly<Record<Exclude<LatencyName, 'wait'>, LatencySummary>>;
export interface RunChanges extends Omit<Partial<RunResult>, 'latencyUs' | 'fairness' | 'lateHolders'> {
  readonly latencyUs?: Partial<Latencies>;
  readonly fairness?: StoredRun['fairness'];
  readonly lateHolders?: StoredRun['lateHolders'];
}

/**
 * Creates a result with one server and no violations. `changes` replaces single fields, and the requests, outages and
 * errors follow from the others unless it has them.
 */
export function run(strategy: string, { latencyUs, ...changes }: RunChanges = {}): RunResult {
  return currentRun({
    waitCheck: null,
    freeLockUs: null,
    strategy,
    design: strategy.split('@', 1)[0],
    options: {},
    backend: 'redis',
    client: 'ioredis',
    clientOptions: {},
    topology: { kind: 'single', nodes: 1, replicas: 0 },
    retry: { kind: 'full-jitter', minMs: 5, maxMs: 500, limit: null },
    nodes: 1,
    persistence: 'none',
    durability: 'none',
    nodeFailures: [],
    claims: { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 },
    unreachable: [],
    grantsInWindow: 3000,
    isolate: 'thread',
    resource: 'memory',
    fencing: 'off',
    latencyMs: [],
    trials: null,
    harm: null,
    refusedOperations: 0,
    orphans: { count: 0, longestMs: 0 },
    unheld: null,
    holder: 'guarded',
    workers: 4,
    contenders: 16,
    keys: 1,
    keyChoice: 'uniform',
    load: { shape: 'closed', targetHz: null, achievedHz: null },
    workload: 'counter',
    ttlMs: 2000,
    holdMs: 2,
    thinkMs: 10,
    waitMs: 5000,
    operations: null,
    durationMs: 10_000,
    attempts: 31_210,
    tries: 62_410,
    grants: 31_204,
    refused: { busy: 0, tooLate: 0, unreachable: 0 },
    cancelled: 6,
    unknown: 0,
    errors: {},
    throughputHz: 3120.4,
    handoffHz: 2950.2,
    commandsPerGrant: 3,
    roundTripsPerGrant: 3,
    fairness: { jain: 0.998, starved: 0 },
    waitUs: latency(8120, 41_200, 212_000),
    latencyUs: {
      acquire: latency(412, 1930, 9200),
      release: latency(390, 1720, 8100),
      extend: nothingMeasured,
      service: latency(8100, 41_100, 211_000),
      response: latency(8120, 41_200, 212_000),
      sendDelay: latency(20, 120, 900),
      ...latencyUs,
    },
    backlog: { peak: 0, dropped: 0 },
    resources: calm,
    verdicts: [passed('accounting'), passed('mutual-exclusion'), passed('mutual-exclusion-recheck')],
    detectionPower: { grants: 1204, violationsPer1000: 412 },
    wasContended: null,
    faults: [],
    incidents: [],
    series: [],
    seriesRound: 1,
    repeats: [],
    freeKey: null,
    lateHolders: null,
    thresholds: [],
    ...changes,
  });
}

export function control(violations: number): RunResult {
  return run('none', {
    topology: { kind: 'none', nodes: 0, replicas: 0 },
    claims: { exclusion: false, expires: false, ownerRelease: false, toleratesDown: 0, toleratesLoss: 0 },
    nodes: 0,
    commandsPerGrant: null,
    roundTripsPerGrant: null,
    throughputHz: 1304.7,
    grants: 13_047,
    waitUs: latency(0.4, 2.1, 310),
    latencyUs: { acquire: latency(0.3, 1.2, 40), release: latency(0.2, 0.9, 35) },
    verdicts: [failed('mutual-exclusion', violations, [], false)],
    detectionPower: null,
    wasContended: null,
  });
}

export function result(runs: readonly RunResult[], changes: Partial<Result> = {}): Result {
  return {
    schemaVersion: 2,
    seed: 3_735_928_559,
    partial: false,
    endedEarly: null,
    exitCode: 0,
    startedAt: '2026-03-02T10:15:30.000Z',
    folder: 'results/20260302T101530Z-redlock-3735928559',
    environment: {
      lockbench: '0.1.0',
      commit: null,
      node: '20.20.2',
      os: 'linux 6.8',
      cpu: 'a processor',
      cores: 8,
      memoryBytes: 16e9,
      servers: [],
      clients: { ioredis: '6.0.0', 'node-redis': '6.3.1' },
    },
    warnings: [],
    recordedWarnings: [],
    runs,
    comparisons: [],
    tailComparisons: [],
    ...changes,
  };
}

export function resultWithFaults(): Result {
  const quorum = { topology: { kind: 'quorum', nodes: 5, replicas: 0 }, nodes: 5, resource: 'server' } as const;
  const jump = fault({
    name: 'clock-jump',
    servers: ['master 3'],
    intendedMs: 7000,
    startedMs: 7004,
    healedMs: 7004,
    what: 'the clock of master 3 stepped by 3000 ms',
    recoveredMs: null,
  });
  const idle = {
    ...jump,
    servers: ['primary'],
    effective: false,
    what: 'the clock of primary stepped by 3000 ms',
    whyNoEffect: 'its clock did not move',
  };
  const steady = (low: number): number[] =>
    Array.from({ length: 20 }, (_, at) => (at < 4 || at > 12 ? 1500 + (at % 3) * 40 : low));
  const harm = { words: 'units oversold', count: 7, costOnly: false };
  const sent = { atNs: 12_001e6, worker: 0, node: 0, key: 'lockbench:0', token: 'a', what: 'SET', answer: 'OK' };
  const trace = [sent, { ...sent, atNs: 12_001.2e6, node: null, what: 'granted', answer: null }];
  const holders = [
    { contender: 0, enter: 7001.3, leave: 8000, validUntil: 8978 },
    { contender: 1, enter: 7011.8, leave: 8000, validUntil: 8989 },
  ];
  const history = historyOf(holders, { trace, faults: [jump] });
  const overlap = verdictOf(mutualExclusion, history, { workerOf: (contender) => contender })!;
  return result(
    [
      run('redlock', {
        ...quorum,
        faults: [fault(), jump],
        series: series(steady(700), { 14: 3, 15: 1 }),
        verdicts: [
          passed('accounting'),
          { ...overlap, violations: 4 },
          failed('lost-updates', 7),
          failed('contiguity', 9),
        ],
        harm,
      }),
      run('redlock@quorum=all', {
        ...quorum,
        faults: [fault({ what: 'cut off master 2, master 4 for all clients' }), { ...jump, firstGrantMs: 4.1 }],
        series: series(steady(0)),
      }),
      run('single', {
        resource: 'server',
        faults: [fault({ servers: ['primary'], what: 'cut off primary for all clients', firstGrantMs: 12 }), idle],
        series: series(steady(0)),
        verdicts: [passed('accounting'), { ...undecided('mutual-exclusion', ''), evidence: missedFaults([idle]) }],
      }),
    ],
    { exitCode: 5 },
  );
}

export function rendered(reporter: Reporter, of: Result, columns?: number): string {
  return printed(reporter, runPage(of), columns);
}

export function findingsOf(of: Result): readonly Finding[] {
  return runPage(of).blocks.flatMap((block) => (block.kind === 'findings' ? block.findings : []));
}

/** Returns the conclusion of a report, and all its notes. */
export const answerOf = (of: Result): readonly string[] => {
  const { answer, notes } = summaryOfRun(of);
  return [...answer, ...notes.map(({ text }) => text)];
};

export const quorum = {
  topology: { kind: 'quorum', nodes: 5, replicas: 0 },
  nodes: 5,
  claims: { ...run('').claims, toleratesDown: 2 },
} as const;
export const replicated = { topology: { kind: 'replicated', nodes: 1, replicas: 2 }, nodes: 3 } as const;
export const sentinel = { topology: { kind: 'sentinel', nodes: 1, replicas: 2 }, nodes: 3 } as const;
export const etcd = {
  backend: 'etcd',
  client: null,
  topology: { kind: 'cluster', nodes: 3, replicas: 0 },
  nodes: 3,
  claims: { ...run('').claims, toleratesDown: 1 },
} as const;

/** The optional figures of a free lock, none of which was measured. */
export const uncounted = {
  acquireWaits: null,
  releaseWaits: null,
  acquireRoundTrips: null,
  clientCpuUs: null,
  busiestServerCpuUs: null,
  isLocal: null,
  failedShare: null,
} as const;

/** Creates the figures of a free lock that needs one round trip each to lock and to unlock. */
export function freeKey(changes: Partial<FreeKey> = {}): FreeKey {
  return {
    acquireWaits: 1,
    releaseWaits: 1,
    acquireRoundTrips: null,
    commandsPerGrant: 2,
    roundTripsPerGrant: 2,
    clientCpuUs: 70,
    busiestServerCpuUs: 30,
    isLocal: true,
    throughputHz: 9000,
    acquireUs: latency(600, 1500, 4000),
    releaseUs: latency(500, 1400, 3000),
    grants: 18_000,
    failed: 0,
    failedShare: null,
    windows: [],
    ...changes,
  };
}

/** Creates the requests of a run, of which `failed` of 100 have failed. */
export function failing(failed: number): RunChanges {
  return { requests: { asked: 100, succeeded: 100 - failed, gaveUp: 0, failed, open: 0 } };
}

/** Creates the point that ends at `second`, with 100 requests of 1 ms. */
export function point(
  second: number,
  planned: Partial<PlannedRequests> = {},
  changes: Partial<SeriesPoint> = {},
): SeriesPoint {
  const all = {
    asked: 100,
    succeeded: 100,
    gaveUp: 0,
    failed: 0,
    open: 0,
    minUs: 1000,
    meanUs: 1000,
    maxUs: 1000,
    backlog: 0,
    ...planned,
  };
  return { ...series([100])[0], tMs: 1000 * second, planned: all, ...changes };
}

/** Returns the part of a result with these warnings about the whole run. */
export const withSetupWarnings = (...texts: string[]): Pick<Result, 'recordedWarnings'> => ({
  recordedWarnings: texts.map((text) => ({ code: 'setup', lock: null, values: { text } })),
});

export const recordedReplay: NonNullable<RunResult['replay']> = {
  file: '/logs/requests.csv',
  sha256: 'x',
  columns: ['time', 'key', 'held_ms'],
  waitColumn: 'wait_ms',
  recorded: { waitMs: { mean: 25, p50: 2, p90: 40, p99: 261, max: 2000 }, gaveUp: 5 },
  fileRequests: 1000,
  firstRequest: 0,
  requests: 1000,
  startsAt: '08:00:00',
  lengthMs: 10_000,
  recordedHz: 100,
  speed: 1,
  hasDurations: true,
  isSpread: false,
  busiestKeyShare: 1,
  keyNames: ['a'],
};
