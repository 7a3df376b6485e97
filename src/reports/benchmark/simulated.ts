/** Reports what the simulation found in a user's lock before the benchmark measured it. */
import { describeServers } from '../../backends/describe-servers.js';
import { withFullStop } from '../../base/command-line.js';
import { countOf } from '../../base/words.js';
import type { LockFinding, RunResult } from '../../contract/index.js';
import { isViolation } from '../../verify/checks/shared/run-checks.js';
import { coverageLines } from '../shared/coverage.js';
import { diagnosticOf } from '../shared/diagnostic.js';
import { sentence } from '../shared/evidence.js';
import { explainsTtl, graveNotes, untestedParts, warningsOf } from '../shared/lock-findings.js';
import type { Block } from '../shared/page.js';

/** The check that holds the result of the simulation. */
export const simulationCheck = 'real-jobs';

/**
 * Returns one run per lock, named after that lock, because a lock is simulated only once for each set of servers.
 * @param isSweep True if the runs repeat the same locks with other settings
 */
export function simulatedLocks(runs: readonly RunResult[], isSweep = false): readonly RunResult[] {
  if (!isSweep)
    return [...Map.groupBy(runs, (run) => run.failover?.lock ?? run.strategy)].map(([strategy, [run]]) => ({
      ...run,
      strategy,
    }));
  return [...Map.groupBy(runs, ({ design }) => design)].flatMap(([design, ofLock]) => {
    const groups = [...Map.groupBy(ofLock, describeServers)];
    return groups.map(([servers, alike]) => {
      // A resumed sweep has simulated more than once.
      const run = alike.find((one) => bugsOf(one).length > 0) ?? alike[0];
      return { ...run, strategy: groups.length > 1 ? `${design} on ${servers}` : design };
    });
  });
}

/** A benchmark's run, or a lock of the conformance tests, which has no verdicts. */
export type SimulatedLock = Pick<RunResult, 'strategy' | 'lockTest'> &
  Partial<Pick<RunResult, 'verdicts' | 'backend' | 'topology'>>;

const evidenceOf = ({ verdicts = [] }: SimulatedLock) =>
  verdicts.flatMap(({ check, verdict, evidence }) => (check === simulationCheck && verdict === 'fail' ? evidence : []));

export function bugsOf(run: SimulatedLock): readonly LockFinding[] {
  if (run.lockTest !== undefined) return run.lockTest.findings.filter(({ isMistake }) => isMistake);
  return evidenceOf(run).flatMap((one) => (one.kind === 'lock-finding' ? one.finding : []));
}

/**
 * Names the bugs, whose diagnostics follow. A result that has stored only sentences gets those instead. Empty unless the
 * check of the simulation failed.
 */
export function bugAnswer(run: RunResult): string[] {
  if (!run.verdicts.some((one) => one.check === simulationCheck && isViolation(one))) return [];
  const names = bugsOf(run).map((bug) => diagnosticOf(bug).name);
  const failed = `${run.strategy} failed the simulation that runs before the benchmark`;
  if (names.length > 0) return [`${failed}: ${countOf(names.length, 'bug')} ${[...new Set(names)].join(' ')}.`];
  return evidenceOf(run)
    .filter(({ kind }) => kind !== 'untested')
    .map((one) => withFullStop(`${failed}: ${sentence(one)}`));
}

/** Returns the results of the simulation that belong above the tables, although they change no exit code. */
export function simulationCaveats(run: SimulatedLock): readonly string[] {
  const { strategy, lockTest } = run;
  if (lockTest === undefined || bugsOf(run).length > 0) return [];
  if (lockTest.isSearchSkipped) return [];
  if (lockTest.isUnsearched)
    return [`${strategy}: only the base cases ran before the benchmark, and no faults were injected into them.`];
  const serious = graveNotes(lockTest.findings).length;
  const texts = serious === 0 ? [] : [`${strategy}: the simulation found ${countOf(serious, 'serious warning')}.`];
  if (lockTest.untested.length > 0)
    texts.push(`${strategy}: the simulation is inconclusive for ${untestedParts(lockTest.untested)}.`);
  return texts;
}

function leadingDiagnostics(run: SimulatedLock): readonly Block[] {
  const common = { subject: run.strategy, time: run.lockTest?.coverage?.time };
  return [
    // The short report has a trace only if no command can replay the first bug.
    ...bugsOf(run).map((bug, at) =>
      diagnosticOf(bug, { ...common, trace: at === 0 && bug.lockWords === undefined ? 'shown' : 'detail' }),
    ),
    ...graveNotes(run.lockTest?.findings ?? []).map((warning) =>
      diagnosticOf(warning, { ...common, label: 'serious warning', trace: 'detail' }),
    ),
  ];
}

/** Returns whether a warning changes how to read the other results, so that it matters even next to a bug. */
const affectsResults = (warning: LockFinding): boolean =>
  explainsTtl(warning) || warning.name === 'unused-servers' || warning.name === 'other-servers';

function trailingBlocks(run: SimulatedLock): readonly Block[] {
  const { strategy, lockTest, backend, topology } = run;
  if (lockTest === undefined) return [];
  const { findings, coverage } = lockTest;
  const common = { subject: strategy, time: coverage?.time, trace: 'detail' } as const;
  const hasBugs = bugsOf(run).length > 0;
  const serious = graveNotes(findings);
  const warnings = warningsOf(lockTest).filter((one) => !serious.includes(one));
  // The heading of a benchmark's load names the lock's own lease.
  const isInLoad = (one: LockFinding): boolean => run.verdicts !== undefined && explainsTtl(one);
  const accepted = findings.filter(({ isAccepted, story }) => isAccepted && story?.mistake != null);
  const blocks: Block[] = [
    ...warnings.map((one) =>
      diagnosticOf(one, { ...common, isDetail: hasBugs ? !affectsResults(one) : isInLoad(one) }),
    ),
    ...accepted.map((one) => diagnosticOf(one, { ...common, isDetail: true })),
  ];
  if (!coverage || hasBugs || lockTest.isUnsearched) return blocks;
  const title = `Simulation of ${strategy}: no ${accepted.length > 0 ? 'unaccepted ' : ''}bugs found`;
  const servers = backend && topology ? [{ label: 'Servers', text: describeServers({ backend, topology }) }] : [];
  return [...blocks, { kind: 'lines', title, lines: [...servers, ...coverageLines(coverage)] }];
}

/** Puts the bugs and serious warnings of `locks` above `tables`, and their other findings and coverage below. */
export function withDiagnostics(locks: readonly SimulatedLock[], tables: readonly Block[]): readonly Block[] {
  return [...locks.flatMap(leadingDiagnostics), ...tables, ...locks.flatMap(trailingBlocks)];
}
