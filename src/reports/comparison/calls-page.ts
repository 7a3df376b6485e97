/** Builds the report of `lockbench compare --against` for an application test. */
import { withFullStop } from '../../base/command-line.js';
import { formatCount } from '../../base/units.js';
import { countOf, inWords } from '../../base/words.js';
import type { LockFinding } from '../../contract/index.js';
import type { CallCosts, CallsAgainstDocument } from '../../measure/compare/calls/document.js';
import { callsAnswer, holdsOfNewCall } from '../../measure/compare/gate-answer.js';
import { countMarked } from '../shared/changes.js';
import type { Diagnostic, LabelledLine } from '../shared/diagnostic-blocks.js';
import { diagnosticOf } from '../shared/diagnostic.js';
import { gateStatus, summaryText, withGateAnswer, type GatePage } from '../shared/gate-words.js';
import { type Block, type Page } from '../shared/page.js';
import type { Status } from '../shared/status.js';
import { bugGroup, failingBugNoun } from './bug-group.js';
import { callGroups, regressionChange } from './calls-changes.js';
import { callsCases, callsValues, failsAsInconclusive } from './calls-exports.js';
import { acceptLines, explained, regressionDiagnostics, type MetricChange } from './metric-change.js';
import {
  failedThresholds,
  identicalResult,
  labelsWithoutBaseline,
  revisionLines,
  revisionTables,
  thresholdGroup,
  thresholdText,
} from './revision-words.js';
import { statusVerdict } from '../shared/verdict.js';

const bugLabel = ({ name, calls = [], job }: LockFinding): string =>
  `${name} in ${calls.length === 0 ? job : inWords(calls)}`;

function statusFor(document: CallsAgainstDocument, changes: readonly MetricChange[]): Status {
  const { strategy, revision, exitCode, notes, candidate, orders } = document;
  const [run, all] = orders;
  const accepted = notes.filter(({ isAccepted }) => isAccepted).length;
  const questions = notes.filter(({ isQuestion, isAccepted }) => isQuestion && !isAccepted).length;
  return gateStatus(callsAnswer(document), {
    exitCode,
    subject: `${strategy} against ${revision.name}`,
    result: document.isIdentical && document.whyUndecided === null ? identicalResult : undefined,
    counts: {
      [failingBugNoun(document.baseline !== null)]: document.newMistakes.length,
      regression: countMarked(changes, 'worse'),
      'failed threshold': failedThresholds(document.thresholds).length,
      'accepted regression': countMarked(changes, 'accepted'),
      'allowed regression': countMarked(changes, 'repair'),
      'possibly new bug': document.unclearMistakes.length,
      'existing bug': document.oldMistakes.length,
      'accepted finding': accepted,
      'open question': questions,
      warning: notes.length - accepted - questions,
    },
    remarks: failsAsInconclusive(document) ? ['--inconclusive fail makes this a failure'] : [],
    labels: new Map([
      ...(document.baseline === null ? labelsWithoutBaseline : []),
      ['some orders', `${formatCount(all - run)} of ${countOf(all, 'interleaving')}`],
      ...candidate.map(({ name }) => [holdsOfNewCall(name), `hold times of the new call ${name}`] as const),
    ]),
  });
}

function answerOf({ whyNoBaseline, whyUndecided, partial, thresholds }: CallsAgainstDocument): readonly string[] {
  const reasons = [whyNoBaseline, whyUndecided ?? (partial ? 'the run was interrupted' : null)];
  return [
    ...reasons.flatMap((reason) => (reason === null ? [] : `Reason: ${reason}`)),
    ...failedThresholds(thresholds).map(thresholdText),
  ].map(withFullStop);
}

function tablesOf(document: CallsAgainstDocument): readonly Block[] {
  const { baseline, whyUndecided, partial } = document;
  const bugs = bugGroup({
    added: document.newMistakes.map(bugLabel),
    existing: document.oldMistakes.map(bugLabel),
    unclear: document.unclearMistakes.map(bugLabel),
    gone: [],
    // The old version is tested only for the bugs of the new one.
    baselineCell: '-',
    hasBaseline: baseline !== null,
    isConclusive: whyUndecided === null && !partial,
  });
  const groups = [
    ...(document.isIdentical ? [] : [bugs]),
    ...callGroups(document),
    thresholdGroup(document.thresholds),
  ];
  return revisionTables(document, baseline !== null, groups);
}

function namesOnlyIn(calls: readonly CallCosts[], others: readonly CallCosts[]): readonly string[] {
  const names = calls.flatMap(({ name }) => (others.some((one) => one.name === name) ? [] : name));
  return names.length === 0 ? [] : [inWords(names)];
}

function closingLines(document: CallsAgainstDocument, changes: readonly MetricChange[]): readonly LabelledLine[] {
  const { baseline, candidate, revision, oldMistakes, orders, replay: code } = document;
  const lines = [...acceptLines(changes)];
  if (oldMistakes.length > 0) {
    const text = `Bugs that ${revision.name} also has do not fail this check. For details:`;
    lines.push({ label: 'Existing', text, code });
  }
  const textsMarked = (wanted: MetricChange['mark']): string[] =>
    changes.filter(({ mark }) => mark === wanted).map(explained);
  const skipped = `${formatCount(orders[1] - orders[0])} of ${countOf(orders[1], 'interleaving')}`;
  const texts = {
    Accepted: textsMarked('accepted'),
    Allowed: textsMarked('repair').map((text) => `${text}. This passes, because it fixes a bug of ${revision.name}`),
    'New calls': baseline === null ? [] : namesOnlyIn(candidate, baseline),
    'Removed calls': baseline === null ? [] : namesOnlyIn(baseline, candidate),
    Skipped: orders[0] < orders[1] ? [`${skipped}. To run more, use a larger --budget`] : [],
  };
  for (const [label, all] of Object.entries(texts)) lines.push(...all.map((text) => ({ label, text })));
  return [...lines, ...revisionLines(document)];
}

function blocksOf(document: CallsAgainstDocument, changes: readonly MetricChange[]): readonly Block[] {
  const { newMistakes, unclearMistakes, oldMistakes, notes, replay: command } = document;
  const folded = (finding: LockFinding, label?: string): Diagnostic =>
    diagnosticOf(finding, { command, label, trace: 'detail', isDetail: true });
  return [
    ...newMistakes.map((one) => diagnosticOf(one, { command, label: failingBugNoun(document.baseline !== null) })),
    ...regressionDiagnostics(changes),
    ...unclearMistakes.map((one) => diagnosticOf(one, { command, label: 'possibly new bug', trace: 'detail' })),
    ...tablesOf(document),
    { kind: 'lines', lines: closingLines(document, changes) },
    ...oldMistakes.map((one) => folded(one, 'existing bug')),
    ...notes.map((one) => folded(one)),
  ];
}

export function callsAgainstPage(document: CallsAgainstDocument): Page {
  const { strategy, revision, exitCode, folder, startedAt, regressions, orders } = document;
  const changes = regressions.map((one) => regressionChange(one, document));
  const status = statusFor(document, changes);
  const answer = answerOf(document);
  const blocks = blocksOf(document, changes);
  const page: GatePage = {
    title: 'Comparison',
    verdict: statusVerdict(status, exitCode, true),
    answer,
    isForReview: true,
    intro: [
      `Each call was measured once on a simulated clock, starting from the state after setup. The bug check ran ${countOf(orders[0], 'interleaving')}.`,
    ],
    blocks,
    repeat: null,
    environment: '',
    startedAt,
    partial: document.partial ? 'the comparison was interrupted' : null,
    folder,
    document,
    suites: [
      {
        name: `${strategy} against ${revision.name}`,
        summary: summaryText(status, answer, blocks),
        durationMs: 0,
        properties: { revision: revision.name, commit: revision.commit, exitCode },
        cases: callsCases(document),
      },
    ],
    ...callsValues(document),
  };
  return withGateAnswer(page, callsAnswer(document));
}
