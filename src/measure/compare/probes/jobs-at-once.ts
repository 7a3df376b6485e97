/** Counts the jobs on different names that run at the same time, and looks for two names that exclude each other. */
import { probeSizes, type JobsAtOnce, type ProbeChange } from '../../../contract/probes.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { reasonOf, withClients, type Client } from './client.js';
import type { TwoNames } from './name-steps.js';
import { jobsVerdictOf, type Pair } from './verdicts.js';

type Blocked = Omit<ProbeChange, 'isAccepted' | 'name'>;

/** The names are fixed, so that a hash gives the same collisions in each run. */
const names = Array.from({ length: probeSizes.names }, (_, at) => `lockbench:order-${at + 1}`);
const quietMs = { first: 500, confirming: 2000 };

const unknown = (error: unknown) =>
  ({ baseline: null, candidate: null, verdict: 'unknown', why: reasonOf(error) }) as const;

function inNewProcesses<T>(setups: Pair<RealSetup>, use: (client: Client) => Promise<T>): Promise<Pair<T>> {
  return withClients(setups, {}, (before, now) => Promise.all([use(before), use(now)]));
}

async function countJobs(setups: Pair<RealSetup>): Promise<JobsAtOnce> {
  const count = (ms: number) => inNewProcesses(setups, (client) => client('countInside', names, ms));
  const counts = [await count(quietMs.first)];
  if (jobsVerdictOf(counts) !== 'same') counts.unshift(await count(quietMs.confirming));
  const [[baseline, candidate]] = counts;
  return { baseline, candidate, verdict: jobsVerdictOf(counts) };
}

async function excludeEachOther(client: Client, [one, other]: TwoNames): Promise<boolean> {
  return (await client('excludes', [one, other])) && client('excludes', [other, one]);
}

async function findBlocked(setups: Pair<RealSetup>, jobs: JobsAtOnce): Promise<Blocked> {
  if (jobs.baseline === names.length && jobs.candidate === names.length)
    return { baseline: 0, candidate: 0, verdict: 'same' };
  const [old, found] = await inNewProcesses(setups, (client) => client('findPair', names));
  // If names collide on main too, another hash or prefix only moves the collisions.
  if (old && found && jobs.verdict !== 'lower') return { baseline: 1, candidate: 1, verdict: 'same' };
  const pair = found ?? old;
  if (pair === null) return { baseline: 0, candidate: 0, verdict: 'same' };
  const [before, now] = await inNewProcesses(setups, (client) => excludeEachOther(client, pair));
  const figures = { baseline: Number(before), candidate: Number(now) };
  if (before === now) return { ...figures, verdict: 'same' };
  return now
    ? { ...figures, verdict: 'worse', cause: { text: pair.join(' and '), origin: null } }
    : { ...figures, verdict: 'better' };
}

export async function probeNames(
  setups: Pair<RealSetup>,
): Promise<{ jobsAtOnce: JobsAtOnce; blocked: Omit<ProbeChange, 'isAccepted'> }> {
  const jobsAtOnce = await countJobs(setups).catch(unknown);
  return {
    jobsAtOnce,
    blocked: { name: 'cost.blockedNames', ...(await findBlocked(setups, jobsAtOnce).catch(unknown)) },
  };
}
