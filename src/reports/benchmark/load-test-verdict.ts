/** Builds the verdict of a benchmark, a sweep or several stored runs. */
import { withFullStop } from '../../base/command-line.js';
import { countOf, firstFew, inWords } from '../../base/words.js';
import { causesWarn } from '../../measure/metrics/status.js';
import { codesOf } from '../shared/assessment.js';
import type { Finding, Page } from '../shared/page.js';
import type { Result, ResultAssessment } from '../../contract/index.js';
import { isSafetyInconclusive } from '../../measure/metrics/assessment.js';
import { exitLineOf, troubleText } from './exit-line.js';
import { isLoadWarning } from './load-warnings.js';
import { outcomeOf, type LoadTestVerdict, type Overview } from '../shared/verdict.js';

export const mostConclusions = 3;
/** A first statement with up to this many characters follows the warning on the verdict's line. */
const longestJoined = 80;

export interface OverviewParts extends Pick<Overview, 'title' | 'caveats'>, Partial<Pick<Overview, 'risks' | 'load'>> {
  /** The most important first. The first one explains the verdict. */
  readonly statements: readonly string[];
  /** True if the first statement already says what the warning is about. Default: false */
  readonly coversWarning?: boolean;
  /** The statement about what a fault did. It takes the place of a warning about the load in the verdict's line. */
  readonly faultResult?: string | undefined;
}

export interface VerdictParts extends Pick<Result, 'exitCode' | 'runs'>, Pick<Page, 'blocks'> {
  readonly assessment: ResultAssessment;
  /** True if a statement says that the results are incomplete. Default: false */
  readonly partial?: boolean;
  /** The sentences before the last line of a terminal. Null for a report without that line. */
  readonly conclusions: readonly string[] | null;
}

/** The warnings that a process has crashed, or that a crash blocks the lock. */
const crashCodes = new Set(['incident', 'crashes', 'kept-after-death', 'long-lease']);
const mostCrashWarnings = 2;

type ListedWarning = Omit<Finding, 'evidence'>;

/** Returns the warnings among the blocks that neither the verdict nor the conclusions have. */
function warningsIn({ blocks, assessment }: VerdictParts): readonly ListedWarning[] {
  const inVerdict = assessment.status === 'WARN' ? codesOf(assessment.warnings.filter(causesWarn)) : [];
  const all = blocks.flatMap((block): readonly ListedWarning[] => {
    if (block.kind !== 'diagnostic') return block.kind === 'findings' && !block.isDetail ? block.findings : [];
    if (block.isDetail === true) return [];
    const { level, subject, summary, warningCodes: [code = ''] = [] } = block;
    return [{ level, labels: subject ? [subject] : [], text: summary, code }];
  });
  return all.filter(
    ({ level, isInAnswer, code = '' }) => level === 'warning' && !isInAnswer && !inVerdict.includes(code),
  );
}

function warningSentence({ labels, text }: ListedWarning, lead = ''): string {
  const about = [lead, inWords(firstFew(labels))].filter(Boolean).join(' for ');
  return withFullStop([about, text.replace(/\.$/, '')].filter(Boolean).join(': '));
}

export function loadTestVerdict(
  { title, caveats, statements, coversWarning = false, faultResult, risks = [], load = [] }: OverviewParts,
  parts: VerdictParts,
): LoadTestVerdict {
  const { assessment, exitCode, runs, conclusions, partial = false } = parts;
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
  const outcome = outcomeOf(exitCode, isDecided);
  const listed = warningsIn(parts);
  const crashes = listed.filter(({ code = '' }) => crashCodes.has(code)).slice(0, mostCrashWarnings);
  const minor = listed.filter((one) => !crashes.includes(one));
  const more = minor.length > 1 ? ` See ${countOf(minor.length - 1, 'more warning')} below.` : '';
  const overview = {
    title,
    status: { verdict: assessment.status, exitCode, text },
    conclusions: others.slice(0, mostConclusions),
    risks: [...crashes.map((one) => warningSentence(one)), ...risks],
    load,
    isAboutPartial: partial && outcome === 'not valid',
    caveats: [...caveats, ...minor.slice(0, 1).map((one) => warningSentence(one, 'Warning') + more)],
    more: others.slice(mostConclusions),
  };
  return { kind: 'load-test', outcome, warning, overview, ending };
}
