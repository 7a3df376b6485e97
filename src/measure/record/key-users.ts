/**
 * Records which keys the clients hold or want. Many locks throw when their key is busy, and only these records tell
 * such an error from one on a free key. Times are in ms since the origin of the round.
 */
import { nowNs } from '../../base/clock.js';
import { controlOf, keyColumns, windowIndex, type KeyColumns, type SharedBuffers } from './shared.js';

/** A lock may finish its release in the background, so a key counts as used for this long afterwards. */
const releaseGraceMs = 10;
const never = 0x7fffffff;

export interface KeyUsersSetup {
  /** False if clients without access to this memory can hold the same keys. Any key may then be busy. */
  readonly seesAllClients: boolean;
  /** The longest added delay to a server. */
  readonly latencyMs: number;
  /** How long a key can stay on the servers if it was not released. */
  readonly leaseMs: number;
  /** True if the lock keeps its key after each release. */
  readonly isKeptAfterJob: boolean;
}

export class KeyUsers {
  readonly #keys: KeyColumns;
  readonly #originNs: number;

  constructor(
    buffers: SharedBuffers,
    private readonly setup: KeyUsersSetup,
  ) {
    this.#keys = keyColumns(buffers);
    this.#originNs = controlOf(buffers).window[windowIndex.originNs];
  }

  requested(key: number): void {
    Atomics.add(this.#keys.users, key, 1);
  }

  /** Records the end of a request: its release, or its failure. */
  ended(key: number, client: number): void {
    const { users, lastUser, usedUntil } = this.#keys;
    Atomics.store(usedUntil, key, this.#msAfter(nowNs(), releaseGraceMs + this.setup.latencyMs));
    Atomics.store(lastUser, key, client + 1);
    Atomics.sub(users, key, 1);
  }

  released(key: number, client: number, isConfirmed: boolean): void {
    // A key that the servers keep without a holder blocks every client, including this one.
    if (!isConfirmed || this.setup.isKeptAfterJob)
      Atomics.store(this.#keys.remainsUntil, key, this.#msAfter(nowNs(), this.setup.leaseMs));
    this.ended(key, client);
  }

  /** Returns whether a key that `client` is requesting may have been busy at any time since `sinceNs`. */
  wasBusy(key: number, client: number, sinceNs: number): boolean {
    const { users, lastUser, usedUntil, remainsUntil } = this.#keys;
    if (!this.setup.seesAllClients || Atomics.load(users, key) > 1) return true;
    const sinceMs = Math.max(1, this.#msAfter(sinceNs, 0));
    if (Atomics.load(remainsUntil, key) >= sinceMs) return true;
    return Atomics.load(lastUser, key) !== client + 1 && Atomics.load(usedUntil, key) >= sinceMs;
  }

  #msAfter(ns: number, ms: number): number {
    return Math.min(never, Math.ceil((ns - this.#originNs) / 1e6 + ms));
  }
}
