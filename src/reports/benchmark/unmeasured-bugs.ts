/** Reports the bugs that the simulation found in a lock or file whose measurement never started, as after Ctrl-C. */
import { countOf } from '../../base/words.js';
import type { Result } from '../../contract/index.js';
import { diagnosticOf } from '../shared/diagnostic.js';
import type { PageContent, TestSuite } from '../shared/page.js';
import { simulationCheck } from './simulated.js';

export function withUnmeasuredBugs(page: PageContent, { unmeasuredBugs = [], exitCode }: Result): PageContent {
  const reported = unmeasuredBugs.map(({ strategy, findings }) => {
    const diagnostics = findings.map((one) => diagnosticOf(one, { subject: strategy }));
    const names = [...new Set(findings.map((one) => diagnosticOf(one).name))].join(' ');
    const message = `${strategy} was not measured, but failed the simulation: ${countOf(findings.length, 'bug')} ${names}.`;
    const suite: TestSuite = {
      name: strategy,
      summary: message,
      durationMs: 0,
      properties: { exitCode, partial: true },
      cases: [{ name: simulationCheck, group: 'check', outcome: 'failure', message }],
    };
    return { diagnostics, message, suite };
  });
  return {
    ...page,
    answer: [...reported.map(({ message }) => message), ...page.answer],
    blocks: [...reported.flatMap(({ diagnostics }) => diagnostics), ...page.blocks],
    suites: [...page.suites, ...reported.map(({ suite }) => suite)],
  };
}
