/** The closing lines of `lockbench ci`: one verdict for all steps, and one for each. */
import { printable } from '../base/terminal-text.js';
import { countOf } from '../base/words.js';
import { exitCodes, mostSeriousExitCode } from '../contract/index.js';
import type { Page } from '../reports/shared/page.js';
import { skippedLines, statusLines, statusOf, verdictText, type Status } from '../reports/shared/status.js';

export interface StepResult {
  readonly exitCode: number;
  /** Missing if the step ended without a report, or if its exit code says everything. */
  readonly report?: Pick<Page, 'verdict'> | undefined;
}

const exitReasons: Readonly<Record<number, string>> = {
  [exitCodes.harness]: 'internal error',
  [exitCodes.usage]: 'usage error',
  [exitCodes.environment]: 'could not run',
  [exitCodes.threshold]: 'a check or threshold failed',
  [exitCodes.violation]: 'safety violation or bug',
  [exitCodes.invalid]: 'no valid result',
  [exitCodes.interrupted]: 'interrupted',
  [exitCodes.terminated]: 'interrupted',
};

interface Step {
  readonly title: string;
  /** Its text follows the title, and is empty for a plain pass. Null if the step did not run. */
  readonly status: Status | null;
  /** True if the step passed, although a part of it was inconclusive. */
  readonly isPartial: boolean;
}

function stepOf(title: string, result: StepResult | undefined): Step {
  if (result === undefined) return { title, status: null, isPartial: false };
  const { exitCode, report } = result;
  const reported = report?.verdict;
  const own = reported?.kind === 'status' ? reported.status : undefined;
  const isUndecided = reported?.outcome === 'undecided';
  if (reported?.kind === 'load-test' && reported.warning !== null)
    return { title, status: { verdict: 'WARN', exitCode, text: `: ${reported.warning}` }, isPartial: isUndecided };
  // A benchmark that met its thresholds has passed, as its own last line says, even if its clients never competed.
  if (reported?.kind === 'load-test' && isUndecided && reported.overview.status.verdict === 'PASS')
    return {
      title,
      status: { verdict: 'PASS', exitCode, text: ': mutual exclusion is inconclusive' },
      isPartial: true,
    };
  const isConclusive = own === undefined ? !isUndecided : own.verdict !== 'INCONCLUSIVE';
  const { verdict } = statusOf({ exitCode, isConclusive, hasWarning: own?.verdict === 'WARN', subject: title });
  const exit = exitCode === exitCodes.ok ? '' : ` (exit ${exitCode}: ${exitReasons[exitCode]})`;
  const text = own === undefined ? exit : `${exit}: ${own.text}`;
  return { title, status: { ...own, verdict, exitCode, text }, isPartial: verdict === 'PASS' && isUndecided };
}

const labelOf = ({ status }: Step): string => (status === null ? 'SKIPPED' : verdictText(status));

/** @param results The results of the steps that have run. */
export function concludeSteps(
  titled: readonly { readonly title: string }[],
  results: readonly StepResult[],
): { text: string; exitCode: number } {
  const steps = titled.map(({ title }, at) => stepOf(title, results.at(at)));
  const titlesWith = (verdict: Status['verdict'] | undefined): string[] =>
    steps.filter(({ status }) => status?.verdict === verdict).map(({ title }) => title);
  const exitCode = mostSeriousExitCode(results.map((one) => one.exitCode));
  const warned = titlesWith('WARN');
  const [passed, failed] = [titlesWith('PASS').length + warned.length, titlesWith('FAIL').length];
  const status = statusOf({
    exitCode,
    isConclusive: passed > 0,
    hasWarning: warned.length > 0,
    subject: 'lockbench ci',
    result: `${passed} of ${countOf(steps.length, 'step')} passed${failed > 0 ? `, ${failed} failed` : ''}`,
    skipped: titlesWith(undefined),
    inconclusive: [
      ...titlesWith('INCONCLUSIVE'),
      ...steps.filter(({ isPartial }) => isPartial).map(({ title }) => `parts of ${title}`),
    ],
    remarks: warned.length === 0 ? [] : [`Warnings: ${warned.join(', ')}`],
  });
  const width = Math.max(...steps.map((step) => labelOf(step).length));
  const lines = steps.flatMap((step) => [
    `  ${labelOf(step).padEnd(width)}  ${step.title}${step.status?.text ?? ''}`,
    ...(step.status === null ? [] : skippedLines(step.status)).map((line) => `  ${' '.repeat(width)}  ${line}`),
  ]);
  return { text: `\n${[...statusLines(status), ...lines].map(printable).join('\n')}\n`, exitCode };
}
