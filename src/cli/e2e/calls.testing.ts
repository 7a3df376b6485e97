/** Searches the calls of an app from the process of the test, so that lockbench and its SQL parser load only once. */
import { withBackups } from '../../user-code/backups/backup-run.js';
import { exitCodes, type Simulation } from '../../contract/index.js';
import { simulateCalls } from '../../apps/simulation/simulate-calls.js';
import { callsText } from '../../apps/reports/simulation/calls-page.js';
import { planCalls } from '../calls-options.js';
import { parseArguments } from '../parse.js';
import { exitCodeOf } from '../simulate.js';

export interface Searched {
  /** The exit code that `lockbench simulate` has for this result. */
  readonly code: number;
  /** The sentences and traces of the report, in one line. */
  readonly text: string;
  readonly simulation: Simulation;
}

/**
 * The app runs in the working folder of the tests. Use `bench` for an app that touches files.
 * @param options Options of `lockbench simulate`, separated by spaces.
 * @param env Further environment variables of the app.
 */
export async function searchCalls(file: string, options: string, env: Record<string, string> = {}): Promise<Searched> {
  const args = await parseArguments(['simulate', file, ...options.split(' ').filter(Boolean)], ['simulate']);
  const { signal } = new AbortController();
  const simulation = await withBackups(() => simulateCalls({ ...planCalls(file, args), env, signal }));
  const code = exitCodeOf(simulation, { signal, exitCode: () => exitCodes.invalid });
  return { code, text: callsText(simulation, 'lockbench simulate').replace(/\s+/g, ' '), simulation };
}
