/** The verdict of one lock's run, apart from its thresholds, and what limits the meaning of its metrics. */
export interface RunAssessment {
  /**
   * - failed: a check found a violation (exit code 5)
   * - invalid: the measurement cannot be trusted (exit code 6)
   * - untested: the run is valid, but could not have shown a violation (exit code 0)
   * - passed: no violation was found (exit code 0)
   */
  readonly outcome: 'failed' | 'invalid' | 'untested' | 'passed';
  /** The failed check, or an identifier such as `no-cpu` or `one-client`. Null if the run passed. */
  readonly reason: string | null;
  /** Number of successful acquires that were checked, including the warm-up, the drain and the late-release phase. */
  readonly checkedAcquires: number;
  /** Share of all requests that were still open at the end, from 0 to 1. Null without a request. */
  readonly openShare: number | null;
  /** The metrics whose values are only lower bounds, because the run ended first. */
  readonly lowerBounds: readonly string[];
  /** True if an outage lasted until the end of the run. */
  readonly neverRecovered: boolean;
}
