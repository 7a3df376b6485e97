/**
 * Builds the libraries that fault injection needs inside a server process, for example to change its clock. The server
 * loads them through the environment variable LD_PRELOAD.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { LockbenchError } from '../../contract/index.js';
import { giveToServerUser } from '../server-user.js';
import { clockShimSource } from './clock-source.js';
import { clockShimAvailable, shimClock, type ServerClock, faketimeClock, findFaketime } from './clock.js';
import { compile } from './compile.js';
import { fsyncShimSource } from './fsync-source.js';
import { SyncTable } from './fsync.js';

export interface ShimNeeds {
  readonly clockShim?: boolean;
  readonly fsyncShim?: boolean;
}

export interface Shims {
  /** Environment variables that make the server load the libraries. Empty if no library is needed. */
  readonly env: Readonly<Record<string, string>>;
  readonly clock: ServerClock | null;
  readonly syncs: SyncTable | null;
}

const unloadableHint =
  'The system ignored the variable LD_PRELOAD. If the server program is linked statically, use another program. ' +
  'If the folder for temporary files is mounted with noexec, set TMPDIR to another folder.';

export class Preloads {
  readonly #folder: string;
  readonly #libraries = new Map<string, Promise<string>>();

  constructor(runFolder: string) {
    this.#folder = join(runFolder, 'shims');
  }

  /**
   * Compiles the libraries that change the clock or the disk of one server. Rejects with SERVER_FAILED if this is not
   * possible, for example without a C compiler.
   */
  async prepare(serverName: string, needs: ShimNeeds): Promise<Shims> {
    if (needs.clockShim !== true && needs.fsyncShim !== true) return { env: {}, clock: null, syncs: null };
    mkdirSync(this.#folder, { recursive: true });
    giveToServerUser(this.#folder);
    const file = join(this.#folder, serverName);
    const clock = needs.clockShim === true ? await this.#clock(`${file}.clock`) : null;
    const library = needs.fsyncShim === true ? await this.#library('fsync-shim', fsyncShimSource) : null;
    const syncs = library === null ? null : new SyncTable(library, `${file}.syncs`);
    const preload = [...(syncs === null ? [] : [syncs.library]), ...(clock?.preload ?? [])];
    return { env: { ...clock?.env, ...syncs?.env, LD_PRELOAD: preload.join(' ') }, clock, syncs };
  }

  async #clock(file: string): Promise<ServerClock> {
    const found = clockShimAvailable();
    if (!found.available)
      throw new LockbenchError('SERVER_FAILED', `the clocks of the servers cannot be changed: ${found.reason}`);
    if (found.how === 'libfaketime') return faketimeClock(findFaketime()!, file);
    return shimClock(await this.#library('clock-shim', clockShimSource), file);
  }

  /**
   * Compiles a library and returns its path. The path is relative, because an absolute path may contain spaces, and
   * LD_PRELOAD does not allow spaces.
   */
  async #library(name: string, source: string): Promise<string> {
    giveToServerUser(await this.#libraries.getOrInsertComputed(name, () => compile(this.#folder, name, source)));
    return `../shims/${name}.so`;
  }
}

/** Rethrows a server's startup error. Adds a hint if libfaketime is in use, because it crashes Redis 8 and Valkey 9. */
export function explainFailure({ clock }: Shims, error: Error): never {
  if (clock?.file.how !== 'libfaketime') throw error;
  throw new LockbenchError(
    'SERVER_FAILED',
    error.message,
    'Newer versions of Redis and Valkey do not start with libfaketime. To change their clocks, install a C compiler. lockbench then uses its own library.',
  );
}

export function verifyLoaded({ clock, syncs }: Shims, serverName: string, pid: number): void {
  for (const [shim, what] of [
    [clock, 'change the clock of a server'],
    [syncs, 'simulate a slow disk or a power failure'],
  ] as const) {
    if (shim === null || shim.isLoadedIn(pid)) continue;
    throw new LockbenchError(
      'SERVER_FAILED',
      `${serverName} did not load the library that lockbench needs to ${what}`,
      unloadableHint,
    );
  }
}
