/** What one run of calls has done and left behind. The rule reads only this. */
import type { TableChanges } from '../../backends/postgres/postgres-snapshot.js';
import type { Place } from '../../base/user-code/user-code.js';
import type { CallPlan } from '../../contract/index.js';
import type { Answer } from './app/protocol.js';
import type { Access, Gate, GateRequest, Result } from './gates/gate.js';
import type { KeyChange } from './gates/redis-gate.js';
import type { CallFault } from './story.js';

/** A request or an effect of a call, before which the scheduler can switch to another call. */
export interface Step {
  readonly caller: number;
  readonly access: Access;
  /** Null for an effect. Its name is the target of `access`. */
  readonly server: Gate['server'] | null;
  /** Identifies the connection. 0 for an effect. */
  readonly connection: number;
  /** The commands with their arguments. Empty for an effect. */
  readonly commands: GateRequest['commands'];
  /** The same as a short text, or the name of the effect. */
  readonly text: string;
  readonly places: readonly Place[];
  /** Virtual time since the start of the story. */
  readonly atMs: number;
  /** Null until the reply has come. */
  result: Result | null;
  /** If the request had to wait for another call: the number of steps before its reply. */
  answeredAt?: number;
}

/** A moment at which another call could have gone on instead. */
export interface Fork {
  readonly caller: number;
  /** Number of steps that this call has done. */
  readonly step: number;
  /** Number of steps that all calls have done. */
  readonly at: number;
  /** True if the other call sleeps, so that time has to pass for it. */
  readonly isSleeping: boolean;
}

/** A time in which two or more calls were unfinished, and none ended. */
export interface Standstill {
  readonly ms: number;
  /** The call that ended first afterwards. Null if none did. */
  readonly ended: number | null;
  /** A key that two calls have asked for, and that expired meanwhile. */
  readonly expired: string | null;
  /** Number of steps when the calls had stood still for a second. */
  readonly at: number;
  /** The calls that have waited, and for what: a lock of the server, a retry, or something inside the process. */
  readonly waits: ReadonlyMap<number, 'server' | 'retry' | 'process'>;
  readonly pool: {
    /** Number of connections to PostgreSQL that were in use, and the package that has opened them. */
    readonly size: number;
    readonly library: string | null;
    /** The calls that had a transaction or a lock of a session open. */
    readonly holders: readonly number[];
    /** Number of processes in which the calls ran. */
    readonly processes: number;
  };
}

export interface LaterCall extends CallPlan {
  /** The call runs twice in a row. */
  readonly answers: readonly Answer[];
  readonly effects: readonly string[];
}

export interface Run {
  readonly calls: readonly CallPlan[];
  /** The answer of each caller. Null if it did not run, or never ended. */
  readonly answers: readonly (Answer | null)[];
  readonly effects: readonly string[];
  readonly rows: readonly TableChanges[];
  readonly keys: readonly KeyChange[];
  /** The calls that ran afterwards, to show what the story has left in Redis or in sessions. */
  readonly later: readonly LaterCall[];
  /** The message of `check`. Null if it passed or did not run. */
  readonly failedCheck: string | null;
  readonly steps: readonly Step[];
  readonly forks: readonly Fork[];
  readonly standstills: readonly Standstill[];
  /** The name of a call that never ended. */
  readonly hanging: string | null;
  /** An error that nobody has handled, and that would have ended the process. */
  readonly crash: string | null;
  /** Where the fault was injected, and how much time has passed for it. Null if it was not injected. */
  readonly fault: { readonly kind: CallFault; readonly at: number; readonly forMs: number } | null;
  /** Number of steps before each switch that was made. */
  readonly switchedAt: readonly number[];
  /** True if work in the background has written something. */
  readonly hasBackground: boolean;
  /** True if a connection still has a transaction or a lock after the calls. */
  readonly isHolding: boolean;
  /** The most connections to PostgreSQL that one process has had open. */
  readonly connections: number;
  /** Virtual time that the calls took. */
  readonly ms: number;
  /** The first and the last time that the app's clock has shown, in ms since 1970. */
  readonly clock: readonly [from: number, to: number];
}
