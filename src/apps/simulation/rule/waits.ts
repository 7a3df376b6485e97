/** Evaluates calls that wait for each other: a deadlock, or a pool whose connections are all taken by waiting calls. */
import { formatMs } from '../../../base/units.js';
import { Undecided } from '../gates/gate.js';
import type { Run, Standstill } from '../record.js';
import { isCallBurst, letterOf } from '../test-case.js';
import type { Evidence, Suspicion } from './suspicion.js';

interface WaitContext {
  /** The virtual time that the calls take one after the other. */
  readonly aloneMs: number;
  readonly postgres: Evidence['postgres'];
  isRefused(caller: number): boolean;
}

/** Calls count as waiting for each other only if the wait is this many ms longer than their sequential run. */
const allowedMs = 1000;

function endText({ answers }: Run, { ms, ended, expired, waits }: Standstill): string {
  // Calls that retry may get their lock when it expires.
  if (ended === null)
    return ms > 60_000 && [...waits.values()].includes('retry')
      ? ` for more than ${Math.floor(ms / 60_000)} minutes`
      : ' forever';
  const error = answers[ended]?.error ?? null;
  const end =
    expired === null ? `${isCallBurst({ calls: answers }) ? 'one' : letterOf(ended)} gives up` : `${expired} expires`;
  // The time is an upper limit, because the scheduler fires timers late in a long wait.
  return `, until ${end} after at most ${formatMs(ms)}${error === null || expired !== null ? '' : ` with "${error.slice(0, 100)}"`}`;
}

function standstillOf(run: Run, { aloneMs, postgres, ...context }: WaitContext): Suspicion | null {
  for (const standstill of run.standstills) {
    const { ms, ended, expired, waits, pool, at } = standstill;
    const kinds = new Set(waits.values());
    // After a fault, only an endless wait counts, because it is normal to wait for a lease to expire, or to give up.
    const isHarmful =
      ended === null ||
      (run.fault === null && ms > allowedMs + aloneMs && (expired !== null || context.isRefused(ended)));
    const holder = pool.holders.find((caller) => waits.get(caller) === 'process');
    // With many calls at once, some calls use up their retries and give up, which is not a deadlock. So such a wait
    // counts only if it never ends, or if a call waits for a second connection.
    if (!isHarmful || (isCallBurst(run) && holder === undefined && ended !== null)) continue;
    const needsClock = postgres?.hasTimeouts === true || (postgres?.readsClock === true && kinds.has('retry'));
    if (needsClock && (holder === undefined || kinds.has('server')))
      throw new Undecided('the calls wait for the clock of PostgreSQL, which lockbench cannot advance');
    const end = endText(run, standstill);
    if (holder === undefined || pool.size === 0 || (!isCallBurst(run) && pool.processes > 1))
      return {
        name: 'deadlock',
        atOnce: `wait${run.fault === null && (pool.processes === 1 || !kinds.has('process')) ? ' for each other' : ''}${end}`,
        focus: [],
        until: at,
      };
    const connections = pool.size === 1 ? 'the only connection' : `all ${pool.size} connections`;
    const atOnce = `take ${connections} of the pool${pool.library === null ? '' : ` of ${pool.library}`}, and wait for each other${end}`;
    return { name: 'pool-exhausted', atOnce, focus: [], until: at, holder };
  }
  return null;
}

/** Returns a deadlock, an exhausted pool, or a note about a deadlock that the app has survived. Otherwise null. */
export function waitSuspicion(run: Run, context: WaitContext): Suspicion | null {
  // A real process would have ended at that error, so the wait after it proves no deadlock.
  if (run.hanging !== null && run.crash !== null)
    return {
      name: run.fault === null ? 'race' : 'crashes',
      atOnce: `crash the process before ${run.hanging} returns, with an unhandled error: ${run.crash}`,
      focus: [],
    };
  const standstill = standstillOf(run, context);
  if (standstill !== null) return standstill;
  if (run.hanging !== null) {
    if (context.postgres?.readsClock === true && run.steps.length > 100)
      throw new Undecided(`${run.hanging} waits for the clock of PostgreSQL, which lockbench cannot advance`);
    return { name: 'deadlock', atOnce: `make ${run.hanging} wait forever`, focus: [] };
  }
  const victims = run.steps.filter(({ result }) => result?.error === '40P01');
  const failed = victims.find(({ caller }) => context.isRefused(caller));
  const victim = failed ?? victims[0];
  if (victim === undefined || (isCallBurst(run) && failed === undefined)) return null;
  const who = isCallBurst(run) ? 'one' : letterOf(victim.caller);
  return {
    name: failed === undefined ? 'retried-deadlock' : 'deadlock',
    atOnce: `wait for each other, until PostgreSQL aborts ${who} with "deadlock detected"${failed === undefined ? '. The app retries successfully' : ''}`,
    focus: [],
    until: run.steps.indexOf(victim) + 1,
  };
}
