/** Groups the rows of `compare --against` for a lock by how they were measured. */
import { exitCodes } from '../../contract/index.js';
import { isSearchUndecided, type AgainstDocument } from '../../measure/compare/against-document.js';
import { emptyGroup, type ChangeGroup, type ChangeRow } from '../shared/changes.js';
import type { Table } from '../shared/page.js';
import { bugGroup, bugLabel } from './bug-group.js';
import { costRows } from './cost-words.js';
import { growthRows } from './growth-words.js';
import { cpuRows, probeRows } from './probe-words.js';
import { revisionTables, thresholdGroup } from './revision-words.js';
import { timedRows } from './timed-words.js';

function bugsOf(document: AgainstDocument): ChangeGroup {
  const { baseline, candidate, newMistakes, oldMistakes } = document.exact;
  const gone = baseline?.mistakes.filter((name) => !candidate.mistakes.includes(name)) ?? [];
  return bugGroup({
    added: newMistakes.map(bugLabel),
    existing: oldMistakes.map(bugLabel),
    unclear: [],
    gone: candidate.isDecided ? gone : [],
    baselineCell: baseline?.isDecided ? String(baseline.mistakes.length || 'none') : 'unknown',
    hasBaseline: baseline !== null,
    isConclusive: !isSearchUndecided(document),
  });
}

function costGroup(document: AgainstDocument): ChangeGroup {
  const { baseline, candidate } = document.exact;
  const heading = candidate.costs?.isAtRealServer
    ? 'Counted on a real server'
    : 'Simulated, so identical on every machine';
  const rows = costRows(document);
  if (rows.length === 0) return emptyGroup(heading, 'inconclusive', 'no cost could be counted');
  return { heading, rows, ...(baseline === null && { result: { text: 'not compared' } }) };
}

/** Returns why a part on real servers did not run. These parts come last, and only if all before them have passed. */
function whySkipped({ exitCode, partial }: AgainstDocument): string {
  if (partial) return 'the run was interrupted';
  if (exitCode === exitCodes.invalid) return 'an earlier check was inconclusive';
  return exitCode === exitCodes.ok ? 'not run with these options' : 'an earlier check failed';
}

function groupsOf(document: AgainstDocument): readonly ChangeGroup[] {
  const { exact, partial } = document;
  const thresholds = thresholdGroup(exact.thresholds);
  if (document.isIdentical) return [thresholds];
  if (exact.baseline === null) return [bugsOf(document), costGroup(document), thresholds];
  const measured = (heading: string, rows: readonly ChangeRow[]): ChangeGroup =>
    rows.length > 0
      ? { heading, rows }
      : emptyGroup(heading, partial ? 'inconclusive' : 'skipped', whySkipped(document));
  return [
    bugsOf(document),
    costGroup(document),
    { heading: 'Scaling (only the metrics that changed)', rows: growthRows(document) },
    thresholds,
    measured('Probed on a real server', probeRows(document)),
    measured('Timed on this machine', [...cpuRows(document), ...timedRows(document)]),
  ];
}

export function againstTables(document: AgainstDocument): readonly Table[] {
  return revisionTables(document, document.exact.baseline !== null, groupsOf(document));
}
