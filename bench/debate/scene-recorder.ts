/** Records a simulation as a timeline chart. The chart has one row for each client and each server. */
import type { Scene, SceneBar, SceneLane, SceneMark, SceneStep, SceneTone } from '../../src/contract/index.js';
import type { Network } from '../../src/verify/virtual-time/network.js';
import type { VirtualTime } from '../../src/verify/virtual-time/virtual-time.js';

/** A mutable `SceneBar`: one time span in the timeline chart. */
export type OpenBar = { -readonly [Key in keyof SceneBar]: SceneBar[Key] };

export class SceneRecorder {
  readonly #bars: OpenBar[] = [];
  readonly #marks: SceneMark[] = [];
  readonly #steps: SceneStep[] = [];
  /** For each server, the time span during which it stores the current lock. */
  readonly #stored = new Map<Network, OpenBar>();

  constructor(
    private readonly time: VirtualTime,
    private readonly lanes: readonly SceneLane[],
    /** The key in which the lock is stored. Null if there is none. */
    private readonly lockKey: string | null,
  ) {}

  /** Adds a time span to the chart, from now until `untilMs`. The caller may modify the returned object. */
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

  /**
   * Reads the lock's expiry time from a server, and updates the server's row in the chart.
   * @param by Row index of the client that sent the last command.
   */
  look(server: Network, lane: number, by: number): void {
    const { nowMs } = this.time;
    const untilMs = nowMs + server.leftMs(this.lockKey);
    const known = this.#stored.get(server);
    const isKnown = known !== undefined && known.untilMs > nowMs;
    // Ignores differences below 2 ms, because the server rounds expiry times to whole milliseconds.
    if (isKnown && Math.abs(known.untilMs - untilMs) < 2) return;
    if (isKnown) known.untilMs = nowMs;
    if (untilMs > nowMs) this.#stored.set(server, this.begin('stored', lane, untilMs, by));
  }

  /** Returns how many servers currently store a client's lock. `lane` is the client's row index in the chart. */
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
