import { namesOf } from './run-facts.js';
import { assessResult } from '../../measure/metrics/status.js';
import { omit } from '../../base/omit.js';
import type { Result, RunResult, StoredHistograms } from '../../contract/index.js';
import { appSubject, subjectOf } from '../../rules/subject.js';
import { type Facts, type Page } from '../shared/page.js';
import { safetyAnswer } from './answer.js';
import { loadAppPart } from '../../user-code/app-parts.js';
import { withBaselineAnswer } from './baseline.js';
import { explained, findingsBlock, type SubjectReport } from './common-page.js';
import { type LogLines } from './errors.js';
import { checkFacts } from './facts.js';
import { lockReport } from './lock-page.js';
import { harmFindings, invalidityFindings, undecidedFindings } from './verdicts.js';
import { withUnmeasuredBugs } from './unmeasured-bugs.js';
import { warningFindings } from './warnings.js';
import { loadTestVerdict } from './load-test-verdict.js';

const hasApp = (runs: readonly RunResult[]): boolean => runs.map(subjectOf).includes(appSubject);

/** Returns the report of application tests, which a page of these runs needs. Undefined if all runs are of locks. */
export async function loadAppReport(runs: readonly RunResult[]): Promise<SubjectReport | undefined> {
  return hasApp(runs) ? await loadAppPart<SubjectReport>('report') : undefined;
}

/** Chooses the report for these runs. Only `lockbench report` with several folders can mix locks and applications. */
export function reportFor(runs: readonly RunResult[], appReport: SubjectReport | undefined): SubjectReport {
  if (!hasApp(runs)) return lockReport;
  if (appReport === undefined) throw new Error('the page of an application test needs the result of loadAppReport');
  return appReport;
}

export interface PageSources {
  /** Reads the recorded latencies from files, and is called only by formats that need them. Default: none */
  readonly histograms?: () => readonly StoredHistograms[];
  /** Only for a page that a terminal prints, because logs can contain secrets. Default: none */
  readonly logLines?: LogLines | undefined;
  /** The result of `loadAppReport`. */
  readonly appReport?: SubjectReport | undefined;
}

export function runPage(result: Result, { histograms = () => [], logLines, appReport }: PageSources = {}): Page {
  const report = reportFor(result.runs, appReport);
  const content = withUnmeasuredBugs(report.page(result, logLines), result);
  const assessment = assessResult(result);
  const parts = { ...result, assessment, conclusions: [], blocks: content.blocks };
  const verdict = loadTestVerdict(report.overview(content, result), parts);
  return withBaselineAnswer({ ...content, verdict, warnings: assessment.warnings, histograms }, result);
}

/** Creates the report of `bench check`, which contains only the results of the checks. */
export function checkedPage(result: Result, sources?: PageSources): Page {
  const checks: Facts = { kind: 'facts', title: 'Checks', facts: checkFacts(result) };
  const missing = warningFindings(result.recordedWarnings);
  const invalid = result.runs.flatMap(invalidityFindings);
  const findings = [...result.runs.flatMap(harmFindings), ...invalid, ...missing, ...undecidedFindings(result)];
  const page = runPage(omit(result, 'baseline'), sources);
  const status = {
    verdict: assessResult(result).status,
    exitCode: result.exitCode,
    text: `${namesOf(result.runs) || 'No lock'}: the records were checked again`,
  };
  return {
    ...omit(page, 'notes'),
    verdict: { kind: 'status', outcome: page.verdict.outcome, status },
    answer: safetyAnswer(result),
    blocks: [...explained(result.runs, [checks]), ...findingsBlock(findings)],
  };
}
