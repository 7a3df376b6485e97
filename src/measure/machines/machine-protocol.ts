/**
 * Messages between the machine that runs a benchmark and the other machines, which run its workers. Each machine has a
 * list of its own on the coordinating Redis server.
 */
import { deserialize, serialize } from 'node:v8';
import type { ClockReading } from './coordinator.js';
import type { FromWorker } from '../worker/protocol.js';
import type { ToProcess } from '../worker/start-workers.js';

/** Redis list on which idle machines wait for work. Each message invites one machine to a benchmark run. */
export const invitations = 'lockbench:invitations';

/**
 * Asks an idle machine to join a run. The invitation and its answer use JSON, so all lockbench versions can read them.
 */
export interface Invitation {
  /** Key prefix of all Redis lists of this run. */
  readonly run: string;
  readonly version: string;
}

export interface Joined {
  readonly machine: string;
  readonly name: string;
  readonly version: string;
  readonly clock: ClockReading;
}

export const joinedList = (run: string): string => `${run}:joined`;
export const runList = (run: string): string => `${run}:run`;
export const machineList = (run: string, machine: string): string => `${run}:${machine}`;

export type ToMachine =
  | {
      readonly kind: 'start';
      readonly process: number;
      /** Clock offset in ns: the coordinating Redis server's time minus the main machine's time. */
      readonly aheadNs: number;
    }
  | { readonly kind: 'tell'; readonly process: number; readonly message: ToProcess }
  | { readonly kind: 'kill'; readonly process: number }
  /** The run has ended. The machine then waits for the next one. */
  | { readonly kind: 'end' };

export type FromMachine = { readonly machine: string } & (
  | { readonly kind: 'alive' }
  | { readonly kind: 'told'; readonly process: number; readonly message: FromWorker }
  /** A part of the recorded lock operations of a worker, compressed. */
  | { readonly kind: 'records'; readonly process: number; readonly bytes: Uint8Array }
  | { readonly kind: 'ended'; readonly process: number; readonly reason: string }
  /** Shortest round trip to each server in microseconds, by address. Null if the server did not answer. */
  | { readonly kind: 'round-trips'; readonly us: Readonly<Record<string, number | null>> }
  | { readonly kind: 'left'; readonly reason: string }
);

export function pack(message: ToMachine | FromMachine): Buffer {
  return serialize(message);
}

export function unpack<T extends ToMachine | FromMachine>(bytes: Buffer): T {
  return deserialize(bytes) as T;
}
