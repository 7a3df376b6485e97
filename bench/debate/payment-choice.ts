/** Types for a simulated example in which two workers try to charge a customer for the same bill. */
import type { Scene } from '../../src/contract/scene.js';

/**
 * The moment at which the first worker (A) stalls.
 * - before-charge: immediately before it charges the customer
 * - before-answer: while the servers reply to its acquire
 */
export type WorkerTrouble = 'none' | 'before-charge' | 'before-answer';

/**
 * The server failure that happens while the first worker (A) holds the lock.
 * - clock: the server's clock jumps ahead
 * - restart: the server restarts immediately, without its data
 * - away: the server restarts without its data, but only after all leases have expired
 * - replica: a replica that has not received the lock yet takes over
 */
export type ServerTrouble = 'none' | 'clock' | 'restart' | 'away' | 'replica';

export interface PaymentChoice {
  readonly worker: WorkerTrouble;
  readonly server: ServerTrouble;
  /** True if the simulated bank rejects charges with an outdated fencing token. */
  readonly checksTokens: boolean;
}

export interface PaymentStory {
  /** The amount that the customer pays, in dollars. One bill is $20. */
  readonly paid: number;
  /** True if the simulated bank rejected a charge, because its fencing token was outdated. */
  readonly hasRefusal: boolean;
  readonly scene: Scene;
}

export const billDollars = 20;
