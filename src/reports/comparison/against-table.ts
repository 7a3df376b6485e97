/** Groups the rows of `compare --against` for a lock by how they were measured. */
import { exitCodes, isReplayCost } from '../../contract/index.js';
import { replayName } from '../../rules/replay-text.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { ofKind } from '../../measure/compare/checks/checks.js';
import { emptyGroup, type ChangeGroup, type ChangeRow } from '../shared/changes.js';
import { bugGroup } from './bug-group.js';
import { rowsOf, type LockReport } from './lock-changes.js';
import { thresholdGroup } from './revision-words.js';

function bugsOf({ checks, document }: LockReport): ChangeGroup {
  const { baseline, candidate } = document.exact;
  const gone = baseline?.mistakes.filter((name) => !candidate.mistakes.includes(name)) ?? [];
  return bugGroup({
    checks: ofKind(checks, 'bug'),
    gone: candidate.isDecided ? gone : [],
    baselineCell: baseline?.isDecided ? String(baseline.mistakes.length || 'none') : 'unknown',
    hasBaseline: baseline !== null,
    isConclusive: candidate.isDecided,
  });
}

function costGroup(report: LockReport): ChangeGroup {
  const { baseline, candidate } = report.document.exact;
  const heading = candidate.costs?.isAtRealServer
    ? 'Counted on a real server'
    : 'Simulated, so identical on every machine';
  const rows = rowsOf(report, 'cost').filter(({ name }) => !isReplayCost(name));
  if (rows.length === 0) return emptyGroup(heading, 'inconclusive', 'no cost could be counted');
  return { heading, rows, ...(baseline === null && { result: { text: 'not compared' } }) };
}

function replayGroups(report: LockReport): readonly ChangeGroup[] {
  const { traffic, exact } = report.document;
  if (traffic === undefined) return [];
  const heading = `Your traffic on the simulated clock: ${replayName(traffic.replay)}`;
  const rows = rowsOf(report, 'cost').filter(({ name }) => isReplayCost(name));
  if (rows.length === 0) return [emptyGroup(heading, 'inconclusive', 'it could not be replayed')];
  return [{ heading, rows, ...(exact.baseline === null && { result: { text: 'not compared' } }) }];
}

/** Returns why a part on real servers did not run. These parts come last, and only if all before them have passed. */
function whySkipped({ exitCode, partial }: AgainstDocument): string {
  if (partial) return 'the run was interrupted';
  if (exitCode === exitCodes.invalid) return 'an earlier check was inconclusive';
  return exitCode === exitCodes.ok ? 'not run with these options' : 'an earlier check failed';
}

export function againstGroups(report: LockReport): readonly ChangeGroup[] {
  const { document } = report;
  const { exact, partial } = document;
  const thresholds = thresholdGroup(ofKind(report.checks, 'threshold'));
  if (document.isIdentical) return [thresholds];
  if (exact.baseline === null) return [bugsOf(report), ...replayGroups(report), costGroup(report), thresholds];
  const measured = (heading: string, rows: readonly ChangeRow[]): ChangeGroup =>
    rows.length > 0
      ? { heading, rows }
      : emptyGroup(heading, partial ? 'inconclusive' : 'skipped', whySkipped(document));
  return [
    bugsOf(report),
    ...replayGroups(report),
    costGroup(report),
    { heading: 'Scaling (only the metrics that changed)', rows: rowsOf(report, 'growth') },
    thresholds,
    measured('Probed on a real server', rowsOf(report, 'probe', 'parallel keys')),
    measured('Timed on this machine', rowsOf(report, 'cpu', 'timed metric', 'two holders')),
  ];
}
