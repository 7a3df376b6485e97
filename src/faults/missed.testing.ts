/** Finds out whether a run with faults tested nothing, and repeats such runs of the program. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repeatIfMissed } from '../base/repeat.testing.js';
import { bench, runFolders, type Ended } from '../cli/testing.js';
import { exitCodes, type Result, type RunResult } from '../contract/index.js';

/** Returns why a run is not valid, if a fault had no effect or the machine paused lockbench. Otherwise returns null. */
export function whyMissed({ faults, verdicts }: RunResult): string | null {
  const missed = faults.find(({ effective }) => !effective);
  if (missed !== undefined) return `the fault ${missed.name} had no effect: ${missed.whyNoEffect}`;
  const evidence = verdicts.flatMap((verdict) => verdict.evidence);
  const stoodStill = evidence.some((one) => one.kind === 'count' && one.what === 'standstill-ms');
  return stoodStill ? 'lockbench stood still' : null;
}

/** Like `whyMissed`, for all locks of a result. Returns null unless the exit code says that the run is not valid. */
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
