/** Builds the report of `lockbench compare --against` for an application test. */
import { formatCount } from '../../../base/units.js';
import { countOf, inWords } from '../../../base/words.js';
import type { LockFinding } from '../../../contract/index.js';
import type { CallCosts, CallsAgainstDocument } from '../../compare/document.js';
import { asStored, ofKind } from '../../../measure/compare/checks/checks.js';
import { callsComparison, holdsOfNewCall } from '../../compare/checks.js';
import type { Diagnostic, LabelledLine } from '../../../reports/shared/diagnostic-blocks.js';
import { diagnosticOf } from '../../../reports/shared/diagnostic.js';
import type { Page } from '../../../reports/shared/page.js';
import { bugGroup, failingBugNoun } from '../../../reports/comparison/bug-group.js';
import { callGroups, regressionChange } from './calls-changes.js';
import { callsCases, callsValues } from './calls-exports.js';
import { explained, regressionDiagnostics, type MetricChange } from '../../../reports/comparison/metric-change.js';
import { revisionPage } from '../../../reports/comparison/revision-page.js';
import { thresholdGroup } from '../../../reports/comparison/revision-words.js';

const bugLabel = ({ name, calls = [], job }: LockFinding): string =>
  `${name} in ${calls.length === 0 ? job : inWords(calls)}`;

const skippedOrders = ([run, all]: CallsAgainstDocument['orders']): string =>
  `${formatCount(all - run)} of ${countOf(all, 'interleaving')}`;

/** Selects the fault of a new bug for its replay, because `simulate` would otherwise only warn. */
function faultOption({ story }: LockFinding): string {
  if (story?.trouble === 'dead-process') return ' --fault crash-holder';
  return story?.trouble === 'server-errors' ? ' --fault error' : '';
}

function namesOnlyIn(calls: readonly CallCosts[], others: readonly CallCosts[]): readonly string[] {
  const names = calls.flatMap(({ name }) => (others.some((one) => one.name === name) ? [] : name));
  return names.length === 0 ? [] : [inWords(names)];
}

function closingLines(document: CallsAgainstDocument, changes: readonly MetricChange[]): readonly LabelledLine[] {
  const { baseline, candidate, revision, oldMistakes, orders, replay: code } = document;
  const lines: LabelledLine[] = [];
  if (oldMistakes.length > 0) {
    const text = `Bugs that ${revision.name} also has do not fail this check. For details:`;
    lines.push({ label: 'Existing', text, code });
  }
  const textsMarked = (wanted: MetricChange['mark']): string[] =>
    changes.filter(({ mark }) => mark === wanted).map(explained);
  const texts = {
    Accepted: textsMarked('accepted'),
    Allowed: textsMarked('repair').map((text) => `${text}. This passes, because it fixes a bug of ${revision.name}`),
    'New calls': baseline === null ? [] : namesOnlyIn(candidate, baseline),
    'Removed calls': baseline === null ? [] : namesOnlyIn(baseline, candidate),
    Skipped: orders[0] < orders[1] ? [`${skippedOrders(orders)}. To run more, use a larger --budget`] : [],
  };
  for (const [label, all] of Object.entries(texts)) lines.push(...all.map((text) => ({ label, text })));
  return lines;
}

export function callsAgainstPage(document: CallsAgainstDocument): Page {
  const { newMistakes, unclearMistakes, oldMistakes, notes, orders, whyUndecided, partial, replay: command } = document;
  const comparison = asStored(document.exitCode, (inconclusiveFails) => callsComparison(document, inconclusiveFails));
  const { checks } = comparison;
  const changes = ofKind(checks, 'regression').map(({ regression }) => regressionChange(regression, document));
  const hasBaseline = document.baseline !== null;
  const bugs = { checks: ofKind(checks, 'bug'), hasBaseline, isConclusive: whyUndecided === null && !partial };
  const accepted = notes.filter(({ isAccepted }) => isAccepted).length;
  const questions = notes.filter(({ isQuestion, isAccepted }) => isQuestion && !isAccepted).length;
  const folded = (finding: LockFinding, label?: string): Diagnostic =>
    diagnosticOf(finding, { command, label, trace: 'detail', isDetail: true });
  return revisionPage(document, comparison, {
    hasBaseline,
    counts: { 'accepted finding': accepted, 'open question': questions, warning: notes.length - accepted - questions },
    labels: new Map([
      ['some orders', skippedOrders(orders)],
      ...document.candidate.map(({ name }) => [holdsOfNewCall(name), `hold times of the new call ${name}`] as const),
    ]),
    reasons: [whyUndecided ?? (partial ? 'the run was interrupted' : null)],
    intro: [
      `Each call was measured once on a simulated clock, starting from the state after setup. The bug check ran ${countOf(orders[0], 'interleaving')}.`,
    ],
    changes,
    diagnostics: [
      ...newMistakes.map((one) =>
        diagnosticOf(one, { command: command + faultOption(one), label: failingBugNoun(hasBaseline) }),
      ),
      ...regressionDiagnostics(changes),
      ...unclearMistakes.map((one) => diagnosticOf(one, { command, label: 'possibly new bug', trace: 'detail' })),
    ],
    groups: [
      ...(document.isIdentical ? [] : [bugGroup(bugs, bugLabel)]),
      ...callGroups(document),
      thresholdGroup(ofKind(checks, 'threshold')),
    ],
    lines: closingLines(document, changes),
    details: [...oldMistakes.map((one) => folded(one, 'existing bug')), ...notes.map((one) => folded(one))],
    cases: checks.flatMap((check) => callsCases(check, document)),
    ...callsValues(document),
  });
}
