/** The closing lines of `lockbench ci`: one verdict for all steps, and one for each. */
import { printable } from '../base/terminal-text.js';
import { countOf } from '../base/words.js';
import { exitCodes, mostSeriousExitCode } from '../contract/index.js';
import type { Page } from '../reports/shared/page.js';
import { statusLine, statusOf, type Status } from '../reports/shared/status.js';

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
  readonly verdict: Status['verdict'] | 'SKIPPED';
  /** The text after the title. Empty for a plain pass. */
  readonly detail: string;
  /** True if the step passed, although a part of it was inconclusive. */
  readonly isPartial: boolean;
}

function stepOf(title: string, result: StepResult | undefined): Step {
  if (result === undefined) return { title, verdict: 'SKIPPED', detail: '', isPartial: false };
  const { exitCode, report } = result;
  const reported = report?.verdict;
  const status = reported?.kind === 'status' ? reported.status : undefined;
  const isUndecided = reported?.outcome === 'undecided';
  if (reported?.kind === 'load-test' && reported.warning !== null)
    return { title, verdict: 'WARN (exit 0)', detail: `: ${reported.warning}`, isPartial: isUndecided };
  // A benchmark that met its thresholds has passed, as its own last line says, even if its clients never competed.
  if (reported?.kind === 'load-test' && isUndecided && reported.overview.status.verdict === 'PASS')
    return { title, verdict: 'PASS', detail: ': mutual exclusion is inconclusive', isPartial: true };
  const isConclusive = status === undefined ? !isUndecided : status.verdict !== 'INCONCLUSIVE (exit 0)';
  const hasWarning = status?.verdict === 'WARN (exit 0)';
  const { verdict } = statusOf({ exitCode, isConclusive, hasWarning, subject: title });
  const exit = exitCode === exitCodes.ok ? '' : ` (exit ${exitCode}: ${exitReasons[exitCode]})`;
  const detail = status === undefined ? exit : `${exit}: ${status.text}`;
  return { title, verdict, detail, isPartial: verdict === 'PASS' && isUndecided };
}

/** @param results The results of the steps that have run. */
export function concludeSteps(
  titled: readonly { readonly title: string }[],
  results: readonly StepResult[],
): { text: string; exitCode: number } {
  const steps = titled.map(({ title }, at) => stepOf(title, results.at(at)));
  const titlesWith = (...verdicts: Step['verdict'][]): string[] =>
    steps.filter(({ verdict }) => verdicts.includes(verdict)).map(({ title }) => title);
  const exitCode = mostSeriousExitCode(results.map((one) => one.exitCode));
  const warned = titlesWith('WARN (exit 0)');
  const [passed, failed] = [titlesWith('PASS').length + warned.length, titlesWith('FAIL').length];
  const status = statusOf({
    exitCode,
    isConclusive: passed > 0,
    hasWarning: warned.length > 0,
    subject: 'lockbench ci',
    result: `${passed} of ${countOf(steps.length, 'step')} passed${failed > 0 ? `, ${failed} failed` : ''}`,
    skipped: titlesWith('SKIPPED'),
    inconclusive: [
      ...titlesWith('INCONCLUSIVE', 'INCONCLUSIVE (exit 0)'),
      ...steps.filter(({ isPartial }) => isPartial).map(({ title }) => `parts of ${title}`),
    ],
    remarks: warned.length === 0 ? [] : [`Warnings: ${warned.join(', ')}`],
  });
  const width = Math.max(...steps.map(({ verdict }) => verdict.length));
  const lines = steps.map(({ verdict, title, detail }) => `  ${verdict.padEnd(width)}  ${title}${detail}`);
  return { text: `\n${[statusLine(status), ...lines].map(printable).join('\n')}\n`, exitCode };
}
