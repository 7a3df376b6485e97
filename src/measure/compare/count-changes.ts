/** Compares the counted and the simulated costs of a lock in two runs. Counts hold on any machine, and times do not. */
import type { CostChange, CountChange, StoredBaseline, StoredTime } from '../../contract/baseline.js';
import { costKinds, exitCodes, type CostName, type Result, type RunResult } from '../../contract/index.js';
import { accepts } from '../../rules/limits.js';
import { realTimeName } from './against-document.js';
import { costChanges, verdictOf } from './cost-changes.js';
import { storedComparison } from './checks/of-stored-run.js';
import { tenfoldTimes, timesOf, wasSlowed } from './tenfold.js';
import { optionChanges } from './option-changes.js';

type RoundTrips = Readonly<Record<'acquire' | 'release' | 'total', number | null>>;

/** Returns a count for a lock that nobody else wants. Null if the run has not measured it. */
export function freeCountOf(run: RunResult, name: 'roundTripsPerGrant' | 'commandsPerGrant'): number | null {
  if (run.freeKey !== null) return run.freeKey[name];
  return run.keyChoice === 'own' && run.faults.length === 0 ? run[name] : null;
}

function hasOwnClient({ lockTest, file, client }: RunResult): boolean {
  return lockTest !== undefined || (file !== undefined && client === null);
}

/** Returns how often the lock waits for a server. */
function waitsOf({ freeKey }: RunResult): RoundTrips {
  const acquire = freeKey?.acquireWaits ?? null;
  const release = freeKey?.releaseWaits ?? null;
  return { acquire, release, total: acquire === null || release === null ? null : acquire + release };
}

/** Returns the round trips that lockbench's clients report. For a user's client, these fields count socket writes. */
function reportedTripsOf(run: RunResult): RoundTrips {
  if (hasOwnClient(run)) return { acquire: null, release: null, total: null };
  const acquire = run.freeKey?.acquireRoundTrips ?? null;
  const total = freeCountOf(run, 'roundTripsPerGrant');
  return { acquire, total, release: acquire === null || total === null ? null : Math.max(0, total - acquire) };
}

export function countChanges(
  before: RunResult,
  now: RunResult,
  accepted: readonly string[] = [],
): readonly CountChange[] {
  const runs = [before, now];
  // Both runs must be counted in the same way.
  const trips = (part: keyof RoundTrips): (number | null)[] => {
    const waits = runs.map((run) => waitsOf(run)[part]);
    const reported = runs.map((run) => reportedTripsOf(run)[part]);
    return waits.includes(null) && !reported.includes(null) ? reported : waits;
  };
  const change = (
    name: CountChange['name'],
    cost: CostName,
    [baseline, candidate]: (number | null)[],
    isIgnored = false,
  ): CountChange => {
    const verdict = verdictOf(cost, baseline, candidate);
    const isAccepted = verdict === 'worse' && (isIgnored || accepts(accepted, cost, costKinds[cost], candidate));
    return { name, cost, baseline, candidate, verdict: isAccepted ? 'accepted' : verdict };
  };
  const acquire = change('acquireRoundTrips', 'cost.roundTrips', trips('acquire'));
  const release = change('releaseRoundTrips', 'cost.releaseRoundTrips', trips('release'));
  const parts = [acquire.verdict, release.verdict];
  const partsPass = !parts.includes('worse') && !parts.includes('unknown');
  const { cost } = acquire.verdict === 'same' ? release : acquire;
  const sum = change('roundTripsPerGrant', cost, trips('total'), partsPass);
  // If both parts are within their limits, their sum is too, and nobody has to accept it.
  const isWithinLimits = sum.verdict === 'accepted' && partsPass && !parts.includes('accepted');
  const commands = runs.map((run) => freeCountOf(run, 'commandsPerGrant'));
  return [
    acquire,
    isWithinLimits ? { ...sum, verdict: 'same' } : sum,
    change('commandsPerGrant', 'cost.commands', commands),
    release,
  ];
}

/** Returns whether a run has all simulated costs, and not only the uncontended ones that every benchmark counts. */
export const hasContendedCosts = ({ lockTest }: RunResult): boolean =>
  lockTest?.costs?.values['cost.wait'] !== undefined;

/** Returns the changes of the simulated costs that both runs have. A cost that `counts` has compared is left out. */
function simulatedChanges(
  before: RunResult,
  now: RunResult,
  counts: readonly CountChange[],
  accepted: readonly string[],
): readonly CostChange[] {
  const counted = counts.filter(({ name, verdict }) => name !== 'roundTripsPerGrant' && verdict !== 'unknown');
  return costChanges(before.lockTest?.costs ?? null, now.lockTest?.costs ?? null, accepted).filter(
    ({ name, verdict }) => verdict !== 'unknown' && counted.every(({ cost }) => cost !== name),
  );
}

/** Returns whether the user has accepted longer times, by name or through a simulated time that has risen. */
function acceptsTimes(accepted: readonly string[], costs: readonly CostChange[]): boolean {
  return (
    accepted.includes(realTimeName) ||
    costs.some(({ name, verdict, isAccepted }) => costKinds[name].unit === 'us' && verdict === 'worse' && isAccepted)
  );
}

export interface Baseline extends Pick<StoredBaseline, 'unmatched' | 'otherLoad'> {
  readonly path: string;
  readonly result: Result;
  readonly run: RunResult;
  /** The stored runs for the second and later locks of the candidate. */
  readonly further?: readonly RunResult[];
  readonly accepted: readonly string[];
  readonly inconclusiveFails: boolean;
}

function storedBaseline(
  { path, result, accepted, otherLoad }: Baseline,
  run: RunResult,
  now: RunResult,
): StoredBaseline {
  const counts = countChanges(run, now, accepted);
  const costs = simulatedChanges(run, now, counts, accepted);
  const tenfold = acceptsTimes(accepted, costs) ? [] : tenfoldTimes(run, now);
  const times = timesOf(run);
  const slowed = (Object.keys(times) as StoredTime[]).filter(
    (name) => times[name] !== null && wasSlowed(run, now, name),
  );
  return {
    path,
    strategy: run.strategy,
    startedAt: result.startedAt,
    projectCommit: result.environment.projectCommit ?? null,
    ...(run.file !== undefined && { file: run.file }),
    optionChanges: optionChanges(run, now),
    counts,
    ...(costs.length > 0 && { costs }),
    ...(run.lockTest?.waitsByItself && { waitsByItself: true }),
    ...(tenfold.length > 0 && { tenfold }),
    times,
    ...(slowed.length > 0 && { slowed }),
    ...(otherLoad !== undefined && { otherLoad }),
  };
}

/** Adds the comparison with a stored run to a result. A violation or a run that is not valid keeps its exit code. */
export function withBaseline(result: Result, given: Baseline): Result {
  if (result.runs.length === 0) return result;
  const { unmatched = [], inconclusiveFails } = given;
  const first = { ...storedBaseline(given, given.run, result.runs[0]), ...(unmatched.length > 0 && { unmatched }) };
  const further = (given.further ?? []).map((run, at) => storedBaseline(given, run, result.runs[at + 1]));
  const { answer, exitCode } = storedComparison(result, [first, ...further], inconclusiveFails);
  return {
    ...result,
    exitCode: result.exitCode === exitCodes.ok ? exitCode : result.exitCode,
    baseline: { answer, ...first, ...(further.length > 0 && { further }) },
  };
}
