/** Builds the report of `lockbench compare --against` for a lock: the verdict, diagnostics, and both versions. */
import { commandLine, withFullStop } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import { inWords } from '../../base/words.js';
import type { LockFinding } from '../../contract/index.js';
import {
  hasNewViolation,
  isSearchUndecided,
  tenfoldInRealTime,
  undecidedInRealTime,
  type AgainstDocument,
} from '../../measure/compare/against-document.js';
import { lockAnswer } from '../../measure/compare/gate-answer.js';
import { countMarked } from '../shared/changes.js';
import { coverageLine, coverageText } from '../shared/coverage.js';
import type { Diagnostic, LabelledLine } from '../shared/diagnostic-blocks.js';
import { diagnosticOf } from '../shared/diagnostic.js';
import { gateStatus, summaryText, withGateAnswer, type GatePage } from '../shared/gate-words.js';
import { graveNotes, warningsOf } from '../shared/lock-findings.js';
import { type Block, type Page } from '../shared/page.js';
import type { Status } from '../shared/status.js';
import { testedOnText } from '../shared/tested-on.js';
import { againstCases, againstCsv, againstPoints, unfinishedSearchText } from './against-exports.js';
import { againstTables } from './against-table.js';
import { failingBugNoun } from './bug-group.js';
import { costRows } from './cost-words.js';
import { gapLines, lostReasons } from './gap-words.js';
import { growthRows } from './growth-words.js';
import {
  acceptLines,
  plainWarning,
  regressionDiagnostics,
  warningDiagnostics,
  worseRemarks,
  type MetricChange,
} from './metric-change.js';
import { cpuRows, probeRows } from './probe-words.js';
import {
  failedThresholds,
  identicalResult,
  labelsWithoutBaseline,
  revisionLines,
  thresholdText,
} from './revision-words.js';
import { timedRows, twoHoldersText, unconfirmedRemarks } from './timed-words.js';
import { statusVerdict } from '../shared/verdict.js';

const usualTtlMs = 1000;
/** These regressions are explained first, because they usually cause the others. */
const rootCosts: readonly string[] = ['cost.leaks', 'cost.connections'];

/** Returns all compared metrics, in the order in which their regressions are explained. */
function changesOf(document: AgainstDocument): readonly MetricChange[] {
  const costs = costRows(document);
  const roots = rootCosts.flatMap((root) => costs.filter(({ name }) => name === root));
  const others = costs.filter((one) => !roots.includes(one));
  return [
    ...roots,
    ...growthRows(document),
    ...others.filter(({ cause }) => cause !== undefined),
    ...others.filter(({ cause }) => cause === undefined),
    ...probeRows(document),
    ...cpuRows(document),
    ...timedRows(document),
  ];
}

function bugDiagnostics(document: AgainstDocument): readonly Diagnostic[] {
  const { baseline, candidate, newMistakes } = document.exact;
  const label = failingBugNoun(baseline !== null);
  const found = newMistakes.map((one, at) =>
    diagnosticOf(one, { label, time: candidate.coverage?.time, trace: at === 0 ? 'shown' : 'detail' }),
  );
  if (!hasNewViolation(document)) return found;
  return [...found, { ...plainWarning('two holders', twoHoldersText), level: 'violation', label }];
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

const failsAsInconclusive = (document: AgainstDocument): boolean =>
  document.inconclusiveFails && undecidedInRealTime(document).length > 0;

function statusFor(document: AgainstDocument, changes: readonly MetricChange[]): Status {
  const { strategy, revision, exact, exitCode } = document;
  const serious = graveNotes(newWarnings(document)).length;
  const unfinished = failedProbes(document).map(({ name }) => name);
  const remarks = [
    ...worseRemarks(changes),
    ...(tenfoldInRealTime(document).length > 0
      ? ['This change looked at least 10 times slower, which is too much to pass']
      : []),
    ...unconfirmedRemarks(document),
  ];
  if (unfinished.length > 0) remarks.push(`Only the new version could not finish ${inWords(unfinished)}`);
  if (failsAsInconclusive(document)) remarks.push('--inconclusive fail makes this a failure');
  return gateStatus(lockAnswer(document), {
    exitCode,
    hasWarning: unconfirmedRemarks(document).length > 0,
    subject: `${strategy} against ${revision.name}`,
    result: document.isIdentical ? identicalResult : undefined,
    counts: {
      [failingBugNoun(exact.baseline !== null)]: bugDiagnostics(document).length,
      regression: countMarked(changes, 'worse'),
      'failed threshold': failedThresholds(exact.thresholds).length,
      'accepted regression': countMarked(changes, 'accepted'),
      'existing bug': exact.oldMistakes.length,
      'serious warning': serious,
      warning: warningsIn(document, changes).length - serious,
    },
    remarks,
    ...(exact.baseline === null && { labels: labelsWithoutBaseline }),
  });
}

/** Returns the sentences below the first line, for a result that no row or diagnostic explains. */
function answerOf(document: AgainstDocument): readonly string[] {
  const { exact, whyNoBaseline, partial } = document;
  const reasons = [
    ...(partial ? ['the run was interrupted'] : []),
    ...(whyNoBaseline === null ? [] : [whyNoBaseline]),
    ...(isSearchUndecided(document) ? [unfinishedSearchText] : []),
    ...lostReasons(document),
  ];
  const texts = [...reasons.map((text) => `Reason: ${text}`), ...failedThresholds(exact.thresholds).map(thresholdText)];
  const hint = exact.baselineFailure?.hint;
  if (document.isIdentical) texts.push(`To test the lock itself, run: ${commandLine('simulate')}`);
  return [...texts.map(withFullStop), ...(hint ? [hint] : [])];
}

function existingLines({ exact: { oldMistakes }, revision }: AgainstDocument): readonly LabelledLine[] {
  if (oldMistakes.length === 0) return [];
  const text = `Bugs that ${revision.name} also has do not fail this check.`;
  const words = oldMistakes.find(({ lockWords }) => lockWords !== undefined)?.lockWords;
  if (words === undefined) return [{ label: 'Existing', text }];
  const code = commandLine(`simulate ${words.map(shellQuoted).join(' ')}`);
  return [{ label: 'Existing', text: `${text} For details:`, code }];
}

function blocksOf(document: AgainstDocument, changes: readonly MetricChange[]): readonly Block[] {
  const { oldMistakes, candidate } = document.exact;
  const tested = candidate.coverage === null || document.isIdentical ? [] : [coverageLine(candidate.coverage)];
  const existing = { label: 'existing bug', time: candidate.coverage?.time, trace: 'detail', isDetail: true } as const;
  return [
    ...bugDiagnostics(document),
    ...regressionDiagnostics(changes),
    ...warningsIn(document, changes),
    ...againstTables(document),
    {
      kind: 'lines',
      lines: [
        ...acceptLines(changes),
        ...existingLines(document),
        ...tested,
        ...gapLines(document),
        ...revisionLines(document),
      ],
    },
    ...oldMistakes.map((one) => diagnosticOf(one, existing)),
  ];
}

function introOf({ strategy, exact: { candidate } }: AgainstDocument): readonly string[] {
  const { costs, coverage, mistakes } = candidate;
  const texts: string[] = [];
  if (costs !== null && !costs.isAtRealServer) texts.push('On the simulated clock, a round trip takes 1 ms.');
  if (coverage !== null) texts.push(`${strategy}: ${coverageText(coverage, mistakes.length > 0)}.`);
  return texts;
}

export function againstPage(document: AgainstDocument): Page {
  const { strategy, revision, exitCode, folder, testedOn } = document;
  const changes = changesOf(document);
  const status = statusFor(document, changes);
  const answer = answerOf(document);
  const gaps = testedOn && !document.isIdentical ? [testedOnText(testedOn)] : [];
  const blocks = blocksOf(document, changes);
  const page: GatePage = {
    title: 'Comparison',
    verdict: statusVerdict(status, exitCode, true),
    answer,
    gaps,
    isForReview: true,
    intro: introOf(document),
    blocks,
    repeat: null,
    environment: '',
    startedAt: document.startedAt,
    partial: document.partial ? 'the comparison was interrupted' : null,
    folder,
    document,
    suites: [
      {
        name: `${strategy} against ${revision.name}`,
        summary: summaryText(status, [...answer, ...gaps], blocks),
        durationMs: 0,
        properties: { revision: revision.name, commit: revision.commit, exitCode },
        cases: againstCases(document),
      },
    ],
    csvTable: againstCsv(document),
    points: againstPoints(document),
  };
  return withGateAnswer(page, lockAnswer(document));
}
