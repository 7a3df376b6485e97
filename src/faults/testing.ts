import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClientName, FaultRecord, Result, RunResult } from '../contract/index.js';
import { beforeEach, expect } from 'vitest';
import { delay } from '../base/clock.js';
import { openCatalogue } from '../plan/catalogue.js';
import type { RawOptions } from '../plan/options.js';
import { resolvePlan } from '../plan/resolve.js';
import { runBenchmark } from '../measure/run/benchmark.js';
import { repeatIfMissed } from '../base/repeat.testing.js';
import { whyMissed } from './missed.testing.js';
import { listeningPorts, runningProcesses } from '../base/processes.testing.js';

const seed = 7;
const goneLimitMs = 30_000;
const pollMs = 20;

/**
 * Options for short tests. The retry delays are short, so that waiting clients retry several times during each lease.
 * The acquire timeout (`wait`) is short too, because waiting clients delay the end of the run.
 */
const short: RawOptions = {
  workers: '2',
  contenders: '2',
  warmup: '0',
  duration: '1s',
  ttl: '400ms',
  hold: '2ms',
  think: '3ms',
  retry: 'uniform:1ms-20ms',
  wait: '500ms',
};

export async function runPlan(raw: RawOptions): Promise<Result> {
  const out = mkdtempSync(join(tmpdir(), 'lockbench-faults-'));
  const options = { ...short, ...raw };
  try {
    const plan = resolvePlan(options, await openCatalogue(options), seed);
    return await runBenchmark(plan, { out, control: false });
  } finally {
    rmSync(out, { recursive: true, force: true });
  }
}

export function verdictOf(run: RunResult, check: string): string {
  return run.verdicts.find((verdict) => verdict.check === check)?.verdict ?? 'not judged';
}

export function failedIn(run: RunResult): string[] {
  return run.verdicts.filter(({ verdict }) => verdict === 'fail').map(({ check }) => check);
}

export interface Case {
  readonly says: string;
  readonly plan: RawOptions;
  /** The name of the check that should fail, for each strategy in `plan`. Null means that no check should fail. */
  readonly fails: readonly (string | null)[];
  readonly needs?: 'postgres' | 'zookeeper';
  /** Whether the case runs only in `npm run test:long`. Each fault needs at least one case without this flag. */
  readonly long?: true;
  readonly also?: (runs: readonly RunResult[]) => void;
}

/**
 * A fault may start at most this much later than planned. Otherwise a short run can end before the fault takes effect.
 */
const lateMs = 300;

/** Returns the checks that failed unexpectedly. Applies only to test cases in which no check should fail. */
function falseAlarmsIn(run: RunResult, expected: string | null): string[] {
  if (expected !== null) return [];
  // Ignores checks that failed only because the machine paused lockbench, or because a server did not restart.
  const ignored = [
    ...(whyMissed({ ...run, faults: [] }) === null ? [] : ['assumptions']),
    ...(run.faults.some(isNotHealed) ? ['keys-left'] : []),
  ];
  return failedIn(run).filter((check) => !ignored.includes(check));
}

function isNotHealed({ whyNotHealed, unhealthy }: FaultRecord): boolean {
  return whyNotHealed !== null || unhealthy.length > 0;
}

/**
 * Returns the reason to retry a test case, or null if there is none. Two real test failures are never retried:
 * - A check failed for a correct lock.
 * - The fault started on time, but the check that should fail passed.
 */
export function whyCaseMissed(runs: readonly RunResult[], fails: Case['fails']): string | null {
  if (runs.some((run, i) => falseAlarmsIn(run, fails[i]).length > 0)) return null;
  const reasons = runs.map((run, i) => {
    const expected = fails[i];
    const isOpen =
      expected === null ? verdictOf(run, 'availability') === 'undecided' : !failedIn(run).includes(expected);
    const late = run.faults.find(
      ({ event, startedMs, intendedMs }) => event === null && (startedMs ?? 0) > intendedMs + lateMs,
    );
    const unhealed = run.faults.find(isNotHealed);
    return (
      whyMissed(run) ??
      (isOpen && late !== undefined ? `the fault ${late.name} began only after ${late.startedMs} ms` : null) ??
      (unhealed === undefined ? null : `the servers were not back in time after the fault ${unhealed.name}`)
    );
  });
  const isWrong = (run: RunResult, i: number): boolean =>
    fails[i] !== null && !failedIn(run).includes(fails[i]) && reasons[i] === null;
  return runs.some(isWrong) ? null : (reasons.find((why) => why !== null) ?? null);
}

export async function expectCase(name: string, { plan, fails, also }: Case, client: ClientName | null): Promise<void> {
  const { runs, partial } = await repeatIfMissed(
    () => runPlan(client === null ? plan : { ...plan, client }),
    (result) => whyCaseMissed(result.runs, fails),
  );
  expect(runs).toHaveLength(fails.length);
  expect(runs.flatMap((run) => run.faults.flatMap(flawsOf))).toEqual([]);
  expect(runs.every((run) => run.faults.some((fault) => fault.name === name))).toBe(true);
  expect(partial).toBe(false);
  runs.forEach((run, i) => {
    const expected = fails[i];
    if (expected === null) expect([failedIn(run), verdictOf(run, 'mutual-exclusion')]).toEqual([[], 'pass']);
    else expect(failedIn(run)).toContain(expected);
    const violationsMs = run.series.flatMap(({ violationMs }) => violationMs ?? []);
    const [startedMs] = run.faults.flatMap((fault) => (fault.name === name ? (fault.startedMs ?? []) : []));
    expect(Math.min(...violationsMs), 'the violation, in ms').toBeGreaterThanOrEqual(startedMs);
  });
  also?.(runs);
}

export function flawsOf(fault: FaultRecord): string[] {
  const { startedMs, healedMs, intendedMs, whyNoEffect, whyNotHealed, unhealthy } = fault;
  return [
    ...(whyNoEffect === null ? [] : [`no effect: ${whyNoEffect}`]),
    ...(startedMs !== null && startedMs >= intendedMs
      ? []
      : [`planned for ${intendedMs} ms, began at ${startedMs} ms`]),
    ...(healedMs !== null && healedMs >= (startedMs ?? 0) ? [] : [`healed at ${healedMs} ms`]),
    ...(unhealthy.length === 0 ? [] : [`unhealthy: ${unhealthy.join(', ')}`]),
    ...(whyNotHealed === null ? [] : [`not healed: ${whyNotHealed}`]),
  ];
}

/** Fails each test of the file that leaves a process or a port behind. Earlier files have used the same process. */
export function expectNothingLeftBehind(): void {
  beforeEach(() => {
    const before = new Set(found());
    const left = (): string[] => found().filter((one) => !before.has(one));
    return async () => {
      for (let waitedMs = 0; waitedMs < goneLimitMs && left().length > 0; waitedMs += pollMs) await delay(pollMs);
      expect(left()).toEqual([]);
    };
  });
}

function found(): string[] {
  const children = runningProcesses().filter(({ parent }) => parent === process.pid);
  return [
    ...children.map(({ pid, command }) => `${pid} ${command}`),
    ...listeningPorts().map((port) => `port ${port}`),
  ];
}
