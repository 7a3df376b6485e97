/** The parts of the report of `compare --against` that locks and application tests share. */
import { formatFigure } from '../../base/units.js';
import { countOf, firstFew, inWords } from '../../base/words.js';
import type { ThresholdResult } from '../../contract/index.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import type { Decided, ThresholdCheck } from '../../measure/compare/checks/checks.js';
import { caseOf } from '../shared/gate-words.js';
import { countMarked, shortNumber, type ChangeGroup } from '../shared/changes.js';
import type { LabelledLine } from '../shared/diagnostic-blocks.js';
import type { JunitCase } from '../shared/page.js';

type Revisions = Pick<AgainstDocument, 'revision' | 'workTree' | 'packages'>;

const shownPackages = 6;

export const shortCommit = (commit: string): string => commit.slice(0, 8);

export const identicalResult = 'all files and packages are identical';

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
  if (changes.length > 0) lines.push({ label: 'Packages', text: inWords(firstFew(changes, shownPackages)) });
  return lines;
}

function observedText({ observed, unit }: ThresholdResult): string {
  if (observed === null) return '-';
  return unit === 'number' ? shortNumber(observed) : formatFigure(observed, unit);
}

export function thresholdText({ text, observed, unit, why }: ThresholdResult): string {
  return `The threshold ${text} is not met: ${observed === null ? why : `the value is ${formatFigure(observed, unit)}`}`;
}

export function thresholdGroup(checks: readonly ThresholdCheck[]): ChangeGroup {
  const rows = checks.map(({ id, state, threshold }) => ({
    label: id,
    before: '',
    now: observedText(threshold),
    mark: state,
  }));
  const failed = countMarked(rows, 'notMet');
  return {
    heading: 'Thresholds',
    result: failed > 0 ? { text: countOf(failed, 'failure'), level: 'violation' } : { text: 'all met', isGood: true },
    rows,
  };
}

export const thresholdCase = (check: Decided<ThresholdCheck>): JunitCase =>
  caseOf(check, 'threshold', check.state === 'notMet' ? thresholdText(check.threshold) : '');
