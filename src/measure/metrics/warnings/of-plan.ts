/** The warnings that a result must record, because they need the plan of the run. */
import type { Plan, RunResult, Warning } from '../../../contract/index.js';
import { longestJobMs } from '../../../rules/hold.js';
import { subjectOf } from '../../../rules/subject.js';
import { tooFarServers } from '../../../rules/zones.js';
import { dueHzOf, fellBehindInFailover, startedOnTime } from '../run-validity.js';

/** Repeats why a run is invalid, for programs that read only the warnings. */
export function invalidityWarnings(run: RunResult): readonly Warning[] {
  const { strategy: lock, load } = run;
  const warnings: Warning[] = [];
  if (!startedOnTime(run) && !fellBehindInFailover(run))
    warnings.push({ code: 'rate-not-reached', lock, values: { dueHz: dueHzOf(run), achievedHz: load.achievedHz } });
  if (run.grants === 0 && run.grantsInWindow === 0 && run.repeats.length > 0)
    warnings.push({ code: 'no-acquires', lock, values: {} });
  return warnings;
}

/** Returns a warning for each lock that was not measured, or only partly, because the run ended early. */
export function unmeasuredWarnings({ strategies, measurements }: Plan, runs: readonly RunResult[]): Warning[] {
  if (runs.length === 0) return [];
  const hasContendedPhase = measurements.some(({ name }) => name === 'hot');
  return strategies.flatMap(({ label: lock, calls }): Warning[] => {
    const run = runs.find(({ strategy }) => strategy === lock);
    if (run === undefined) return [{ code: 'not-measured', lock, values: { part: calls ? 'file' : 'lock' } }];
    if (run.repeats.length > 0 || !hasContendedPhase) return [];
    return [{ code: 'not-measured', lock, values: { part: 'contended phase' } }];
  });
}

function renewalWarnings({ extendEveryMs: everyMs }: Plan, run: RunResult): Warning[] {
  if (everyMs === null || run.grants === 0 || run.latencyUs.extend.count > 0) return [];
  return [{ code: 'never-renewed', lock: run.strategy, values: { everyMs } }];
}

/** Warns if `--hold` is longer than the lease, because the lock then expires before the holder has finished. */
function leaseWarnings({ extendEveryMs, maxExtensions }: Plan, run: RunResult): Warning[] {
  const { strategy: lock, ttlMs, options } = run;
  const { expires, lease } = run.claims;
  const extensions = Number(options['maxExtensions'] ?? maxExtensions);
  const isRenewed = extendEveryMs !== null && extendEveryMs < ttlMs;
  const leaseMs = isRenewed ? ttlMs + extensions * extendEveryMs : ttlMs;
  if (!expires || lease !== undefined || longestJobMs(run) <= leaseMs) return [];
  return [{ code: 'lease-too-short', lock, values: { leaseMs, isRenewed } }];
}

/** Warns if a server is so far away that each request to it times out. */
function timeoutWarnings(plan: Plan, { strategy: lock, options, topology }: RunResult): Warning[] {
  return tooFarServers(plan, topology, options).map(({ option, timeoutMs, servers }) => ({
    code: 'server-too-far',
    lock,
    values: { servers: servers.map((at) => at + 1), timeoutMs, option, hasZones: plan.zonesMs !== undefined },
  }));
}

export function planWarnings(plan: Plan, runs: readonly RunResult[]): Warning[] {
  if (!subjectOf(plan.strategies[0]).recordsHolders) return [];
  return [
    ...runs.flatMap(invalidityWarnings),
    ...[renewalWarnings, leaseWarnings, timeoutWarnings].flatMap((of) => runs.flatMap((run) => of(plan, run))),
  ];
}
