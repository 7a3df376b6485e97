/** The checks of one lock against another. Bugs of the baseline are ignored, because the candidate may fix them. */
import { exitCodes } from '../../../contract/index.js';
import type { CompareDocument, OverallVerdict } from '../document.js';
import type { Metric } from '../evaluate.js';
import { looksTenfoldSlower } from '../tenfold.js';
import { bugChecks, decide, isRequiredAndOpen, newBugRule, regressionRule, sameIf, searchId } from './checks.js';
import type { BugFound, CheckOf, Comparison, Rule, State } from './checks.js';

/** `timing` stands for all metrics together. */
export type TwoLocksCheck =
  | CheckOf<'validity'>
  | CheckOf<'exclusion'>
  | CheckOf<'search'>
  | BugFound
  | CheckOf<'timing'>
  | CheckOf<'metric', { metric: Metric }>;

type Evaluated = Pick<
  CompareDocument,
  'kind' | 'verdict' | 'metrics' | 'confirmation' | 'exact' | 'bugs' | 'partial' | 'inconclusiveFails'
>;

const timingStates: Readonly<Record<OverallVerdict, State>> = {
  regression: 'worse',
  improvement: 'better',
  equivalent: 'same',
  inconclusive: 'inconclusive',
  invalid: 'unknown',
};

function metricState({ kind, verdict, confirmation }: Evaluated, { name, gated, verdict: own }: Metric): State {
  if (kind === 'calibrate' || !gated) return 'same';
  const together = confirmation?.metrics.find((one) => one.name === name)?.verdict ?? own;
  if ([verdict, own, together].every((one) => one === 'regression')) return 'worse';
  if (verdict === 'invalid') return 'inconclusive';
  return own === 'improvement' ? 'better' : sameIf(own === 'equivalent');
}

function checksOf(evaluated: Evaluated): readonly TwoLocksCheck[] {
  const { verdict, metrics, exact, bugs, partial } = evaluated;
  const { violations, checked } = exact.candidate;
  const sameUnless = (isSkipped: boolean): State => (isSkipped ? 'unknown' : 'same');
  const isTenfold = verdict === 'inconclusive' && looksTenfoldSlower(metrics);
  return [
    { kind: 'validity', id: 'validity', state: verdict === 'invalid' ? 'inconclusive' : sameUnless(partial) },
    { kind: 'exclusion', id: 'mutual exclusion', state: violations > 0 ? 'newBug' : sameUnless(checked === 0) },
    ...(bugs ? [{ kind: 'search', id: searchId, state: sameIf(bugs.whyUndecided === null) } as const] : []),
    ...bugChecks('newBug', bugs?.newMistakes),
    ...bugChecks('existing', bugs?.oldMistakes),
    { kind: 'timing', id: 'timing', state: timingStates[verdict], isRequired: isTenfold },
    ...metrics.map((metric): TwoLocksCheck => {
      const isRequired = isTenfold && metric.name === 'throughput';
      return { kind: 'metric', id: metric.name, state: metricState(evaluated, metric), isRequired, metric };
    }),
  ];
}

export function twoLocksComparison(evaluated: Evaluated): Comparison<TwoLocksCheck> {
  // A p99 is too noisy to demand an answer from it.
  const isDemanded = (check: TwoLocksCheck): boolean =>
    check.kind !== 'metric' ||
    (evaluated.verdict === 'inconclusive' && (check.metric.verdict === 'regression' || !check.id.endsWith('P99')));
  const rules: readonly Rule<TwoLocksCheck>[] = [
    newBugRule,
    [exitCodes.invalid, ({ kind, state }) => kind === 'validity' && state === 'inconclusive'],
    regressionRule,
    [
      exitCodes.threshold,
      (check) => evaluated.inconclusiveFails && check.state === 'inconclusive' && isDemanded(check),
    ],
    [exitCodes.invalid, isRequiredAndOpen],
  ];
  return decide(checksOf(evaluated), rules, [], evaluated.partial);
}
