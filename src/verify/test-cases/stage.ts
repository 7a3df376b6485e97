/** Interfaces between a test case and the environment that runs it: a simulation, or real processes. */
import type { LockError } from '../../user-code/user-code.js';
import type { CallEvent, CallOrder } from './call.js';
import type { Fate, Request, Sender } from './history.js';

/**
 * Controls the clock, the client processes and the servers of a test. Process numbers start at 1, server numbers at 0.
 */
export interface Stage {
  readonly isVirtual: boolean;
  nowMs(): number;
  /** Calls `run` after `ms` milliseconds. Returns a function that cancels the timer. */
  after(ms: number, run: () => void): () => void;
  /** Starts a client process and initialises the lock under test in it. */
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
  /** Breaks all connections from a process to a server, and returns how many there were. */
  disconnect(process: number, server: number): number;
  forgetScripts(server: number): void;
  /** Makes a server report its uptime as if it restarted in `ms` milliseconds. */
  restarts?(server: number, ms: number): void;
  /** Injects faults into the servers themselves. Null in real time, because concurrent tests share the servers. */
  readonly servers: ServerFaults | null;
}

export interface ServerFaults {
  /** Discards the server's writes of the last `ms` milliseconds. Infinity discards all data. */
  loseData(server: number, ms: number): void;
  setClock(server: number, aheadMs: number, rate: number): void;
  freeze(server: number, ms: number): void;
  /** Disconnects a replica from the primary. */
  dropReplica(): void;
  /** Promotes a replica to primary. The replica lacks the writes of the last `ms` milliseconds. */
  promote(ms: number): void;
}

/** Receives events from the test environment, such as requests, crashes and key changes. */
export interface StageListener {
  opened(process: number): void;
  /** Called when an unhandled error has ended a client process. */
  crashed(process: number, error: LockError): void;
  /** Called when a process opens a connection. Returns false if the connection must be refused. */
  connects(process: number, server: number): boolean;
  /**
   * Called when a request reaches a server. Decides whether to drop, delay or refuse the request. Returns the decision
   * in `request.fate`, and the delay in `forMs`.
   */
  arrives(
    process: number,
    server: number,
    commands: Request['commands'],
    sender: Sender,
    fate?: Fate,
  ): { readonly request: Request; readonly forMs: number };
  /** Reports the reply to a command that only sets up a connection, such as AUTH. These commands are no requests. */
  greeted?(reply: string): void;
  /** Reports traffic that no proxy has seen, for the trace. */
  observed?(process: number, atMs: number, text: string): void;
  /**
   * Reports the current value and expiry time of a lock's key.
   * @param value Null if the key does not exist.
   * @param request The request that the server has just executed. Null if unknown.
   */
  sawKey(lock: number, server: number, value: string | null, endMs: number, request: Request | null): void;
  /** Called when a process could not run for a while because the machine was busy. */
  stalled(process: number, fromMs: number, untilMs: number): void;
}
