/** Counts the commands, round trips and errors of a lock library from npm. A Lua script counts as one command. */
import type { Failure, NodeFailure } from '../../contract/index.js';
import type { Meter } from '../shared/client.js';
import { FailureCounts } from '../shared/failure-counts.js';

export class LibraryMeter implements Meter {
  commands = 0;
  roundTrips = 0;
  /** The answers NOSCRIPT, which `failed()` leaves out. */
  unknownScripts = 0;
  /** False in an unwatched round. Failed commands are then seen only by the library. */
  isFollowing = true;
  readonly #failures: FailureCounts[] = [];
  /**
   * Text of the last command sent. Each reply resets it to null. Sending the same command to several servers in
   * parallel counts as one round trip.
   */
  #fanOut: string | null = null;
  #isPaused = false;

  follow(isOn: boolean): void {
    this.isFollowing = isOn;
  }

  addNode(): void {
    this.#failures.push(new FailureCounts());
  }

  sent(text: string, commands = 1): void {
    if (this.#isPaused) return;
    this.commands += commands;
    if (text === this.#fanOut) return;
    this.#fanOut = text;
    this.roundTrips += 1;
  }

  answered(): void {
    this.#fanOut = null;
  }

  failedWith(node: number, failure: Failure): void {
    if (failure.code === 'NOSCRIPT') this.unknownScripts += 1;
    this.#failures[node]!.add(failure);
  }

  uncounted<T>(send: () => T): T {
    this.#isPaused = true;
    try {
      return send();
    } finally {
      this.#isPaused = false;
    }
  }

  /** Returns, for each server, how many commands got no answer, or an error such as CLUSTERDOWN. */
  failed(): readonly number[] {
    return this.#failures.map(({ total }) => total);
  }

  failures(): readonly NodeFailure[] {
    return this.#failures.flatMap((counts, node) => counts.list(node));
  }
}

export interface CountedClient {
  readonly client: unknown;
  isUp(): boolean;
  /** Sends PING. Redis answers in order, so the reply comes after the replies to all earlier commands. */
  ping(): Promise<unknown>;
  destroy(): void;
}

export interface WatchedEvents {
  up(): void;
  refused(reason: string): void;
}

export const credentialErrors = /\b(NOAUTH|WRONGPASS|NOPERM)\b|invalid password|invalid username-password/i;

/** Returns the delay in ms before the next connection attempt. The delay doubles after each attempt, up to `lastMs`. */
export function backoffMs([firstMs, lastMs]: readonly [number, number], attempt: number): number {
  return Math.min(lastMs, firstMs * 2 ** Math.min(Math.max(0, attempt), 20));
}
