/** Test helpers that repeat a lockbench run if its faults had no effect. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repeatIfMissed } from '../base/repeat.testing.js';
import { bench, runFolders, type Ended } from '../cli/testing.js';
import { exitCodes, type Result, type RunResult } from '../contract/index.js';

/**
 * Returns the reason why a run is invalid: a fault did not test the lock, or the lockbench process was stalled or starved. Returns
 * null in all other cases.
 */
export function whyMissed({ faults, verdicts }: RunResult): string | null {
  const missed = faults.find(({ effective }) => !effective);
  if (missed !== undefined) return `the fault ${missed.name} had no effect: ${missed.whyNoEffect}`;
  const untested = faults.find(({ whyUntested }) => whyUntested !== undefined);
  if (untested !== undefined) return `the fault ${untested.name} removed a lock, but ${untested.whyUntested}`;
  const evidence = verdicts.flatMap((verdict) => verdict.evidence);
  if (evidence.some((one) => 'what' in one && one.what === 'no-cpu')) return 'clients or servers had no CPU';
  const stoodStill = evidence.some((one) => one.kind === 'count' && one.what === 'standstill-ms');
  return stoodStill ? 'lockbench stood still' : null;
}

/** If the exit code marks the result as invalid, returns the reason (see `whyMissed`). Otherwise returns null. */
export function whyAllMissed({ exitCode, runs }: Result): string | null {
  return exitCode === exitCodes.invalid ? (runs.map(whyMissed).find((why) => why !== null) ?? null) : null;
}

/** Runs the lockbench command. Repeats it if the run was not valid for one of the reasons in `whyMissed`. */
export async function benchUntilHit(...args: Parameters<typeof bench>): Promise<Ended> {
  const run = async (): Promise<Ended & { readonly room: string }> => {
    const { ended, room } = bench(...args);
    return { ...(await ended), room };
  };
  return repeatIfMissed(run, ({ code, room }) => {
    if (code !== exitCodes.invalid || !existsSync(join(room, 'results'))) return null;
    const summary = join(runFolders(room).sort().at(-1)!, 'summary.json');
    return existsSync(summary) ? whyAllMissed(JSON.parse(readFileSync(summary, 'utf8')) as Result) : null;
  });
}
