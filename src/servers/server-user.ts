/**
 * Chooses the system user that runs the servers. If lockbench runs as root, this is the user "nobody", because servers
 * must not run as root.
 */
import { chmodSync, chownSync, readFileSync, statSync } from 'node:fs';
import { cp, mkdir, readdir, realpath } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import type { ProgramBinary } from './program-binary.js';

export interface ServerUser {
  readonly uid: number;
  readonly gid: number;
}

const defaultNobody: ServerUser = { uid: 65534, gid: 65534 };

/**
 * Returns the user "nobody" if lockbench runs as root. Otherwise returns null, because the servers then run as the same
 * user as lockbench.
 */
export function serverUser(): ServerUser | null {
  if (process.getuid?.() !== 0) return null;
  const fields = readFileSync('/etc/passwd', 'utf8').match(/^nobody:[^:]*:(-?\d+):(-?\d+):/m);
  return fields === null ? defaultNobody : { uid: Number(fields[1]) >>> 0, gid: Number(fields[2]) >>> 0 };
}

/**
 * Makes the servers' system user the owner of `path`, and denies access to everyone else.
 * Returns that user, or null if the owner was not changed.
 */
export function giveToServerUser(path: string): ServerUser | null {
  const user = serverUser();
  chmodSync(path, 0o700);
  if (user === null) return null;
  try {
    chownSync(path, user.uid, user.gid);
    return user;
  } catch {
    return null;
  }
}

/** Returns whether `user` can access `path`. Checks the permissions of `path` and of all folders above it. */
export function canReach(path: string, user: ServerUser): boolean {
  const { mode, uid, gid } = statSync(path);
  const bit = uid === user.uid ? 0o100 : gid === user.gid ? 0o010 : 0o001;
  if ((mode & bit) === 0) return false;
  const above = dirname(path);
  return above === path || canReach(above, user);
}

const copies = new Map<string, Promise<ProgramBinary>>();

/** Returns `binary`, or a copy inside `dir` if `user` cannot access the original program. */
export async function reachableBinary(
  binary: ProgramBinary,
  user: ServerUser | null,
  dir: string,
): Promise<ProgramBinary> {
  if (user === null) return binary;
  const original = await realpath(binary.path).catch(() => null);
  // A missing program is not an error yet. It is reported when lockbench tries to start it.
  if (original === null || canReach(original, user)) return binary;
  if (binary.tree !== null) {
    const { tree, libraryPath } = binary;
    const copied = await reachableFolder(tree, user, dir);
    return {
      ...binary,
      tree: copied,
      path: join(copied, relative(await realpath(tree), original)),
      libraryPath: libraryPath === null ? null : join(copied, relative(tree, libraryPath)),
    };
  }
  const place = join(dir, 'bin');
  const key = `${place}\n${binary.path}`;
  return copies.getOrInsertComputed(key, () => copyBinary(binary, place));
}

const copiedFolders = new Map<string, Promise<string>>();

/** Returns `folder`, or a copy inside `dir` if `user` cannot access the original folder. */
export async function reachableFolder(folder: string, user: ServerUser | null, dir: string): Promise<string> {
  // Checks the resolved path too, because a symbolic link may lead into a folder that the user cannot access.
  if (user === null || (canReach(folder, user) && canReach(await realpath(folder), user))) return folder;
  const place = join(dir, 'programs', basename(folder));
  const key = `${place}\n${folder}`;
  return copiedFolders.getOrInsertComputed(key, () => copyFolder(folder, place));
}

async function copyFolder(folder: string, place: string): Promise<string> {
  await cp(folder, place, { recursive: true, dereference: true });
  const above = dirname(place);
  const entries = await readdir(above, { recursive: true, withFileTypes: true });
  const folders = entries.filter((entry) => entry.isDirectory()).map((entry) => join(entry.parentPath, entry.name));
  // Makes the copied folders readable for all users, because `cp` has kept their restrictive permissions.
  for (const each of [above, ...folders]) chmodSync(each, 0o755);
  return place;
}

async function copyBinary(binary: ProgramBinary, place: string): Promise<ProgramBinary> {
  await mkdir(place, { recursive: true });
  chmodSync(place, 0o755);
  const path = join(place, basename(binary.path));
  await cp(await realpath(binary.path), path);
  chmodSync(path, 0o755);
  return { ...binary, path };
}
