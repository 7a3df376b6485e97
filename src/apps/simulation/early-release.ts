/**
 * Proves that a job ran in both processes because the first one had already released its lock. The second process must
 * be kept out if it fires just before that request, and get in if it fires just after it. This needs no knowledge of
 * the lock's design, so it also recognises a row in the app's own table.
 */
import { hasTakenEffect, type Run, type Step } from './record.js';
import { kindOf } from './rule/refusals.js';
import { noCall, type AppTestCase } from './test-case.js';

/** The positions of two requests among the steps of the first process's tick. */
export interface EarlyRelease {
  readonly acquire: number;
  readonly release: number;
}

/** Only this many of a tick's last writes are tried as its release, because each costs up to two runs. */
const mostCandidates = 4;

export const stepsOfTick = ({ steps }: Pick<Run, 'steps'>, letter: string): readonly Step[] =>
  steps.filter(({ job }) => job?.startsWith(`${letter}.tick`));

/** Returns whether a request has the form of a lock: SET NX, a script that creates its key, or a lock of PostgreSQL. */
export function takesLock(step: Step): boolean {
  const { server, access, commands, result } = step;
  if (server !== 'Redis')
    return hasTakenEffect(step) && access.changes.length === 0 && access.writes.length > 0 && access.verb !== 'commit';
  return (
    !step.hasQueued &&
    hasTakenEffect(step) &&
    (typeof result?.change === 'object' || commands.flat().some((word) => /^(set)?nx$/i.test(word)))
  );
}

const isWaiting = ({ answeredAt, result }: Step): boolean => answeredAt !== undefined || result === null;
const isTurnedDown = (step: Step): boolean =>
  step.access.writes.length > 0 && !isWaiting(step) && !hasTakenEffect(step);

/** Returns the tables and keys that `step` has written, and that `release` writes again. */
const undoneBy = (release: Step, step: Step): readonly string[] =>
  hasTakenEffect(step) ? step.access.writes.filter((name) => release.access.writes.includes(name)) : [];

/**
 * Returns the position of the request whose lock has kept the second process out. -1 if there is none.
 * @param run A run in which the second process fires just before the first one sends `release`.
 */
function acquireIn(run: Run, release: number, isEffect: (step: Step) => boolean): number {
  const [first, second] = [stepsOfTick(run, 'A'), stepsOfTick(run, 'B')];
  const early = stepsOfTick({ steps: run.steps.slice(0, run.steps.indexOf(first[release])) }, 'B');
  if (early.length === 0 || early.some(isEffect)) return -1;
  const stop = early.findLast((step) => isWaiting(step) || isTurnedDown(step));
  // Without such a request, the second process can have read the lock, and given up.
  const used = (stop === undefined ? early : [stop]).flatMap(({ access }) => [...access.reads, ...access.writes]);
  const at = first.findIndex(
    (step, index) => index < release && undoneBy(first[release], step).some((name) => used.includes(name)),
  );
  // Any write in a transaction makes the second process wait, so waiting alone does not show a lock.
  const isRefused = !second.some(isEffect) || (stop !== undefined && isTurnedDown(stop));
  return at >= 0 && (isRefused || takesLock(first[at])) ? at : -1;
}

/**
 * @param twice A run of `testCase` in which the tick has run in one process after the other.
 * @param isEffect Recognises the effect that was repeated.
 */
export async function findEarlyRelease(
  twice: Run,
  testCase: AppTestCase,
  isEffect: (step: Step) => boolean,
  runTestCase: (testCase: AppTestCase) => Promise<Run>,
): Promise<EarlyRelease | null> {
  const first = stepsOfTick(twice, 'A');
  const lane = twice.steps.filter(({ caller }) => caller === 0);
  const calls = [twice.skipped.includes('A') ? noCall : testCase.calls[0], noCall];
  const candidates = [...first.entries()].filter(
    ([at, step]) => hasTakenEffect(step) && first.slice(0, at).some((one) => undoneBy(step, one).length > 0),
  );
  for (const [release, step] of candidates.reverse().slice(0, mostCandidates)) {
    const after = { ...testCase, calls, arrivesMs: step.atMs };
    const before = await runTestCase({ ...after, switches: [{ caller: 0, step: lane.indexOf(step) }] });
    const same = stepsOfTick(before, 'A')[release];
    if (before.switchedAt.length === 0 || same === undefined || kindOf(same) !== kindOf(step)) continue;
    const acquire = acquireIn(before, release, isEffect);
    if (acquire < 0) continue;
    // The request may only have renewed or shortened a lease, which has expired later.
    const second = stepsOfTick(await runTestCase(after), 'B');
    const attempt = second.find((one) => kindOf(one) === kindOf(first[acquire]));
    const isFree = attempt !== undefined && hasTakenEffect(attempt) && !isWaiting(attempt) && second.some(isEffect);
    return isFree ? { acquire, release } : null;
  }
  return null;
}
