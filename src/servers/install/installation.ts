import { execFileSync } from 'node:child_process';
import { withLibraries } from '../program-binary.js';
import type { NewestRequest } from './apt-newest.js';

/** A program that `lockbench doctor --install` downloads if `find` returns null. */
export interface Download {
  readonly name: string;
  find(): unknown;
  unpack(): Promise<{ readonly path: string }>;
}

/** Tells `lockbench doctor` how to find and to install the servers of one backend. */
export interface Installation {
  /** Name of the server in the output of `lockbench doctor`. */
  readonly title: string;
  /** Returns the path and the version of the installed server, or the reason why none was found. May throw. */
  describe(): { readonly found: string } | { readonly missing: string };
  /** Returns installation instructions for a user who does not have the server. */
  advice(): string;
  readonly downloads: readonly Download[];
  /** Servers to download from Debian unstable or experimental, in addition to the system's own version. */
  readonly newest: readonly NewestRequest[];
}

/** Returns the version that a program of Redis or PostgreSQL prints for `--version`. */
export function versionOf(path: string, libraryPath: string | null): string {
  const env = { ...process.env, ...withLibraries(libraryPath) };
  try {
    const output = execFileSync(path, ['--version'], { encoding: 'utf8', timeout: 2000, env });
    return /v=(\S+)/.exec(output)?.[1] ?? /\) (\S+)/.exec(output)?.[1] ?? '';
  } catch {
    return '(does not start)';
  }
}
