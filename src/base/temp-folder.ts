import { createHash } from 'node:crypto';
import {
  existsSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  rmSync,
  statfsSync,
  statSync,
} from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { LockbenchError } from '../contract/index.js';
import { wallClock } from './clock.js';

/**
 * Returns the absolute path of the system's temporary folder. Resolves symbolic links, because the path is compared
 * with real paths from the operating system. On macOS, TMPDIR contains such a link.
 */
export function systemTempFolder(): string {
  let problem = 'is not a folder';
  try {
    const folder = realpathSync.native(tmpdir());
    if (statSync(folder).isDirectory()) return folder;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    problem = code === 'ENOENT' ? 'does not exist' : `cannot be opened (${message})`;
  }
  throw new LockbenchError(
    'NOT_WRITABLE',
    `lockbench cannot write temporary files, because ${tmpdir()} ${problem}`,
    'Create this folder, or set the variable TMPDIR to another folder.',
  );
}

/** The file system type that Linux reports for tmpfs. */
const tmpfsType = 0x01021994;

export function isTempFolderInMemory(): boolean {
  return statfsSync(systemTempFolder()).type === tmpfsType;
}

/** Creates a new folder for temporary files, and returns its path. Its name begins with `prefix`. */
export function newTempFolder(prefix: string): string {
  return mkdtempSync(join(systemTempFolder(), prefix));
}

/** A folder counts as abandoned at this age if its process cannot be looked up, for example in another container. */
const abandonedAfterMs = 7 * 86_400_000;

/** Containers can share a folder, but a process ID is valid only in one of them. */
function hostTag(): string {
  const namespace = existsSync('/proc/self/ns/pid') ? readlinkSync('/proc/self/ns/pid') : '';
  return createHash('sha256').update(`${hostname()} ${namespace}`).digest('hex').slice(0, 8);
}

/** Returns the part of a folder's name that identifies this process. */
export function processTag(): string {
  return `${hostTag()}-${process.pid}`;
}

/**
 * Returns whether a folder belongs to this user, and to a process that has ended.
 * @param tag The end of the folder's name: a `processTag` and six random characters.
 */
export function isAbandoned(path: string, tag: string): boolean {
  const match = /^(?:(\w{8})-(\d+)-)?\w{6}$/.exec(tag);
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (match === null || stats?.isDirectory() !== true || stats.uid !== process.getuid?.()) return false;
  if (match[1] === hostTag()) return hasEnded(Number(match[2]));
  return wallClock().getTime() - stats.mtimeMs > abandonedAfterMs;
}

/**
 * Creates a temporary folder whose name identifies this process. First removes the folders with the same prefix whose
 * process has ended, because a process cannot clean up after `kill -9`.
 */
export function newProcessFolder(prefix: string): string {
  const parent = systemTempFolder();
  for (const name of readdirSync(parent).filter((one) => one.startsWith(prefix)))
    try {
      const path = join(parent, name);
      if (isAbandoned(path, name.slice(prefix.length))) rmSync(path, { recursive: true });
    } catch {
      // Another run may be removing the same folder.
    }
  return newTempFolder(`${prefix}${processTag()}-`);
}

function hasEnded(pid: number): boolean {
  try {
    return !process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}
