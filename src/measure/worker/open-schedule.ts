/**
 * The planned requests of one worker in an open loop. If a fault kills a worker, the other workers take over its
 * requests, so that the rate stays the same. They compute the same start times again from the seed.
 */
import type { Arrivals } from '../../contract/index.js';

/** Selects the requests number `next`, `next + step`, `next + 2 * step` and so on of one worker's original schedule. */
interface Selection {
  readonly worker: number;
  readonly startMs: number;
  readonly next: number;
  readonly step: number;
}

export interface UnsentRequests {
  /** Start times for which idle clients were already waiting. */
  readonly dueMs: readonly number[];
  readonly selections: readonly Selection[];
}

/** Returns one of `count` equal parts of the requests. */
export function partOf({ dueMs, selections }: UnsentRequests, part: number, count: number): UnsentRequests {
  return {
    dueMs: dueMs.filter((_, at) => at % count === part),
    selections: selections.map((one) => ({ ...one, next: one.next + part * one.step, step: count * one.step })),
  };
}

class SelectedArrivals {
  dueMs = 0;
  #index = -1;

  constructor(
    private readonly selection: Selection,
    private readonly arrivals: Arrivals,
  ) {
    this.advance(selection.next + 1);
  }

  advance(count = this.selection.step): void {
    for (let i = 0; i < count; i += 1) this.dueMs = this.arrivals.nextMs(this.dueMs);
    this.#index += count;
  }

  get rest(): Selection {
    return { ...this.selection, next: this.#index };
  }
}

export class OpenSchedule implements Arrivals {
  readonly #sources: SelectedArrivals[] = [];
  /** Single start times, the latest first. */
  #dueMs: number[] = [];

  /** @param arrivalsOf Returns the original schedule of a worker, from its first request. */
  constructor(
    worker: number,
    startMs: number,
    private readonly arrivalsOf: (worker: number, startMs: number) => Arrivals,
  ) {
    this.add({ dueMs: [], selections: [{ worker, startMs, next: 0, step: 1 }] });
  }

  add({ dueMs, selections }: UnsentRequests): void {
    this.#dueMs = [...this.#dueMs, ...dueMs].sort((a, b) => b - a);
    for (const one of selections)
      this.#sources.push(new SelectedArrivals(one, this.arrivalsOf(one.worker, one.startMs)));
  }

  nextMs(): number {
    let first = this.#sources[0];
    for (const source of this.#sources) if (source.dueMs < first.dueMs) first = source;
    const { dueMs } = first;
    const singleMs = this.#dueMs.at(-1) ?? Infinity;
    if (singleMs <= dueMs) this.#dueMs.pop();
    else first.advance();
    return Math.min(singleMs, dueMs);
  }

  missed(untilMs: number): readonly number[] {
    const missed: number[] = [];
    let ms = this.nextMs();
    for (; ms < untilMs; ms = this.nextMs()) missed.push(ms);
    this.#dueMs.push(ms);
    return missed;
  }

  get unsent(): UnsentRequests {
    return { dueMs: [...this.#dueMs], selections: this.#sources.map(({ rest }) => rest) };
  }
}
