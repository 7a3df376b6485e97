/** Records a story in virtual time as a drawing: who had the lock, what each server knew, and what happened. */
import type { Scene, SceneBar, SceneLane, SceneMark, SceneStep, SceneTone } from '../../contract/index.js';
import type { Network } from './network.js';
import type { VirtualTime } from './virtual-time.js';

/** A bar that can still become longer or shorter. */
export type OpenBar = { -readonly [Key in keyof SceneBar]: SceneBar[Key] };

export class SceneRecorder {
  readonly #bars: OpenBar[] = [];
  readonly #marks: SceneMark[] = [];
  readonly #steps: SceneStep[] = [];
  /** The bar that shows the current lock on each server. */
  readonly #stored = new Map<Network, OpenBar>();

  constructor(
    private readonly time: VirtualTime,
    private readonly lanes: readonly SceneLane[],
    /** The key in which the lock is stored. Null if there is none. */
    private readonly lockKey: string | null,
  ) {}

  /** Begins a bar that lasts until `untilMs`, or until somebody changes its end. */
  begin(kind: SceneBar['kind'], lane: number, untilMs = Infinity, of = lane): OpenBar {
    const bar = { kind, lane, of, fromMs: this.time.nowMs, untilMs };
    this.#bars.push(bar);
    return bar;
  }

  mark(lane: number, text: string, tone: SceneTone, from?: number): void {
    this.#marks.push({ lane, atMs: this.time.nowMs, text, tone, ...(from === undefined ? {} : { from }) });
  }

  step(text: string, tone: SceneTone = 'plain'): void {
    this.#steps.push({ atMs: this.time.nowMs, text, tone });
  }

  /** Asks a server whether it still knows the lock. `by`: the lane of the client that has just sent a command. */
  look(server: Network, lane: number, by: number): void {
    const { nowMs } = this.time;
    const untilMs = nowMs + server.leftMs(this.lockKey);
    const known = this.#stored.get(server);
    const isKnown = known !== undefined && known.untilMs > nowMs;
    // The server counts in whole milliseconds.
    if (isKnown && Math.abs(known.untilMs - untilMs) < 2) return;
    if (isKnown) known.untilMs = nowMs;
    if (untilMs > nowMs) this.#stored.set(server, this.begin('stored', lane, untilMs, by));
  }

  /** Returns the number of servers that know that this client has the lock. */
  countStoredBy(lane: number): number {
    return [...this.#stored.values()].filter(({ of, untilMs }) => of === lane && untilMs > this.time.nowMs).length;
  }

  scene(): Scene {
    return { ...this.#drawing(), steps: this.#steps.map((step) => ({ ...step, atMs: Math.round(step.atMs) })) };
  }

  #drawing(): Omit<Scene, 'steps'> {
    const endMs = Math.round(this.time.nowMs);
    return {
      endMs,
      lanes: this.lanes,
      bars: this.#bars
        .filter(({ fromMs, untilMs }) => fromMs < Math.min(untilMs, endMs))
        .map((bar) => ({
          ...bar,
          fromMs: Math.round(bar.fromMs),
          untilMs: Math.round(Math.min(bar.untilMs, endMs)),
        })),
      marks: this.#marks.map((mark) => ({ ...mark, atMs: Math.round(mark.atMs) })),
    };
  }
}
