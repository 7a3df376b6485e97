/** The parts of the report of `compare --against` for an application test that programs read. Their names are fixed. */
import { exitCodes, type LockFinding } from '../../contract/index.js';
import { callCosts, type CallCosts, type CallsAgainstDocument } from '../../measure/compare/calls/document.js';
import { diagnosticOf, sourceOf } from '../shared/diagnostic.js';
import type { Page, JunitCase } from '../shared/page.js';
import { regressionText, sourceOfRegression } from './calls-changes.js';
import { thresholdCase } from './revision-words.js';

/** Returns whether only `--inconclusive fail` explains exit code 4. The document does not record that option. */
export function failsAsInconclusive({
  exitCode,
  unclearMistakes,
  regressions,
  thresholds,
}: CallsAgainstDocument): boolean {
  if (exitCode !== exitCodes.threshold || unclearMistakes.length === 0) return false;
  return regressions.every(({ excuse }) => excuse !== null) && thresholds.every(({ ok }) => ok);
}

function searchCase({ whyUndecided, isIdentical }: CallsAgainstDocument): JunitCase {
  const common = { name: 'search for mistakes', group: 'validity' };
  if (whyUndecided !== null) return { ...common, outcome: 'error', message: whyUndecided };
  return { ...common, outcome: isIdentical ? 'skipped' : 'passed', message: '' };
}

function bugCase(bug: LockFinding): JunitCase {
  const place = sourceOf(bug);
  const message = `new bug ${diagnosticOf(bug, { trace: 'none' }).name}: ${bug.text}`;
  return { name: bug.accept ?? bug.name, group: 'mistake', outcome: 'failure', message, ...(place && { place }) };
}

function costCases(
  { name, failure }: CallCosts,
  { regressions, baseline }: CallsAgainstDocument,
): readonly JunitCase[] {
  const own = regressions.filter(({ call }) => call === name);
  if (own.length === 0) {
    const isCompared = failure === null && baseline?.some((one) => one.name === name);
    return [{ name, group: 'cost', outcome: isCompared ? 'passed' : 'skipped', message: failure ?? '' }];
  }
  return own.map((one) => {
    const place = sourceOfRegression(one);
    return {
      name: `${one.cost}:${name}`,
      group: 'cost',
      outcome: one.excuse === null ? 'failure' : 'passed',
      message: regressionText(one),
      ...(place && { place }),
    };
  });
}

const unclearCase: JunitCase = {
  name: 'not known to be new',
  group: 'mistake',
  outcome: 'failure',
  message: 'a bug may be new or existing, and --inconclusive fail makes this a failure',
};

export function callsCases(document: CallsAgainstDocument): readonly JunitCase[] {
  return [
    searchCase(document),
    ...document.newMistakes.map(bugCase),
    ...(failsAsInconclusive(document) ? [unclearCase] : []),
    ...document.candidate.flatMap((call) => costCases(call, document)),
    ...document.thresholds.map(thresholdCase),
  ];
}

export function callsValues({
  strategy,
  revision,
  baseline,
  candidate,
}: CallsAgainstDocument): Pick<Page, 'csvTable' | 'points'> {
  const figures = candidate.flatMap((call) =>
    Object.entries(callCosts).map(([cost, { unit, of }]) => {
      const old = baseline?.find(({ name }) => name === call.name);
      return { call: call.name, cost, unit, before: old === undefined ? null : of(old), value: of(call) };
    }),
  );
  return {
    csvTable: {
      columns: ['strategy', 'revision', 'call', 'cost', 'unit', 'baseline', 'candidate'],
      rows: figures.map(({ call, cost, unit, before, value }) => [
        strategy,
        revision.commit,
        call,
        cost,
        unit,
        before,
        value,
      ]),
    },
    points: figures.map(({ call, cost, unit, value }) => ({
      name: `${strategy}: ${call}: ${cost}`,
      unit,
      value,
      extra: '',
      better: 'smaller',
    })),
  };
}
