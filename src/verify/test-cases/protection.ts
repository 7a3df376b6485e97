/** Probes how a lock protects a long job. The test cases are fixed, so that two versions can be compared. */
import type { Coverage, Protection } from '../../contract/index.js';
import { lateMs, longMs } from './faults.js';
import type { LockProfile, TestCaseHistory } from './history.js';
import type { TestCase, TestCaseFault } from './test-case.js';

/** The outcome of the first job of a test case. */
export interface Hold {
  /** The step at which the job started. */
  readonly step: number;
  /** Time from the start of the job until it ended, another client got its lock, or the test case was cut short. */
  readonly keptMs: number;
  /** Time after which the lock stopped the job early, by its signal, a failed `extend` or an exit. Otherwise null. */
  readonly stoppedMs: number | null;
  readonly hasOverlap: boolean;
  /** True if the machine stalled, the fault missed the start of the job, or the test case was cut short. */
  readonly isDisturbed: boolean;
}

/** Resolves with undefined if the clock cannot run the test case. */
type Run = (testCase: TestCase) => Promise<{ readonly firstHold?: Hold | undefined } | undefined>;

/** The best of these runs counts, so that one stall or one short random lease does not decide. */
const seeds = [0, 1, 2];

export function firstHoldOf(history: TestCaseHistory): Hold | undefined {
  const { jobs, steps, deaths, impairments, faults, facts, endMs } = history;
  const step = steps.find(({ request }) => request === null);
  if (step === undefined) return undefined;
  const [{ call, enteredMs, leftMs, isAborted, failure }] = jobs;
  const rivalMs = jobs.at(1)?.enteredMs ?? Infinity;
  const hasExited = deaths.some(({ process, atMs }) => process === call.process && atMs <= leftMs);
  const isStopped = isAborted || hasExited || failure?.operation === 'extend';
  const fault = faults.at(0);
  const calmFromMs = fault === undefined ? call.calledMs : fault.atMs + fault.forMs;
  const hasStalled = impairments.some(
    ({ kind, fromMs, untilMs }) => kind === 'pause' && fromMs > calmFromMs && untilMs - fromMs > facts.leaseMs / 5,
  );
  const hasMissed = fault !== undefined && (fault.process !== step.process || fault.step !== step.number);
  return {
    step: step.number,
    keptMs: Math.round(Math.min(leftMs, rivalMs, endMs) - enteredMs),
    stoppedMs: isStopped ? leftMs - enteredMs : null,
    hasOverlap: rivalMs < leftMs,
    isDisturbed: hasStalled || hasMissed || leftMs === Infinity,
  };
}

const hasEndedEarly = ({ stoppedMs, hasOverlap }: Hold): boolean => stoppedMs !== null || hasOverlap;

/** Wall-clock test cases share their servers, so a cut connection or a stall must take the lock away there. */
function lossOf({ leaseMs, endsWithConnection }: LockProfile, time: Coverage['time']): [kind: string, forMs: number] {
  if (time === 'virtual') return ['lose-lock', 0];
  return endsWithConnection === true ? ['restart', lateMs] : ['pause-holder', Math.round(1.5 * leaseMs)];
}

/** Returns null for a job that the lock would have stopped anyway, after `keptMs`. */
function isSignalledIn(holds: readonly Hold[], keptMs: number): boolean | null {
  const stoppedMs = holds.at(-1)?.stoppedMs ?? null;
  if (stoppedMs !== null) return stoppedMs < 0.9 * keptMs ? true : null;
  return holds.some(({ hasOverlap, isDisturbed }) => hasOverlap && !isDisturbed) ? false : null;
}

/** Runs a long job without a fault, and then one whose lock is taken away. Returns null if no long job can run. */
export async function probeProtection(
  facts: LockProfile,
  time: Coverage['time'],
  run: Run,
): Promise<Protection | null> {
  const { ttlMs, leaseMs, canExtend, renewal } = facts;
  const holdsOf = async (jobMs: number, faults: TestCaseFault[], isBest: (hold: Hold) => boolean): Promise<Hold[]> => {
    const clients = [{ process: 1, atMs: 0, jobMs, ...(canExtend && { extends: 'early' as const }) }];
    const holds: Hold[] = [];
    for (const seed of canExtend || renewal !== null ? seeds : [0]) {
      const hold = (await run({ ttlMs, seed, clients, rivals: [2], faults }))?.firstHold;
      if (hold !== undefined) holds.push(hold);
      if (hold === undefined || isBest(hold)) break;
    }
    return holds;
  };
  const calm = await holdsOf(time === 'virtual' ? longMs(facts) : 3 * leaseMs, [], (hold) => !hasEndedEarly(hold));
  if (calm.length === 0) return null;
  const keptMs = Math.max(...calm.map((hold) => hold.keptMs));
  const isLost = calm.every(hasEndedEarly) && calm.some(({ isDisturbed }) => !isDisturbed);
  const [kind, forMs] = lossOf(facts, time);
  const loss = { kind, forMs, process: 1, step: calm[0].step };
  const robbed = await holdsOf(3 * leaseMs, [loss], ({ stoppedMs }) => stoppedMs !== null);
  const isSignalUnseen = robbed.length > 0 && robbed.every((hold) => hold.isDisturbed && hold.stoppedMs === null);
  const disturbed = [
    ...(calm.every(hasEndedEarly) && !isLost ? (['renewal'] as const) : []),
    ...(isSignalUnseen ? (['signal'] as const) : []),
  ];
  return { leaseMs, keptMs, isLost, isTold: isSignalledIn(robbed, keptMs), ...(disturbed.length > 0 && { disturbed }) };
}
