/** An npm package whose version differs between a git revision and the work tree. */
export interface PackageChange {
  readonly name: string;
  /** The version that is installed in the copy of the git revision. Null if the package is missing there. */
  readonly baseline: string | null;
  readonly candidate: string | null;
}
