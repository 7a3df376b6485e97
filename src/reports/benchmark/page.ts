import { omit } from '../../base/omit.js';
import type { Result, RunResult, StoredHistograms } from '../../contract/index.js';
import { type Facts, type Page } from '../shared/page.js';
import { safetyAnswer } from './answer.js';
import { withBaselineAnswer } from './baseline.js';
import { createFinding } from './run-facts.js';
import { type LogLines } from './errors.js';
import { checkFacts } from './facts.js';
import { uncheckedBugs } from './simulated.js';
import { harmFindings, invalidityFindings, undecidedFindings } from './verdicts.js';
import { withViolations } from './violations.js';
import { storedWarningTexts } from './warnings.js';

import { appSubject, subjectOf } from '../../rules/subject.js';
import { appReport } from './app-page.js';
import { findingsBlock, type SubjectReport } from './common-page.js';
import { lockReport } from './lock-page.js';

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
  return withBaselineAnswer({ ...reportFor(result.runs).page(result, logLines), histograms }, result);
}

/** Creates the report of `bench check`, which contains only the results of the checks. */
export function checkedPage(result: Result, histograms: () => readonly StoredHistograms[]): Page {
  const checks: Facts = { kind: 'facts', title: 'Checks', facts: checkFacts(result) };
  const missing = storedWarningTexts(result).map((text) => createFinding('warning', null, text));
  const invalid = result.runs.flatMap(invalidityFindings);
  const findings = [...result.runs.flatMap(harmFindings), ...invalid, ...missing, ...undecidedFindings(result)];
  return {
    ...omit(runPage(result, histograms), 'notes', 'status', 'exitLine', 'exitWarning'),
    answer: [...safetyAnswer(result), ...uncheckedBugs(result.runs)],
    blocks: [...withViolations(result.runs, [checks]), ...findingsBlock(findings)],
  };
}
