/** Measures the CPU time of the client. The versions take turns in very short batches, so both meet the same machine. */
import { nowMs } from '../../../base/clock.js';
import { probeSizes, type CpuChange } from '../../../contract/probes.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { cannotFinish, reasonOf, withClients, type Client } from './client.js';
import { grownFunctions } from './profile.js';
import { cpuVerdictOf, type Pair } from './verdicts.js';

/** A batch takes some milliseconds. */
const batchJobs = 200;
/** V8 optimises after a number of calls. Until then, the compiler hides a difference, and longer on a busy machine. */
const warmupTurns = 35;
const measuredTurns = 20;
/** A phase ends after this time. With fewer turns than `leastTurns`, it has no result. */
const limitMs = 12_000;
const leastTurns = 6;
const short = { warmupMs: 0, ms: 800 };
/** A timeout for each command shows its whole cost only when the first timers have ended, often after 5 s. */
const long = { warmupMs: 5500, ms: 3000 };

interface Measured {
  /** Means for one job. A median would leave out the garbage collector. */
  readonly us: Pair<number>;
  readonly userUs: Pair<number>;
  readonly jobs: number;
}

async function takeTurns(clients: readonly Client[], wantedTurns: number, ms = 0): Promise<Measured> {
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

function measure(setups: Pair<RealSetup>, { warmupMs, ms }: typeof short): Promise<Measured> {
  return withClients(setups, {}, async (...clients) => {
    await takeTurns(clients, warmupTurns, warmupMs);
    return takeTurns(clients, measuredTurns, ms);
  });
}

async function whereItWent(setups: Pair<RealSetup>, { userUs }: Measured): Promise<CpuChange['grown']> {
  try {
    return await withClients(setups, { flags: ['--no-turbo-inlining'] }, async (before, now) => {
      const { jobs } = await takeTurns([before, now], warmupTurns);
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

/** @param allowance The factor that accepted costs explain */
export async function cpuChange(setups: Pair<RealSetup>, allowance: number): Promise<Omit<CpuChange, 'isAccepted'>> {
  try {
    const alone = ({ us }: Measured): CpuChange['verdict'] => cpuVerdictOf([us], allowance);
    const all = [await measure(setups, short)];
    if (alone(all[0]) !== 'same') {
      all.push(await measure(setups, long));
      // Only a second long measurement can confirm a doubling that the short one has not seen.
      if (alone(all[1]) === 'worse' && alone(all[0]) === 'higher') all[0] = await measure(setups, long);
    }
    const verdict = cpuVerdictOf(
      all.map(({ us }) => us),
      allowance,
    );
    const sizeOf = ({ us }: Measured): number => Math.abs(Math.log(us[1] / us[0]));
    const [smaller] = all.toSorted((a, b) => sizeOf(a) - sizeOf(b));
    const grown = verdict === 'worse' || verdict === 'higher' ? await whereItWent(setups, smaller) : [];
    return { baseline: smaller.us[0], candidate: smaller.us[1], verdict, grown };
  } catch (error) {
    return { baseline: null, candidate: null, verdict: 'unknown', why: reasonOf(error), grown: [] };
  }
}
