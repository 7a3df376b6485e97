/** The parts of the report of `compare --against` that locks and application tests share. */
import { formatFigure } from '../../base/units.js';
import { countOf, inWords } from '../../base/words.js';
import type { ThresholdResult } from '../../contract/index.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { changeTable, shortNumber, type ChangeGroup } from '../shared/changes.js';
import type { LabelledLine } from '../shared/diagnostic-blocks.js';
import type { Table, JunitCase } from '../shared/page.js';

type Revisions = Pick<AgainstDocument, 'revision' | 'workTree' | 'packages'>;

const shownPackages = 6;
/** A revision with a longer name gets its commit as the title of its column. */
const longestTitle = 16;

const shortCommit = (commit: string): string => commit.slice(0, 8);

export const identicalResult = 'all files and packages are identical';

/** Without an old version, the new one is still tested, so only the comparison is inconclusive. */
export const labelsWithoutBaseline: ReadonlyMap<string, string> = new Map([
  ['mistakes', 'bug comparison'],
  ['speed', 'performance comparison'],
  ['holds', 'hold time comparison'],
]);

/** Returns the table of both versions. Empty if no group has a row. */
export function revisionTables(
  { revision }: Revisions,
  hasBaseline: boolean,
  groups: readonly ChangeGroup[],
): readonly Table[] {
  if (groups.every(({ rows }) => rows.length === 0)) return [];
  const title = revision.name.length > longestTitle ? shortCommit(revision.commit) : revision.name;
  return [changeTable(hasBaseline ? title : null, 'this change', groups)];
}

/** Names both commits, and the packages that differ. */
export function revisionLines({ revision, workTree, packages }: Revisions): readonly LabelledLine[] {
  const { name, commit, tip } = revision;
  const base = tip === undefined ? '' : ` (the merge base; the branch is now at ${shortCommit(tip)})`;
  const head = workTree.commit === null ? 'no commit' : shortCommit(workTree.commit);
  const now = `${head}${workTree.hasChanges ? ', with uncommitted changes' : ''}`;
  const lines = [
    { label: 'Versions', text: `${name} is ${shortCommit(commit)}${base}. Your working tree is at ${now}.` },
  ];
  // Lists updated packages before added and removed ones, because an update is more likely to explain a change.
  const isUpdated = ({ baseline, candidate }: (typeof packages)[number]): number =>
    Number(baseline !== null && candidate !== null);
  const changes = packages
    .toSorted((a, b) => isUpdated(b) - isUpdated(a))
    .map((one) => `${one.name} ${one.baseline ?? 'none'} → ${one.candidate ?? 'none'}`);
  const more = changes.length > shownPackages ? [`${changes.length - shownPackages} more`] : [];
  if (changes.length > 0)
    lines.push({ label: 'Packages', text: inWords([...changes.slice(0, shownPackages), ...more]) });
  return lines;
}

function observedText({ observed, unit }: ThresholdResult): string {
  if (observed === null) return '-';
  return unit === 'number' ? shortNumber(observed) : formatFigure(observed, unit);
}

export function thresholdText({ text, observed, unit, why }: ThresholdResult): string {
  return `The threshold ${text} is not met: ${observed === null ? why : `the value is ${formatFigure(observed, unit)}`}`;
}

export const failedThresholds = (thresholds: readonly ThresholdResult[]): readonly ThresholdResult[] =>
  thresholds.filter(({ ok }) => !ok);

export function thresholdGroup(thresholds: readonly ThresholdResult[]): ChangeGroup {
  const failed = failedThresholds(thresholds).length;
  return {
    heading: 'Thresholds',
    result: failed > 0 ? { text: countOf(failed, 'failure'), level: 'violation' } : { text: 'all met', isGood: true },
    rows: thresholds.map((one) => ({
      label: one.text,
      before: '',
      now: observedText(one),
      mark: one.ok ? 'same' : 'notMet',
    })),
  };
}

export function thresholdCase(one: ThresholdResult): JunitCase {
  return {
    name: one.text,
    group: 'threshold',
    outcome: one.ok ? 'passed' : 'failure',
    message: one.ok ? '' : thresholdText(one),
  };
}
