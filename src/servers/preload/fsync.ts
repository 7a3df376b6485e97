/**
 * Simulates slow disks and power failures. For a power failure, lockbench removes all data that the server had not
 * synced. Killing the server is not enough, because the operating system would still write that data to disk.
 */
import { readdirSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { findCompiler } from './compile.js';
import type { ShimAvailability } from './clock.js';
import { fsyncFileVariable, fsyncSlots } from './fsync-source.js';
import { SharedFile } from './shared-file.js';

export function fsyncShimAvailable(): ShimAvailability {
  if (process.platform !== 'linux')
    return { available: false, reason: 'lockbench can simulate slow disks and power failures only on Linux' };
  const compiler = findCompiler();
  return compiler.found ? { available: true, how: 'compiler' } : { available: false, reason: compiler.reason };
}

const offsets = { pid: 0, overflow: 1, delayMs: 2, delayed: 3, slots: 4 } as const;
const slotWords = 4;
const tableWords = offsets.slots + fsyncSlots * slotWords;

interface SyncedFile {
  readonly device: bigint;
  readonly sizeBytes: bigint;
  readonly syncedAtNs: bigint;
}

export class SyncTable {
  readonly #file: SharedFile;
  #delayMs = 0;

  constructor(
    readonly library: string,
    file: string,
  ) {
    this.#file = new SharedFile(file, tableWords * 8);
  }

  get env(): Readonly<Record<string, string>> {
    return { [fsyncFileVariable]: this.#file.path };
  }

  isLoadedIn(pid: number): boolean {
    return this.#file.read(0, 1)[offsets.pid] === BigInt(pid);
  }

  /** Delays each fsync call of the server by `ms`. Returns how many calls have been delayed so far. */
  delay(ms: number): number {
    this.#delayMs = ms;
    this.#file.write(offsets.delayMs * 8, BigInt64Array.of(BigInt(Math.round(ms))));
    return Number(this.#file.read(offsets.delayed * 8, 1)[0]);
  }

  /** Returns why the list of synced files may be incomplete, or null if it is complete. */
  incompleteReason(): string | null {
    const words = this.#file.read(0, tableWords);
    if (words[offsets.overflow] !== 0n)
      return `the server saved more than ${fsyncSlots} files to disk (fsync), and lockbench cannot track so many`;
    return words[offsets.slots] === 0n ? 'the server has not saved any file to disk (fsync)' : null;
  }

  /**
   * Deletes all records of synced files. Call this function after the files of a server were deleted, because new files
   * may get the same inode numbers.
   */
  forget(): void {
    this.#file.clear();
    this.delay(this.#delayMs);
  }

  /**
   * Removes all data in `folder` that was not synced to disk, and returns the number of removed bytes. The server must
   * not be running.
   */
  discardUnsyncedData(folder: string): number {
    const synced = this.#entries();
    const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    let lostBytes = 0;
    for (const path of paths) {
      const { dev, ino, size, birthtimeNs } = statSync(path, { bigint: true });
      const entry = synced.get(ino);
      // Inode numbers are reused. Ignores a record that is older than the file, because it describes a deleted file.
      const known = entry?.device === dev && birthtimeNs <= entry.syncedAtNs ? entry.sizeBytes : null;
      const keptBytes = known ?? (isAppendLog(path) ? 0n : size);
      if (keptBytes >= size) continue;
      truncateSync(path, Number(keptBytes));
      lostBytes += Number(size - keptBytes);
    }
    return lostBytes;
  }

  #entries(): ReadonlyMap<bigint, SyncedFile> {
    const words = this.#file.read(0, tableWords);
    const found = new Map<bigint, SyncedFile>();
    for (let i = offsets.slots; i < tableWords; i += slotWords) {
      const [inode, device, sizeBytes, syncedAtNs] = words.subarray(i, i + slotWords);
      if (inode !== 0n) found.set(inode!, { device: device!, sizeBytes: sizeBytes!, syncedAtNs: syncedAtNs! });
    }
    return found;
  }
}

/** Returns true for Redis's append-only file (AOF). Redis syncs all its other files before it uses them. */
function isAppendLog(path: string): boolean {
  return path.endsWith('.aof') && !path.endsWith('.base.aof');
}
