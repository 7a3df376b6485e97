/** Compares the counted costs of a free lock in two runs. Counts hold on any machine, and times do not. */
import type { CountChange } from '../../contract/baseline.js';
import { exitCodes, type Result, type RunResult } from '../../contract/index.js';

const costs = {
  acquireRoundTrips: 'cost.roundTrips',
  roundTripsPerGrant: 'cost.releaseRoundTrips',
  commandsPerGrant: 'cost.commands',
} as const;
/** Half a round trip or command. Retries and reconnects add much less. */
const leastChange = 0.5;

/** Returns a count for a lock that nobody else wants. Null if the run has not measured it. */
export function freeCountOf(run: RunResult, name: CountChange['name']): number | null {
  // For a lock file, round trips to several servers are guessed from the order of its writes.
  if (name === 'roundTripsPerGrant' && run.lockTest !== undefined && run.nodes > 1) return null;
  if (run.freeKey != null) return run.freeKey[name] ?? null;
  return run.keyChoice === 'own' && run.faults.length === 0 && name !== 'acquireRoundTrips' ? run[name] : null;
}

export function countChanges(
  before: RunResult,
  now: RunResult,
  accepted: readonly string[] = [],
): readonly CountChange[] {
  return (Object.keys(costs) as CountChange['name'][]).map((name) => {
    const [baseline, candidate] = [freeCountOf(before, name), freeCountOf(now, name)];
    const change = { name, cost: costs[name], baseline, candidate };
    if (baseline === null || candidate === null) return { ...change, verdict: 'unknown' };
    if (Math.abs(candidate - baseline) < leastChange) return { ...change, verdict: 'same' };
    return {
      ...change,
      verdict: candidate < baseline ? 'better' : accepted.includes(change.cost) ? 'accepted' : 'worse',
    };
  });
}

export interface Baseline {
  readonly path: string;
  readonly result: Result;
  readonly run: RunResult;
  readonly accepted: readonly string[];
  readonly inconclusiveFails: boolean;
}

/** Adds the comparison with a stored run to a result. A violation or a run that is not valid keeps its exit code. */
export function withBaseline(
  result: Result,
  { path, result: stored, run, accepted, inconclusiveFails }: Baseline,
): Result {
  if (result.runs.length === 0) return result;
  const counts = countChanges(run, result.runs[0], accepted);
  const isOpen = counts.every(({ verdict }) => verdict === 'unknown');
  const fails = counts.some(({ verdict }) => verdict === 'worse') || (isOpen && inconclusiveFails);
  return {
    ...result,
    exitCode: result.exitCode === exitCodes.ok && fails ? exitCodes.threshold : result.exitCode,
    baseline: {
      path,
      strategy: run.strategy,
      startedAt: stored.startedAt,
      projectCommit: stored.environment.projectCommit ?? null,
      counts,
      times: {
        freeLockUs: run.freeKey?.acquireUs.p50 ?? null,
        meanWaitUs: run.waitUs.mean,
        throughputHz: run.throughputHz,
      },
    },
  };
}
