/** The interface between a story and the place in which it is played: virtual time, or real processes. */
import type { LockError } from '../../base/user-code/user-code.js';
import type { CallEvent, CallOrder } from './call.js';
import type { Fate, Request, Sender } from './history.js';

export interface StoredKey {
  readonly name: string;
  /** Null if the key never expires. */
  readonly expiresInMs: number | null;
}

/** Processes are numbered from 1, and servers from 0. */
export interface Stage {
  readonly isVirtual: boolean;
  nowMs(): number;
  /** Returns a function that cancels the timer. */
  after(ms: number, run: () => void): () => void;
  /** Starts a process and opens its lock. */
  start(process: number): void;
  call(
    process: number,
    client: string,
    lock: number,
    order: Omit<CallOrder, 'name'>,
    report: (event: CallEvent) => void,
  ): void;
  pause(process: number, ms: number): void;
  kill(process: number): void;
  setClock(process: number, aheadMs: number): void;
  /** Breaks the connections of a process to a server, and returns their number. */
  disconnect(process: number, server: number): number;
  forgetScripts(server: number): void;
  /** Lets a server report that it has started after `ms`. */
  restarts?(server: number, ms: number): void;
  /** Null in real time, where the servers are shared with other stories. */
  readonly servers: ServerFaults | null;
}

export interface ServerFaults {
  /** Deletes the changes of the last `ms`. Infinity deletes all data. */
  loseData(server: number, ms: number): void;
  setClock(server: number, aheadMs: number, rate: number): void;
  freeze(server: number, ms: number): void;
  /** Lets a replica lose its connection to the primary. */
  dropReplica(): void;
  /** Lets a replica take over that has all changes except those of the last `ms`. */
  promote(ms: number): void;
}

/** A stage reports what it sees to this listener. */
export interface StageListener {
  opened(process: number): void;
  /** An error that nobody has handled has ended the process. */
  crashed(process: number, error: LockError): void;
  /** Returns false if the process cannot reach the server. */
  connects(process: number, server: number): boolean;
  /** The fate of the returned request says what the stage must do with it. `forMs`: how long it must hold it. */
  arrives(
    process: number,
    server: number,
    commands: Request['commands'],
    sender: Sender,
    fate?: Fate,
  ): { readonly request: Request; readonly forMs: number };
  /** `value`: null if there is no key. `request`: the request that the server has just executed, if that is known. */
  sawKey(lock: number, server: number, value: string | null, endMs: number, request: Request | null): void;
  /** The machine has kept a process from running. */
  stalled(process: number, fromMs: number, untilMs: number): void;
}
