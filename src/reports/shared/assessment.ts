/** The status and the warnings of a report, which every format prints in the same way. */
import { exitCodes, type RunStatus } from '../../contract/index.js';
import type { Page, PageWarning } from './page.js';
import type { Status } from './status.js';

export interface PageAssessment {
  /** Null for a report that passes no verdict, such as the scorecard of the built-in locks. */
  readonly status: RunStatus | null;
  readonly warnings: readonly PageWarning[];
}

/** Returns the status line of a report. Null if it has none. */
export function statusIn({ verdict }: Pick<Page, 'verdict'>): Status | null {
  if (verdict.kind === 'plain') return null;
  return verdict.kind === 'status' ? verdict.status : verdict.overview.status;
}

function diagnosticWarnings({ blocks }: Page): readonly PageWarning[] {
  return blocks.flatMap((block) => {
    if (block.kind !== 'diagnostic') return [];
    const { warningCodes = [], summary: message, place } = block;
    const values = place === undefined ? {} : { place };
    return warningCodes.map((code) => ({ code, lock: null, values, affectsStatus: false, message }));
  });
}

export function assessmentOf(page: Page): PageAssessment {
  return { status: statusIn(page)?.verdict ?? null, warnings: page.warnings ?? diagnosticWarnings(page) };
}

export const codesOf = (warnings: readonly PageWarning[]): string[] => [...new Set(warnings.map(({ code }) => code))];

/** Returns the line that names the warnings of a benchmark. A diagnostic shows its own code. */
export function warningCodeLines({ warnings = [] }: Page): readonly string[] {
  return warnings.length === 0 ? [] : [`Warning codes: ${codesOf(warnings).join(', ')}`];
}

/** Returns the report of a command that would have exited with 0, but could not write one of its files. */
export function withUnwrittenReport(page: Page): Page {
  const { verdict, document } = page;
  const [exitCode, why] = [exitCodes.environment, 'A report could not be written.'];
  const changed = (one: Status): Status => ({ ...one, verdict: 'INCONCLUSIVE', exitCode, text: `${why} ${one.text}` });
  const outcome = 'not valid';
  const hasExitCode = typeof document === 'object' && document !== null && 'exitCode' in document;
  const failed = { ...page, document: hasExitCode ? { ...document, exitCode } : document };
  if (verdict.kind === 'plain') return { ...failed, verdict: { ...verdict, outcome } };
  if (verdict.kind === 'status')
    return { ...failed, verdict: { ...verdict, outcome, status: changed(verdict.status) } };
  const overview = { ...verdict.overview, status: changed(verdict.overview.status) };
  const ending = verdict.ending && { ...verdict.ending, exitLine: `INCONCLUSIVE (exit ${exitCode}). ${why}` };
  return { ...failed, verdict: { ...verdict, outcome, overview, ending, warning: null } };
}
