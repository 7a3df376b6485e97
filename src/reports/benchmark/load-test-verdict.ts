/** Builds the verdict of a benchmark, a sweep or several stored runs. */
import type { Page } from '../shared/page.js';
import type { Result, ResultAssessment } from '../../contract/index.js';
import { isSafetyInconclusive } from '../../measure/metrics/assessment.js';
import { exitLineOf, troubleText } from './exit-line.js';
import { isLoadWarning } from './load-warnings.js';
import { outcomeOf, type LoadTestVerdict, type Overview } from '../shared/verdict.js';

export const mostConclusions = 3;
/** A first statement with up to this many characters follows the warning on the verdict's line. */
const longestJoined = 80;

export interface OverviewParts extends Pick<Overview, 'title' | 'caveats'> {
  /** The most important first. The first one explains the verdict. */
  readonly statements: readonly string[];
  /** True if the first statement already says what the warning is about. Default: false */
  readonly coversWarning?: boolean;
  /** The statement about what a fault did. It takes the place of a warning about the load in the verdict's line. */
  readonly faultResult?: string | undefined;
}

export interface VerdictParts extends Pick<Result, 'exitCode' | 'runs'>, Pick<Page, 'blocks'> {
  readonly assessment: ResultAssessment;
  /** The sentences before the last line of a terminal. Null for a report without that line. */
  readonly conclusions: readonly string[] | null;
}

/** Names the first warning among the blocks, and counts the others. */
function warningTexts(blocks: Page['blocks'], verdict: string): readonly string[] {
  const [first, ...others] = blocks.flatMap((block) => {
    if (block.kind === 'diagnostic') return block.level === 'warning' ? [block.summary] : [];
    if (block.kind !== 'findings' || block.isDetail === true) return [];
    return block.findings.filter(({ level }) => level === 'warning').map(({ text }) => text);
  });
  if (first === undefined || (others.length === 0 && verdict.includes(first))) return [];
  const [summary] = first.split(/\.$|\. (?=[A-Z])/);
  return [
    others.length === 0
      ? `Warning, see below: ${summary}.`
      : `${others.length + 1} warnings below, such as: ${summary}.`,
  ];
}

export function loadTestVerdict(
  { title, caveats, statements, coversWarning = false, faultResult }: OverviewParts,
  { assessment, exitCode, runs, conclusions, blocks }: VerdictParts,
): LoadTestVerdict {
  const warning = assessment.status === 'WARN' ? troubleText(assessment, runs) : null;
  const isDecided = assessment.status !== 'INCONCLUSIVE' && !runs.some(isSafetyInconclusive);
  const ending = conclusions && { conclusions, exitLine: exitLineOf(assessment, exitCode, runs) };
  const warningText = (isAboutLoad: boolean): string | null => {
    const warnings = assessment.warnings.filter((one) => isLoadWarning(one, runs) === isAboutLoad);
    return warning === null ? null : troubleText({ warnings }, runs);
  };
  const [ownWarning, loadWarning] = [warningText(false), warningText(true)];
  let opening = loadWarning === null ? undefined : faultResult;
  if (ownWarning !== null && !coversWarning) opening = `${ownWarning}.`;
  const [first = '', ...rest] = new Set(statements.filter((statement) => statement !== opening));
  const isJoined = opening === undefined || first.length <= longestJoined;
  const text = [opening, isJoined && first].filter(Boolean).join(' ');
  const others = isJoined ? rest : [first, ...rest];
  // The warning explains the status, so it must be among the conclusions of the first screen.
  if (loadWarning !== null) others.splice(mostConclusions - 1, 0, `Warning about the load: ${loadWarning}.`);
  const overview = {
    title,
    status: { verdict: assessment.status, exitCode, text },
    conclusions: others.slice(0, mostConclusions),
    caveats: [...caveats, ...warningTexts(blocks, text)],
    more: others.slice(mostConclusions),
  };
  return { kind: 'load-test', outcome: outcomeOf(exitCode, isDecided), warning, overview, ending };
}
