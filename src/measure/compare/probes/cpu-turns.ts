/** Measures the CPU time of two clients. They take turns in very short batches, so both meet the same machine. */
import { nowMs } from '../../../base/clock.js';
import { probeSizes, type CpuChange } from '../../../contract/probes.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { cannotFinish, reasonOf, withClients, type Client } from './client.js';
import { grownFunctions } from './profile.js';
import type { Pair } from './verdicts.js';

/** A batch takes some milliseconds. */
const usualBatchJobs = 200;
/** V8 optimises after a number of calls. Until then, the compiler hides a difference, and longer on a busy machine. */
export const warmupTurns = 35;
export const measuredTurns = 20;
/** A phase ends after this time. With fewer turns than `leastTurns`, it has no result. */
const limitMs = 12_000;
export const leastTurns = 6;

export interface Measured {
  /** Means for one job. A median would leave out the garbage collector. */
  readonly us: Pair<number>;
  readonly userUs: Pair<number>;
  readonly jobs: number;
}

export async function takeTurns(
  clients: readonly Client[],
  wantedTurns: number,
  ms = 0,
  batchJobs = usualBatchJobs,
): Promise<Measured> {
  const [all, user] = [
    [0, 0],
    [0, 0],
  ];
  const startMs = nowMs();
  let turns = 0;
  for (; turns < wantedTurns || nowMs() < startMs + ms; turns += 1) {
    if (nowMs() > startMs + limitMs) break;
    for (const side of turns % 2 === 0 ? [0, 1] : [1, 0]) {
      const used = await clients[side]('jobs', batchJobs, probeSizes.callers);
      all[side] += used.user + used.system;
      user[side] += used.user;
    }
  }
  if (turns < leastTurns) throw cannotFinish('the jobs take too long');
  const jobs = turns * batchJobs;
  return { us: [all[0] / jobs, all[1] / jobs], userUs: [user[0] / jobs, user[1] / jobs], jobs };
}

/** Returns the measurement in which the versions differ least, because that is all that both have shown. */
export function smallestChange<T extends Measured>(all: readonly T[]): T {
  const sizeOf = ({ us }: Measured): number => Math.abs(Math.log(us[1] / us[0]));
  return all.toSorted((a, b) => sizeOf(a) - sizeOf(b))[0];
}

/**
 * Profiles both versions in new processes, and returns the functions that have grown most.
 * @param prepare Brings the warm clients into the state that was measured, and returns the number of jobs to profile.
 * Default: as many jobs as in the warm-up
 */
export async function whereItWent(
  setups: Pair<RealSetup>,
  { userUs }: Measured,
  prepare?: (clients: readonly Client[]) => Promise<number>,
): Promise<CpuChange['grown']> {
  try {
    return await withClients(setups, { flags: ['--no-turbo-inlining'] }, async (before, now) => {
      const warmup = await takeTurns([before, now], warmupTurns);
      const jobs = (await prepare?.([before, now])) ?? warmup.jobs;
      return grownFunctions(
        { shares: await before('profile', jobs), userUs: userUs[0] },
        { shares: await now('profile', jobs), userUs: userUs[1] },
      );
    });
  } catch (error) {
    // The verdict holds without a profile.
    reasonOf(error);
    return [];
  }
}
