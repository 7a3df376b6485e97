/** Data for the animated timeline of one test case. It shows lock holders, server state and injected faults. */

export interface SceneLane {
  readonly name: string;
  readonly kind: 'client' | 'server' | 'storage';
}

/**
 * A bar in the timeline chart of a test case. `lane` is the row of the chart, as an index in `Scene.lanes`. The
 * kinds of bars are:
 * - asks: a client is requesting the lock
 * - holds: a client holds the lock
 * - late: a client keeps working after its lease has ended
 * - pause: a process is paused
 * - stored: a server stores the lock. The field `of` is the row of the client that owns the lock
 */
export interface SceneBar {
  readonly lane: number;
  readonly kind: 'asks' | 'holds' | 'late' | 'pause' | 'stored';
  readonly of: number;
  readonly fromMs: number;
  readonly untilMs: number;
}

/**
 * How an event on the timeline is highlighted.
 * - plain: an ordinary event
 * - trouble: an injected failure
 * - bad: the event caused damage or broke the lock
 * - good: the event prevented damage
 */
export type SceneTone = 'plain' | 'trouble' | 'bad' | 'good';

/** A labelled event on the timeline. `from` is the lane of the client that caused the event. */
export interface SceneMark {
  readonly lane: number;
  readonly atMs: number;
  readonly text: string;
  readonly tone: SceneTone;
  readonly from?: number;
}

/** A caption that appears above the animated timeline at the time `atMs`. */
export interface SceneStep {
  readonly atMs: number;
  readonly text: string;
  readonly tone: SceneTone;
}

export interface Scene {
  readonly endMs: number;
  readonly lanes: readonly SceneLane[];
  readonly bars: readonly SceneBar[];
  readonly marks: readonly SceneMark[];
  readonly steps: readonly SceneStep[];
}
