/** Counts what other clients acquired while a client asked for the lock in vain. */
import { rowFlags, type GrantRows } from '../../contract/index.js';
import type { LosingStreak } from '../../rules/starvation.js';
import type { UnservedSpan } from '../record/unserved-spans.js';

interface KeyCounts {
  acquires: number;
  handoffs: number;
  holder: number;
}

interface Streak {
  readonly ms: number;
  acquires: number;
  handoffs: number;
}

/** At the start of a streak, its key's counts so far are subtracted. At its end, they are added. */
interface Edge {
  readonly atNs: number;
  readonly sign: 1 | -1;
  readonly streak: Streak;
  readonly counts: KeyCounts;
}

/** It must read the acquires in time order. */
export class LosingStreaks {
  readonly #streaksOf = new Map<number, Streak[]>();
  readonly #countsOf = new Map<number, KeyCounts>();
  /** The edges that are still ahead, the latest first. */
  readonly #edges: Edge[] = [];

  /** Only the part of each span between `fromNs` and `toNs` counts. */
  constructor(spans: readonly UnservedSpan[], fromNs: number, toNs: number) {
    for (const { client, key, sinceNs, untilNs } of spans) {
      const [startNs, endNs] = [Math.max(sinceNs, fromNs), Math.min(untilNs, toNs)];
      if (endNs <= startNs) continue;
      const streak = { ms: (endNs - startNs) / 1e6, acquires: 0, handoffs: 0 };
      const counts = this.#countsOf.getOrInsert(key, { acquires: 0, handoffs: 0, holder: -1 });
      this.#streaksOf.getOrInsert(client, []).push(streak);
      this.#edges.push({ atNs: startNs, sign: -1, streak, counts }, { atNs: endNs, sign: 1, streak, counts });
    }
    this.#edges.sort((a, b) => b.atNs - a.atNs);
  }

  rows({ count, flags, key, contender, enterNs }: GrantRows): void {
    for (let row = 0; row < count; row += 1) {
      const counts = this.#countsOf.get(key[row]);
      if (counts === undefined || (flags[row] & rowFlags.unknown) !== 0) continue;
      this.#passEdgesUntil(enterNs[row]);
      counts.acquires += 1;
      if (counts.holder >= 0 && counts.holder !== contender[row]) counts.handoffs += 1;
      counts.holder = contender[row];
    }
  }

  /** Returns the streaks of one client. Call it after the last acquire. */
  of(client: number): readonly LosingStreak[] {
    this.#passEdgesUntil(Infinity);
    return this.#streaksOf.get(client) ?? [];
  }

  #passEdgesUntil(ns: number): void {
    const edges = this.#edges;
    for (let edge = edges.at(-1); edge !== undefined && edge.atNs <= ns; edge = edges.at(-1)) {
      edges.pop();
      const { sign, streak, counts } = edge;
      streak.acquires += sign * counts.acquires;
      streak.handoffs += sign * counts.handoffs;
    }
  }
}
