/** Shows the runs of a sweep that have no result in JUnit and GitHub reports, which list only tests. */
import { settingsText } from '../../measure/sweeps/runs.js';
import { type Sweep } from '../../measure/sweeps/sweep.js';
import type { JunitCase, Page } from '../shared/page.js';

export function missingRunSuites({ runs, partial, exitCode }: Sweep): Page['suites'] {
  const errorOf = (name: string, message: string): JunitCase => ({ name, group: 'run', outcome: 'error', message });
  const cases = runs
    .filter(({ result }) => result === null)
    .map(({ settings, why }) => errorOf(settingsText(settings), why));
  // A search for the highest rate does not know the runs that are still to come.
  if (partial && cases.length === 0) cases.push(errorOf('remaining runs', 'the parameter sweep was interrupted'));
  if (cases.length === 0) return [];
  return [
    {
      name: 'parameter sweep',
      summary: 'not every run was measured',
      durationMs: 0,
      properties: { partial, exitCode },
      cases,
    },
  ];
}
