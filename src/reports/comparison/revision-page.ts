/** Builds the report of `compare --against` from the parts that differ between a lock and an application test. */
import { withFullStop } from '../../base/command-line.js';
import type { RevisionDocument } from '../../measure/compare/against-document.js';
import { ofKind, type Check, type Comparison, type ThresholdCheck } from '../../measure/compare/checks/checks.js';
import { changeTable, countMarked, type ChangeGroup } from '../shared/changes.js';
import type { LabelledLine } from '../shared/diagnostic-blocks.js';
import { gateStatus, summaryText, withGateAnswer, type GateParts } from '../shared/gate-words.js';
import type { Block, JunitCase, Page } from '../shared/page.js';
import { statusVerdict } from '../shared/verdict.js';
import { failingBugNoun } from './bug-group.js';
import { acceptLines, type MetricChange } from './metric-change.js';
import { identicalResult, revisionLines, shortCommit, thresholdText } from './revision-words.js';

/** A revision with a longer name gets its commit as the title of its column. */
const longestTitle = 16;

/** Without an old version, the new one is still tested, so only the comparison is inconclusive. */
const labelsWithoutBaseline = [
  ['mistakes', 'bug comparison'],
  ['speed', 'performance comparison'],
  ['holds', 'hold time comparison'],
] as const;

interface RevisionParts
  extends
    Pick<Page, 'intro' | 'gaps' | 'csvTable' | 'points'>,
    Pick<GateParts, 'counts' | 'remarks' | 'hasWarning' | 'labels'> {
  readonly hasBaseline: boolean;
  /** Why the comparison is incomplete. */
  readonly reasons: readonly (string | null)[];
  /** Sentences that follow the reasons. */
  readonly hints?: readonly string[];
  readonly changes: readonly MetricChange[];
  /** The blocks above the table, the groups of the table, the lines below it, and the folded blocks at the end. */
  readonly diagnostics: readonly Block[];
  readonly groups: readonly ChangeGroup[];
  readonly lines: readonly LabelledLine[];
  readonly details: readonly Block[];
  readonly cases: readonly JunitCase[];
}

export function revisionPage(
  document: RevisionDocument,
  comparison: Comparison<Check | ThresholdCheck>,
  parts: RevisionParts,
): Page {
  const { strategy, revision, exitCode, folder, startedAt, partial, isIdentical, whyNoBaseline } = document;
  const { hasBaseline, groups, intro, gaps = [], csvTable, points, cases } = parts;
  const rows = groups.flatMap((group) => group.rows);
  const subject = `${strategy} against ${revision.name}`;
  const isSearchOpen = ofKind(comparison.checks, 'search').some(({ state }) => state === 'inconclusive');
  const status = gateStatus(comparison, {
    ...parts,
    exitCode,
    subject,
    result: isIdentical && !isSearchOpen ? identicalResult : undefined,
    counts: {
      [failingBugNoun(hasBaseline)]: countMarked(rows, 'newBug'),
      regression: countMarked(parts.changes, 'worse'),
      'failed threshold': countMarked(rows, 'notMet'),
      'accepted regression': countMarked(parts.changes, 'accepted'),
      'allowed regression': countMarked(parts.changes, 'repair'),
      'possibly new bug': ofKind(comparison.checks, 'bug').filter(({ state }) => state === 'inconclusive').length,
      'existing bug': ofKind(comparison.checks, 'bug').filter(({ state }) => state === 'existing').length,
      ...parts.counts,
    },
    labels: new Map([...(hasBaseline ? [] : labelsWithoutBaseline), ...(parts.labels ?? [])]),
  });
  const reasons = [whyNoBaseline, ...parts.reasons].flatMap((text) => (text === null ? [] : `Reason: ${text}`));
  const notMet = ofKind(comparison.checks, 'threshold').filter(({ state }) => state === 'notMet');
  const answer = [
    ...[...reasons, ...notMet.map(({ threshold }) => thresholdText(threshold))].map(withFullStop),
    ...(parts.hints ?? []),
  ];
  const title = revision.name.length > longestTitle ? shortCommit(revision.commit) : revision.name;
  const blocks: readonly Block[] = [
    ...parts.diagnostics,
    ...(rows.length === 0 ? [] : [changeTable(hasBaseline ? title : null, 'this change', groups)]),
    { kind: 'lines', lines: [...acceptLines(parts.changes), ...parts.lines, ...revisionLines(document)] },
    ...parts.details,
  ];
  const summary = summaryText(status, [...answer, ...gaps], blocks);
  const properties = { revision: revision.name, commit: revision.commit, exitCode };
  const page = {
    title: 'Comparison',
    verdict: statusVerdict(status, true),
    answer,
    gaps,
    isForReview: true,
    intro,
    blocks,
    repeat: null,
    environment: '',
    startedAt,
    partial: partial ? 'the comparison was interrupted' : null,
    folder,
    document,
    suites: [{ name: subject, summary, durationMs: 0, properties, cases }],
    csvTable,
    points,
  };
  return withGateAnswer(page, comparison.answer);
}
