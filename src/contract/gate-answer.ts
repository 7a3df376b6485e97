/** The answer of a comparison with main or with a stored run. The exit code also depends on `--accept` and thresholds. */
export interface GateAnswer {
  readonly verdict: 'worse' | 'no worse' | 'not compared';
  readonly compared: readonly string[];
  /** The parts that should have been compared, but have no result. */
  readonly notDecided: readonly string[];
  /** The parts that the options, the kind of lock or an earlier failure leave out. */
  readonly leftOut: readonly string[];
}
