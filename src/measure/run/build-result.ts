/** The last step of a benchmark. */
import { existsSync } from 'node:fs';
import { exitCodes, type Result, type Warning } from '../../contract/index.js';
import type { Ending } from './conclude.js';
import type { Run } from './open-run.js';
import type { RunRecords } from './run-records.js';
import { dotenvNotes } from '../../user-code/dotenv.js';
import { blockedTexts } from '../../user-code/warnings.js';

const quoted = (code: 'setup' | 'blocked-effect', texts: readonly string[]): Warning[] =>
  texts.map((text) => ({ code, lock: null, values: { text } }));

/** Builds the result from the records of a run, and writes it into the run's folder. */
export async function buildResult(
  run: Run,
  records: RunRecords,
  ending: Pick<Ending, 'failure' | 'endedEarly'>,
): Promise<Result> {
  const { context, options, subject, startedAt, warnings } = run;
  const { store, observer } = context;
  if (existsSync(store.logFile)) observer.note(`the output of your ${subject.noun} is in ${store.logFile}`);
  options.onLogLines?.(records.logLines);
  // Writes the plan again, because the folder may have been renamed or deleted since the start.
  store.writeJson('plan.json', run.storedPlan);
  // This module is large, so importing it at the top would delay the start of every run.
  const { conclude } = await import('./conclude.js');
  return conclude(context, records, {
    ...ending,
    startedAt,
    warnings: [...quoted('setup', [...warnings, ...dotenvNotes()]), ...quoted('blocked-effect', blockedTexts())],
    amend: options.amend,
    control: (options.control ?? true) && subject.recordsHolders,
    interruptedExitCode: options.interruptedExitCode?.() ?? exitCodes.interrupted,
  });
}
