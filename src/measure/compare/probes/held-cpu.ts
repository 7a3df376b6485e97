/** Measures the CPU time of a job while its process holds many other locks. This reveals work for each held lock. */
import { nowMs } from '../../../base/clock.js';
import { probeSizes, type HeldCpuChange } from '../../../contract/probes.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { cannotFinish, reasonOf, withClients, type Client } from './client.js';
import { leastTurns, smallestChange, takeTurns, warmupTurns, whereItWent, type Measured } from './cpu-turns.js';
import { cpuVerdictOf, type Pair } from './verdicts.js';

/** The batches are small, so that a job that takes many milliseconds still gets a verdict. */
const batchJobs = 40;
/** A round has `leastTurns` batches. The confirmation has enough rounds to outlast the compiler on a busy machine. */
const rounds = { least: 3, first: 6, confirming: 40 };
/** After this time, no more than the least number of rounds is measured. */
const measuringMs = 6000;
const locksPerStep = 200;
/** No further locks are acquired after this time, so a slow lock is measured with fewer. */
const fillingMs = 8000;
/** A lock that grants nothing for this time cannot hold more keys. */
const quietMs = 1000;
const spareNames = Array.from({ length: probeSizes.callers }, (_, at) => `lockbench:spare-${at + 1}`);

interface HeldMeasured extends Measured {
  readonly locks: number;
}

/** Null if a version cannot hold that many locks. A text is the reason why the measurement could not finish. */
export type HeldReading = HeldMeasured | string | null;

/** Returns how many locks each client now holds. Null if one has reached a limit, such as the size of its pool. */
async function holdMany(clients: readonly Client[]): Promise<number | null> {
  const allCan = async (step: (client: Client) => Promise<boolean>): Promise<boolean> =>
    (await Promise.all(clients.map(step))).every(Boolean);
  const endMs = nowMs() + fillingMs;
  let locks = 0;
  try {
    for (; locks < probeSizes.heldLocks && nowMs() < endMs; locks += locksPerStep)
      if (!(await allCan((client) => client('keepIfPossible', locksPerStep, quietMs)))) return null;
    const hasRoom = await allCan(
      async (client) => (await client('countInside', spareNames, quietMs)) === spareNames.length,
    );
    return hasRoom ? locks : null;
  } catch (error) {
    // A lock can also crash at its limit, for example if the server refuses another connection.
    reasonOf(error);
    return null;
  }
}

/**
 * Measures with clients that are already warm, and returns each one's cheapest round. After acquiring so many locks, a
 * process recompiles code and collects garbage, which can double the CPU time of a round. Work for each held lock shows
 * in every round.
 */
export async function measureHeld(clients: readonly Client[], wantedRounds = rounds.first): Promise<HeldReading> {
  const locks = await holdMany(clients);
  if (locks === null) return null;
  try {
    const all: Measured[] = [];
    const endMs = nowMs() + measuringMs;
    while (all.length < rounds.least || (all.length < wantedRounds && nowMs() < endMs))
      all.push(await takeTurns(clients, leastTurns, 0, batchJobs));
    const [before, now] = [0, 1].map((side) => all.toSorted((a, b) => a.us[side] - b.us[side])[0]);
    return { us: [before.us[0], now.us[1]], userUs: [before.userUs[0], now.userUs[1]], jobs: now.jobs, locks };
  } catch (error) {
    return reasonOf(error);
  }
}

function measureInNewProcesses(setups: Pair<RealSetup>, wantedRounds: number): Promise<HeldReading> {
  return withClients(setups, {}, async (...clients) => {
    await takeTurns(clients, warmupTurns);
    return measureHeld(clients, wantedRounds);
  }).catch(reasonOf);
}

/**
 * Evaluates a measurement, and repeats it with `again` if it would fail. It is too short for a warning about a small
 * change, so only a confirmed failure counts.
 */
export async function confirmed(
  first: HeldReading,
  again: () => Promise<HeldReading>,
  allowance: number,
): Promise<(HeldMeasured & { readonly verdict: 'worse' | 'same' }) | string | null> {
  const isWorse = ({ us }: Measured): boolean => cpuVerdictOf([us], allowance) === 'worse';
  if (first === null || typeof first === 'string') return first;
  if (!isWorse(first)) return { ...first, verdict: 'same' };
  const second = (await again()) ?? 'the locks could not be held again to confirm an increase';
  if (typeof second === 'string') return second;
  return isWorse(second) ? { ...smallestChange([first, second]), verdict: 'worse' } : { ...second, verdict: 'same' };
}

/**
 * Returns null if a version cannot hold many locks.
 * @param known The first measurement, if it was already made
 */
export async function heldCpuChange(
  setups: Pair<RealSetup>,
  { allowance, isAccepted }: { readonly allowance: number; readonly isAccepted: boolean },
  known: HeldReading | undefined,
): Promise<HeldCpuChange | null> {
  const first = known === undefined ? await measureInNewProcesses(setups, rounds.first) : known;
  const reading = await confirmed(first, () => measureInNewProcesses(setups, rounds.confirming), allowance);
  const found = setups[0].signal.aborted ? 'the comparison was interrupted' : reading;
  if (found === null) return null;
  if (typeof found === 'string') {
    const locks = probeSizes.heldLocks;
    return { baseline: null, candidate: null, verdict: 'unknown', why: found, grown: [], isAccepted, locks };
  }
  const { us, verdict, locks, jobs } = found;
  const holdAgain = async (clients: readonly Client[]): Promise<number> => {
    if ((await holdMany(clients)) === null) throw cannotFinish('the locks could not be held again');
    return rounds.least * jobs;
  };
  const grown = verdict === 'worse' ? await whereItWent(setups, found, holdAgain) : [];
  return { baseline: us[0], candidate: us[1], verdict, grown, isAccepted, locks };
}
