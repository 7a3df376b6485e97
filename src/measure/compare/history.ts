/** Decides what has changed in a lock over many stored runs: its counts on any machine, and its timings on one. */
import { median } from '../../base/statistics.js';
import type { CountChange } from '../../contract/baseline.js';
import type { Result, RunResult } from '../../contract/index.js';
import { assess } from '../metrics/assessment.js';
import { countChanges, freeCountOf } from './count-changes.js';
import { lastingChanges, leastRuns, type LastingChange, type Range } from './lasting-change.js';
import { optionChanges } from './option-changes.js';

export interface Point {
  readonly result: Result;
  readonly run: RunResult;
}

export interface CountStep {
  /** The last run with the old counts. */
  readonly from: Point;
  readonly to: Point;
  /** True if the counts have changed in several runs, each time by less than their tolerance. */
  readonly isDrift: boolean;
  readonly counts: readonly CountChange[];
}

export const hasChanged = ({ verdict }: CountChange): boolean => verdict === 'worse' || verdict === 'better';

export const countedPoints = (points: readonly Point[]): readonly Point[] =>
  points.filter(({ run }) => freeCountOf(run, 'commandsPerGrant') !== null);

/** Returns each change of the counts. A run is compared with all runs since the last change, so small rises add up. */
export function countSteps(points: readonly Point[]): readonly CountStep[] {
  const steps: CountStep[] = [];
  let stable: Point[] = [];
  for (const to of countedPoints(points)) {
    const from = stable.findLast(({ run }) => countChanges(run, to.run).some(hasChanged));
    if (from !== undefined) {
      steps.push({ from, to, isDrift: from !== stable.at(-1), counts: countChanges(from.run, to.run) });
      stable = [];
    }
    stable.push(to);
  }
  return steps;
}

/** The uncontended timings that a history follows, in microseconds. */
export const timings = {
  p50: ({ freeKey }: RunResult) => freeKey?.acquireUs.p50 ?? null,
  oneClientP50: ({ freeLockUs }: RunResult) => freeLockUs,
  clientCpu: ({ freeKey }: RunResult) => freeKey?.clientCpuUs ?? null,
} as const;
export type TimingName = keyof typeof timings;

/** The reason why a lasting change cannot be attributed to the code. */
export type Doubt = 'same-commit' | 'server-too' | 'only-under-load' | 'no-control';

export interface TimingChange {
  readonly shape: LastingChange['shape'];
  readonly from: Point;
  readonly to: Point;
  /** The medians of the runs on each side. */
  readonly beforeUs: number;
  readonly afterUs: number;
  readonly doubt: Doubt | null;
}

export interface TimingHistory {
  readonly name: TimingName;
  /** The value of each run that has one, the oldest first. */
  readonly valuesUs: readonly number[];
  /** Null if there are too few runs to tell. */
  readonly changes: readonly TimingChange[] | null;
}

/** Memory is rounded to GiB, because identical virtual machines report slightly different sizes. */
function setupOf({ result: { environment }, run }: Point): string {
  const { cpu, cores, memoryBytes, os, node, lockbench, servers } = environment;
  const versions = [...new Set(servers.map(({ version }) => version))].sort();
  const machine = [cpu, cores, Math.round(memoryBytes / 2 ** 30), os.split(' ')[0], run.machines?.length];
  return JSON.stringify([
    machine,
    node.split('.')[0],
    lockbench,
    versions,
    run.freeKey?.isLocal,
    run.freeKey?.isWatched,
  ]);
}

/** Splits the runs into series with the same machine, software, options and kind of rounds. Invalid runs belong to none. */
export function comparableSeries(points: readonly Point[]): readonly (readonly Point[])[] {
  const series: Point[][] = [];
  for (const point of points) {
    if (point.run.freeKey === null || point.result.partial || assess(point.run).outcome === 'invalid') continue;
    const own = series.find(
      ([first]) => setupOf(first) === setupOf(point) && optionChanges(first.run, point.run).length === 0,
    );
    if (own === undefined) series.push([point]);
    else own.push(point);
  }
  return series;
}

/** The machine is a suspect if the server's CPU time has changed by this share of the change, in logarithms. */
const suspectServerShare = 1 / 3;
/** Overload can multiply a latency by any amount, so for a latency this factor in the server's CPU time is enough. */
const suspectServerFactor = 1.5;

function medianOf(points: readonly Point[], range: Range, of: (run: RunResult) => number | null | undefined): number {
  return median(points.slice(...range).flatMap(({ run }) => of(run) ?? []));
}

/** Uses the server as a control: a change in the client's code leaves its work the same, and a slower machine does not. */
function doubtAbout(name: TimingName, points: readonly Point[], change: LastingChange): Doubt | null {
  const commits = points.slice(change.from, change.to + 1).map(({ result }) => result.environment.projectCommit);
  if (commits.every((commit) => commit === commits[0] && commit?.endsWith('-dirty') === false)) return 'same-commit';
  const [fast, slow] = [change.before, change.after].sort(
    (a, b) => medianOf(points, a, timings[name]) - medianOf(points, b, timings[name]),
  );
  const growthOf = (of: (run: RunResult) => number | null | undefined): number =>
    Math.log(medianOf(points, slow, of) / medianOf(points, fast, of));
  const serverGrowth = growthOf(({ freeKey }) => freeKey?.busiestServerCpuUs);
  if (Number.isNaN(serverGrowth)) return 'no-control';
  if (name !== 'clientCpu' && serverGrowth > Math.log(suspectServerFactor)) return 'server-too';
  return serverGrowth > suspectServerShare * growthOf(timings[name]) ? 'server-too' : null;
}

/**
 * Doubts a change of the wait p50 unless another timing confirms it. Its clients keep the cores busy, so other load on
 * the machine can multiply it while the server's CPU time hardly changes.
 */
function confirmed(change: TimingChange, others: readonly TimingChange[]): TimingChange {
  const hasRisen = ({ beforeUs, afterUs }: TimingChange): boolean => afterUs > beforeUs;
  const beginsBefore = (a: TimingChange, b: TimingChange): boolean => a.from.result.startedAt < b.to.result.startedAt;
  const isConfirmed = others.some(
    (other) =>
      other.doubt === null &&
      hasRisen(other) === hasRisen(change) &&
      beginsBefore(other, change) &&
      beginsBefore(change, other),
  );
  return change.doubt !== null || isConfirmed ? change : { ...change, doubt: 'only-under-load' };
}

/** Returns the history of each timing that at least two runs of one series have. */
export function timingHistories(series: readonly Point[]): readonly TimingHistory[] {
  const histories = (Object.keys(timings) as TimingName[]).flatMap((name): TimingHistory | [] => {
    const points = series.filter(({ run }) => (timings[name](run) ?? 0) > 0);
    if (points.length < 2) return [];
    const valuesUs = points.flatMap(({ run }) => timings[name](run) ?? []);
    const changes = lastingChanges(valuesUs).map((change): TimingChange => ({
      shape: change.shape,
      from: points[change.from],
      to: points[change.to],
      beforeUs: median(valuesUs.slice(...change.before)),
      afterUs: median(valuesUs.slice(...change.after)),
      doubt: doubtAbout(name, points, change),
    }));
    return { name, valuesUs, changes: points.length < leastRuns ? null : changes };
  });
  const others = histories.flatMap(({ name, changes }) => (name === 'p50' ? [] : (changes ?? [])));
  return histories.map((one) =>
    one.name === 'p50' ? { ...one, changes: one.changes?.map((change) => confirmed(change, others)) ?? null } : one,
  );
}
