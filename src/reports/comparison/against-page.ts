/** Builds the report of `lockbench compare --against` for a lock: the verdict, diagnostics, and both versions. */
import { commandLine, withFullStop } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import { inWords } from '../../base/words.js';
import type { LockFinding } from '../../contract/index.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { isRequiredAndOpen, ofKind } from '../../measure/compare/checks/checks.js';
import { overlapName, overlapsText, seedsWithOverlaps } from '../../measure/compare/replay-overlaps.js';
import { coverageLine, coverageText } from '../shared/coverage.js';
import type { Diagnostic, LabelledLine } from '../shared/diagnostic-blocks.js';
import { diagnosticOf } from '../shared/diagnostic.js';
import { graveNotes, warningsOf } from '../shared/lock-findings.js';
import type { Page } from '../shared/page.js';
import { testedOnText } from '../shared/tested-on.js';
import { againstCases, againstCsv, againstPoints, unfinishedSearchText } from './against-exports.js';
import { againstGroups } from './against-table.js';
import { failingBugNoun } from './bug-group.js';
import { gapLines, lostReasons, whyNoReplay } from './gap-words.js';
import { inconclusiveLoads, lockReportOf, rowsOf, type LockReport } from './lock-changes.js';
import {
  plainWarning,
  regressionDiagnostics,
  warningDiagnostics,
  worseRemarks,
  type MetricChange,
} from './metric-change.js';
import { revisionPage } from './revision-page.js';
import { unconfirmedRemarks } from './timed-words.js';

const usualTtlMs = 1000;
/** These regressions are explained first, because they usually cause the others. */
const rootCosts: readonly string[] = ['cost.leaks', 'cost.connections'];

/** Returns all compared metrics, in the order in which their regressions are explained. */
function changesOf(report: LockReport): readonly MetricChange[] {
  const costs = rowsOf(report, 'cost');
  const roots = rootCosts.flatMap((root) => costs.filter(({ name }) => name === root));
  const others = costs.filter((one) => !roots.includes(one));
  return [
    ...roots,
    ...rowsOf(report, 'growth'),
    ...others.filter(({ cause }) => cause !== undefined),
    ...others.filter(({ cause }) => cause === undefined),
    ...rowsOf(report, 'probe', 'parallel keys', 'cpu', 'timed metric', 'two holders'),
  ];
}

function bugDiagnostics(document: AgainstDocument, changes: readonly MetricChange[]): readonly Diagnostic[] {
  const { baseline, candidate, newMistakes } = document.exact;
  const label = failingBugNoun(baseline !== null);
  const found = newMistakes.map((one, at) =>
    diagnosticOf(one, { label, time: candidate.coverage?.time, trace: at === 0 ? 'shown' : 'detail' }),
  );
  const seen = changes.filter(({ mark }) => mark === 'newBug');
  return [
    ...found,
    ...seen.map(({ name, text }): Diagnostic => ({ ...plainWarning(name, text), level: 'violation', label })),
  ];
}

/** Returns the warnings that are new. A comparison has its own metric for leaks. */
function newWarnings({ exact }: AgainstDocument): readonly LockFinding[] {
  const findings = exact.newNotes.filter(({ name }) => name !== 'leak' || exact.baseline === null);
  return warningsOf({ findings, ttlMs: usualTtlMs });
}

/** Returns the probes that only the old version could finish, for example because the new one threw. */
function failedProbes({ probes = [], partial }: AgainstDocument): readonly { name: string; why?: string }[] {
  return partial ? [] : probes.filter(({ baseline, candidate }) => baseline !== null && candidate === null);
}

function warningsIn(document: AgainstDocument, changes: readonly MetricChange[]): readonly Diagnostic[] {
  const findings = newWarnings(document);
  const serious = graveNotes(findings);
  return [
    ...failedProbes(document).map(({ name, why }) =>
      plainWarning(name, `only the new version could not finish this probe: ${why}`),
    ),
    ...findings.map((one) =>
      diagnosticOf(one, {
        label: serious.includes(one) ? 'serious warning' : undefined,
        time: document.exact.candidate.coverage?.time,
        trace: 'detail',
      }),
    ),
    ...warningDiagnostics(changes),
  ];
}

/** Mentions the overlaps of a replay that no new bug reports. */
function overlapRemarks({ exact, revision }: AgainstDocument): readonly string[] {
  if (exact.newMistakes.some(({ name }) => name === overlapName)) return [];
  const versions = [
    ['with this change', exact.candidate.costs],
    [`on ${revision.name}`, exact.baseline?.costs],
  ] as const;
  const texts = versions.flatMap(([where, costs]) =>
    seedsWithOverlaps(costs) > 0 ? `${overlapsText(costs)} ${where}` : [],
  );
  if (texts.length === 0) return [];
  return [`With your traffic, two clients held the lock ${inWords(texts)}, which shortens the replayed waits`];
}

function remarksOf(report: LockReport, changes: readonly MetricChange[]): readonly string[] {
  const unfinished = failedProbes(report.document).map(({ name }) => name);
  const isTenfold = ofKind(report.checks, 'timed load').some(isRequiredAndOpen);
  return [
    ...overlapRemarks(report.document),
    ...worseRemarks(changes),
    ...(isTenfold ? ['This change looked at least 10 times slower, which is too much to pass'] : []),
    ...unconfirmedRemarks(inconclusiveLoads(report)),
    ...(unfinished.length > 0 ? [`Only the new version could not finish ${inWords(unfinished)}`] : []),
  ];
}

function existingLines({ exact: { oldMistakes }, revision }: AgainstDocument): readonly LabelledLine[] {
  if (oldMistakes.length === 0) return [];
  const text = `Bugs that ${revision.name} also has do not fail this check.`;
  const words = oldMistakes.find(({ lockWords }) => lockWords !== undefined)?.lockWords;
  if (words === undefined) return [{ label: 'Existing', text }];
  const code = commandLine(`simulate ${words.map(shellQuoted).join(' ')}`);
  return [{ label: 'Existing', text: `${text} For details:`, code }];
}

function introOf({ strategy, exact: { candidate } }: AgainstDocument): readonly string[] {
  const { costs, coverage, mistakes } = candidate;
  const texts: string[] = [];
  if (costs !== null && !costs.isAtRealServer) texts.push('On the simulated clock, a round trip takes 1 ms.');
  if (coverage !== null) texts.push(`${strategy}: ${coverageText(coverage, mistakes.length > 0)}.`);
  return texts;
}

export function againstPage(document: AgainstDocument): Page {
  const { exact, testedOn, isIdentical, partial } = document;
  const { coverage, isDecided } = exact.candidate;
  const report = lockReportOf(document);
  const changes = changesOf(report);
  const warnings = warningsIn(document, changes);
  const serious = graveNotes(newWarnings(document)).length;
  const existing = { label: 'existing bug', time: coverage?.time, trace: 'detail', isDetail: true } as const;
  return revisionPage(document, report, {
    hasBaseline: exact.baseline !== null,
    counts: { 'serious warning': serious, warning: warnings.length - serious },
    remarks: remarksOf(report, changes),
    hasWarning:
      unconfirmedRemarks(inconclusiveLoads(report)).length > 0 || seedsWithOverlaps(exact.candidate.costs) > 0,
    reasons: [
      partial ? 'the run was interrupted' : null,
      isDecided || isIdentical ? null : unfinishedSearchText(document),
      ...lostReasons(report),
    ],
    hints: [
      ...(isIdentical ? [withFullStop(`To test the lock itself, run: ${commandLine('simulate')}`)] : []),
      ...(whyNoReplay(document) === undefined
        ? []
        : [`Replay it in a benchmark instead: ${document.traffic?.benchmark}`]),
      ...(exact.baselineFailure?.hint ? [exact.baselineFailure.hint] : []),
    ],
    gaps: testedOn && !isIdentical ? [testedOnText(testedOn)] : [],
    intro: introOf(document),
    changes,
    diagnostics: [...bugDiagnostics(document, changes), ...regressionDiagnostics(changes), ...warnings],
    groups: againstGroups(report),
    lines: [
      ...existingLines(document),
      ...(coverage === null || isIdentical ? [] : [coverageLine(coverage)]),
      ...gapLines(report),
    ],
    details: exact.oldMistakes.map((one) => diagnosticOf(one, existing)),
    cases: againstCases(report),
    csvTable: againstCsv(report),
    points: againstPoints(document),
  });
}
