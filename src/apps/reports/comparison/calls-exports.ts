/** The parts of the report of `compare --against` for an application test that programs read. Their names are fixed. */
import { exitCodes } from '../../../contract/index.js';
import { callCosts, type CallsAgainstDocument } from '../../compare/document.js';
import type { Decided } from '../../../measure/compare/checks/checks.js';
import type { CallsCheck } from '../../compare/checks.js';
import { diagnosticOf, sourceOf } from '../../../reports/shared/diagnostic.js';
import { caseOf } from '../../../reports/shared/gate-words.js';
import type { Page, JunitCase } from '../../../reports/shared/page.js';
import { regressionText, sourceOfRegression } from './calls-changes.js';
import { thresholdCase } from '../../../reports/comparison/revision-words.js';

const unclearText = 'a bug may be new or existing, and --inconclusive fail makes this a failure';

/** A bug has a case only if it fails the comparison. */
export function callsCases(check: Decided<CallsCheck>, document: CallsAgainstDocument): readonly JunitCase[] {
  if (check.kind === 'search') return [caseOf(check, 'validity', document.whyUndecided ?? '')];
  if (check.kind === 'threshold') return [thresholdCase(check)];
  if (check.kind === 'unchanged call') return [caseOf(check, 'cost', check.call.failure ?? '')];
  if (check.kind === 'regression')
    return [caseOf(check, 'cost', regressionText(check.regression), sourceOfRegression(check.regression))];
  const { finding, state, exitCode } = check;
  if (exitCode === exitCodes.ok) return [];
  if (state !== 'newBug') return [caseOf({ ...check, id: 'not known to be new' }, 'mistake', unclearText)];
  const message = `new bug ${diagnosticOf(finding, { trace: 'none' }).name}: ${finding.text}`;
  return [caseOf({ ...check, id: finding.accept ?? finding.name }, 'mistake', message, sourceOf(finding))];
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
    points: figures.flatMap(({ call, cost, unit, value }) =>
      value === null ? [] : { name: `${strategy}: ${call}: ${cost}`, unit, value, extra: '', better: 'smaller' },
    ),
  };
}
