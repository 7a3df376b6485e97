import { omit } from '../../base/omit.js';
import type { Result, RunResult, StoredHistograms } from '../../contract/index.js';
import { appSubject, subjectOf } from '../../rules/subject.js';
import { type Facts, type Page } from '../shared/page.js';
import { safetyAnswer } from './answer.js';
import { appReport } from './app-page.js';
import { withBaselineAnswer } from './baseline.js';
import { findingsBlock, type SubjectReport } from './common-page.js';
import { type LogLines } from './errors.js';
import { checkFacts } from './facts.js';
import { lockReport } from './lock-page.js';
import { createFinding } from './run-facts.js';
import { uncheckedBugs } from './simulated.js';
import { harmFindings, invalidityFindings, undecidedFindings } from './verdicts.js';
import { withViolations } from './violations.js';
import { storedWarningTexts } from './warnings.js';
import { exitLineOf } from './exit-line.js';
import { loadTestVerdict } from './load-test-verdict.js';
import { isSafetyInconclusive } from '../../measure/metrics/assessment.js';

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
  const content = report.page(result, logLines);
  const { exitCode, runs } = result;
  const { exitLine, warning } = exitLineOf(exitCode, runs);
  const verdict = loadTestVerdict(report.overview(content, result), {
    exitCode,
    isDecided: !runs.some(isSafetyInconclusive),
    warning,
    ending: { conclusions: [], exitLine },
    blocks: content.blocks,
  });
  return withBaselineAnswer({ ...content, verdict, histograms }, result);
}

/** Creates the report of `bench check`, which contains only the results of the checks. */
export function checkedPage(result: Result, histograms: () => readonly StoredHistograms[]): Page {
  const checks: Facts = { kind: 'facts', title: 'Checks', facts: checkFacts(result) };
  const missing = storedWarningTexts(result).map((text) => createFinding('warning', null, text));
  const invalid = result.runs.flatMap(invalidityFindings);
  const findings = [...result.runs.flatMap(harmFindings), ...invalid, ...missing, ...undecidedFindings(result)];
  const page = runPage(result, histograms);
  return {
    ...omit(page, 'notes'),
    verdict: { kind: 'plain', outcome: page.verdict.outcome },
    answer: [...safetyAnswer(result), ...uncheckedBugs(result.runs)],
    blocks: [...withViolations(result.runs, [checks]), ...findingsBlock(findings)],
  };
}
