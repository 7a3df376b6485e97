/** Adds the status and the warnings of a report to its JUnit test suites. */
import { exitCodes } from '../../contract/index.js';
import { assessmentOf, codesOf, statusIn } from './assessment.js';
import type { JunitCase, Page, PageWarning, TestSuite } from './page.js';

function withWarnings(suite: TestSuite, warnings: readonly PageWarning[]): TestSuite {
  // JUnit has no warnings. CI servers mark a skipped case, without failing the job.
  const cases = warnings
    .filter(({ affectsStatus }) => affectsStatus)
    .map(({ code, message }): JunitCase => ({ name: code, group: 'warning', outcome: 'skipped', message }));
  return {
    ...suite,
    summary: [suite.summary, ...warnings.map(({ code, message }) => `warning [${code}]: ${message}`)].join('\n'),
    properties: { ...suite.properties, warnings: codesOf(warnings).join(';') },
    cases: [...suite.cases, ...cases],
  };
}

/** Returns a suite that fails, if the command exits with an error although no test case has one. */
function unexplainedFailure(page: Page): readonly TestSuite[] {
  const status = statusIn(page);
  const isShown = page.suites.some(({ cases }) =>
    cases.some(({ outcome }) => outcome === 'failure' || outcome === 'error'),
  );
  if (isShown || status === null || status.exitCode === exitCodes.ok) return [];
  const message = page.partial ?? status.text;
  const outcome = status.verdict === 'FAIL' ? 'failure' : 'error';
  const cases: JunitCase[] = [{ name: 'status', group: 'status', outcome, message }];
  return [
    { name: 'lockbench', summary: message, durationMs: 0, properties: { partial: page.partial !== null }, cases },
  ];
}

export function assessedSuites(page: Page): readonly TestSuite[] {
  const { status, warnings } = assessmentOf(page);
  const suites = [...page.suites, ...unexplainedFailure(page)];
  const names = new Set<string | null>(suites.map(({ name }) => name));
  return suites.map((suite) => {
    const own = warnings.filter(({ lock }) => lock === suite.name || !names.has(lock));
    return withWarnings({ ...suite, properties: { ...suite.properties, ...(status && { status }) } }, own);
  });
}
