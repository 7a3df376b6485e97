/** The verdict of a comparison with main or a stored run. The exit code also depends on `--accept` and thresholds. */
export interface GateAnswer {
  readonly verdict: 'worse' | 'no worse' | 'not compared';
  readonly compared: readonly string[];
  /** The parts that should have been compared, but were inconclusive. */
  readonly notDecided: readonly string[];
  /** The parts that were skipped because of the options, the kind of lock or an earlier failure. */
  readonly leftOut: readonly string[];
}
