/** The record of one run of calls: what they did, and which data they changed. The code in `rule/` evaluates it. */
import type { TableChanges } from './snapshot/postgres-snapshot.js';
import type { Place } from '../../user-code/user-code.js';
import type { CallPlan } from '../../contract/index.js';
import type { Answer } from './app/protocol.js';
import type { Access, Gate, GateRequest, Result } from './gates/gate.js';
import type { KeyChange } from './gates/redis-snapshot.js';
import type { CallFault } from './test-case.js';
import { serverErrorIn } from '../../user-code/app-errors.js';

/**
 * A request or an effect of a call. An effect is an outside action, such as a mail, that the app reports with
 * `effect()`. The scheduler can switch to another call before each step.
 */
export interface Step {
  readonly caller: number;
  /** The unit of the job in the lane of `caller` that does the step. Missing for a step of the call. */
  readonly job?: string;
  /** True if the step has added a job to a queue. */
  hasQueued?: true;
  readonly access: Access;
  /** The server that gets the request. Null for an effect, whose name is in `access.target`. */
  readonly server: Gate['server'] | null;
  /** Identifies the connection. 0 if the step is an effect, and not a request. */
  readonly connection: number;
  /** The commands with their arguments. Empty if the step is an effect, and not a request. */
  readonly commands: GateRequest['commands'];
  /** The commands as a short text, or the name of the effect. */
  readonly text: string;
  readonly places: readonly Place[];
  /** Virtual time since the start of the test case. */
  readonly atMs: number;
  /** Null until the reply has come. */
  result: Result | null;
  /** Number of steps that all calls had done when the reply came. Only set if the request had to wait. */
  answeredAt?: number;
}

/** Any request or effect of a call, also one that is no step, such as BEGIN. */
export interface Trip extends Pick<Step, 'job' | 'server' | 'connection' | 'commands' | 'places' | 'atMs'> {
  readonly step: Step | null;
  /** The number of round trips, one after the other, that the call has needed when the reply comes. */
  readonly depth: number;
}

/** A point in a run at which the scheduler could have switched to the other call. */
export interface Fork {
  readonly caller: number;
  /** Number of steps that this call has done. */
  readonly step: number;
  /** Number of steps that all calls have done. */
  readonly at: number;
  /** True if the other call is waiting for a timer, so that a switch to it must advance the time. */
  readonly isSleeping: boolean;
}

/** A long period in which two or more calls were unfinished, and none of them ended. */
export interface Standstill {
  readonly ms: number;
  /** The call that ended first afterwards. Null if none did. */
  readonly ended: number | null;
  /** A key that two calls tried to write, and that expired during the standstill. Null if there is none. */
  readonly expired: string | null;
  /** Number of steps that were done before the standstill was detected. */
  readonly at: number;
  /** Maps each waiting call to what it waited for: a lock on the server, a retry, or something inside its process. */
  readonly waits: ReadonlyMap<number, 'server' | 'retry' | 'process'>;
  readonly pool: {
    /** Number of connections to PostgreSQL that were in use, and the package that has opened them. */
    readonly size: number;
    readonly library: string | null;
    /** The calls that had an open transaction or a session-level lock. */
    readonly holders: readonly number[];
    /** Number of processes in which the calls ran. */
    readonly processes: number;
  };
}

export interface Lease {
  /** A key, or a column with its table. */
  readonly name: string;
  /** That key or table. */
  readonly source: string;
  readonly endMs: number;
}

export interface JobRecord {
  readonly unit: string;
  readonly name: string;
  readonly lane: number;
  readonly error: string | null;
  /** False for the callback of a timer that has returned no promise. */
  readonly isJob: boolean;
  /** True if it has started while the call of its lane was waiting. */
  readonly isInCall: boolean;
}

export interface UnitState extends Pick<Run, 'rows' | 'keys' | 'effects' | 'answers' | 'ms'> {
  /** The queue, name and data of each unit that can start, in the order of its choice. */
  readonly contents: readonly string[];
}

export interface LaterCall extends CallPlan {
  /** Two answers, because the call runs twice, one run after the other. */
  readonly answers: readonly Answer[];
  readonly effects: readonly string[];
  readonly steps: readonly Step[];
}

export interface Run {
  readonly calls: readonly CallPlan[];
  /** The answer of each caller. Null if it did not run, or never ended. */
  readonly answers: readonly (Answer | null)[];
  readonly effects: readonly string[];
  readonly rows: readonly TableChanges[];
  readonly keys: readonly KeyChange[];
  /** Extra calls that ran after the test case. They reveal what it left behind in Redis or in PostgreSQL sessions. */
  readonly later: readonly LaterCall[];
  /** The message of `check`. Null if it passed or did not run. */
  readonly failedCheck: string | null;
  readonly steps: readonly Step[];
  readonly trips: readonly Trip[];
  readonly jobs: readonly JobRecord[];
  /** In a run of single units: the units that could start at each point, the chosen one first. */
  readonly choices: readonly (readonly string[])[];
  /** With the option `recordsStates`: the state before each of these choices. */
  readonly states?: readonly UnitState[];
  /** True if work that was kept from a file or a program can have changed the outcome. */
  readonly isCutShort?: boolean;
  /** In such a run, the units that were left out. */
  readonly skipped: readonly string[];
  /** The leases that have ended while a call was working. Only recorded with `findsLeases` or `isTraced`. */
  readonly expired: readonly Lease[];
  readonly forks: readonly Fork[];
  readonly standstills: readonly Standstill[];
  /** The name of a call that never ended. */
  readonly hanging: string | null;
  /** An error that nobody has handled, and that would have ended the process. */
  readonly crash: string | null;
  /** The injected fault, the number of steps before it, and the time that was skipped for it. Null without a fault. */
  readonly fault: { readonly kind: CallFault; readonly at: number; readonly forMs: number } | null;
  /** Number of steps before each switch that was made. */
  readonly switchedAt: readonly number[];
  /** Number of steps before B was called a second time. Null if it was called once. */
  readonly retriedAt: number | null;
  /** True if background work, which belongs to no call, has written something or caused an effect. */
  readonly hasBackground: boolean;
  /** True if a connection still has a transaction or a lock after the calls. */
  readonly isHolding: boolean;
  /** True if the calls have taken a value from a sequence of PostgreSQL. */
  readonly usesSequences: boolean;
  /** The most connections to PostgreSQL that one process has had open. */
  readonly connections: number;
  /** Virtual time that the calls took. */
  readonly ms: number;
  /** The first and the last time that the app's clock has shown, in ms since 1970. */
  readonly clock: readonly [from: number, to: number];
}

/** Returns the message of a call that has thrown, or a text such as "status 500". Null if the call has succeeded. */
export const failureOf = ({ error, value }: Answer): string | null => error ?? serverErrorIn(value);

/** Says why a run has not ended. */
export const hangText = ({ hanging, crash, ms }: Pick<Run, 'hanging' | 'crash' | 'ms'>): string =>
  crash === null
    ? `${hanging} ${ms < 60_000 ? 'never ends' : `has not ended after ${Math.round(ms / 60_000)} minutes`}`
    : `${hanging} does not end after an unhandled error ("${crash}")`;

/** Returns whether a write has changed something, or a request has got its lock. */
export const hasTakenEffect = ({ result }: Step): boolean => result?.hasChanged ?? result?.isEmpty === false;
