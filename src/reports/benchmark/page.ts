import { namesOf } from './run-facts.js';
import { assessResult } from '../../measure/metrics/status.js';
import { omit } from '../../base/omit.js';
import type { Result, RunResult, StoredHistograms } from '../../contract/index.js';
import { appSubject, subjectOf } from '../../rules/subject.js';
import { type Facts, type Page } from '../shared/page.js';
import { safetyAnswer } from './answer.js';
import { appReport } from '../../apps/reports/load/app-page.js';
import { withBaselineAnswer } from './baseline.js';
import { explained, findingsBlock, type SubjectReport } from './common-page.js';
import { type LogLines } from './errors.js';
import { checkFacts } from './facts.js';
import { lockReport } from './lock-page.js';
import { harmFindings, invalidityFindings, undecidedFindings } from './verdicts.js';
import { withUnmeasuredBugs } from './unmeasured-bugs.js';
import { warningFindings } from './warnings.js';
import { loadTestVerdict } from './load-test-verdict.js';

/** Only `lockbench report` with several folders can mix locks and applications. */
export function reportFor(runs: readonly RunResult[]): SubjectReport {
  return runs.map(subjectOf).includes(appSubject) ? appReport : lockReport;
}

/**
 * Creates the report of a run. `histograms` reads the recorded latencies from files, and is called only by formats that
 * need them. Pass `logLines` only for a page that a terminal prints, because logs can contain secrets.
 */
export function runPage(
  result: Result,
  histograms: () => readonly StoredHistograms[] = () => [],
  logLines?: LogLines,
): Page {
  const report = reportFor(result.runs);
  const content = withUnmeasuredBugs(report.page(result, logLines), result);
  const assessment = assessResult(result);
  const parts = { ...result, assessment, conclusions: [], blocks: content.blocks };
  const verdict = loadTestVerdict(report.overview(content, result), parts);
  return withBaselineAnswer({ ...content, verdict, warnings: assessment.warnings, histograms }, result);
}

/** Creates the report of `bench check`, which contains only the results of the checks. */
export function checkedPage(result: Result, histograms: () => readonly StoredHistograms[]): Page {
  const checks: Facts = { kind: 'facts', title: 'Checks', facts: checkFacts(result) };
  const missing = warningFindings(result.recordedWarnings);
  const invalid = result.runs.flatMap(invalidityFindings);
  const findings = [...result.runs.flatMap(harmFindings), ...invalid, ...missing, ...undecidedFindings(result)];
  const page = runPage(omit(result, 'baseline'), histograms);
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
