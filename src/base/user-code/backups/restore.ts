/** Puts removed files back, and names the other backups. Never overwrites a file, or deletes a backup that differs. */
import fs from 'node:fs';
import { basename, dirname, join, sep } from 'node:path';
import {
  afterMove,
  backupPrefix,
  contentName,
  copyAs,
  descriptionName,
  draftPrefix,
  journalName,
  statsOf,
  type Backup,
  type JournalEntry,
} from './backup-folder.js';

const mostLines = 30;
const blockBytes = 65_536;

interface StoredBackup extends Backup {
  /** The path of the copy. */
  readonly content: string;
}

function succeeds(work: () => unknown): boolean {
  try {
    return work() !== false;
  } catch {
    return false;
  }
}

function shortPath(path: string): string {
  const here = process.cwd() + sep;
  return path.startsWith(here) ? path.slice(here.length) : path;
}

function haveSameBytes(paths: readonly [string, string]): boolean {
  const fds: number[] = [];
  const nextBlock = (fd: number): Buffer => {
    const block = Buffer.allocUnsafe(blockBytes);
    return block.subarray(0, fs.readSync(fd, block));
  };
  try {
    for (const path of paths) fds.push(fs.openSync(path, 'r'));
    for (;;) {
      const [one, other] = fds.map(nextBlock);
      if (!one.equals(other)) return false;
      if (one.length === 0) return true;
    }
  } finally {
    for (const fd of fds) fs.closeSync(fd);
  }
}

function isIntact({ kind, content }: StoredBackup, path: string): boolean {
  return succeeds(() => {
    if (kind === 'folder') return fs.lstatSync(path).isDirectory();
    if (kind === 'link') return fs.readlinkSync(path) === fs.readlinkSync(content);
    return fs.lstatSync(path).isFile() && haveSameBytes([path, content]);
  });
}

function putBack(backup: StoredBackup, path: string): boolean {
  return succeeds(() => {
    fs.mkdirSync(dirname(path), { recursive: true });
    // A hard link appears at once and needs no space, but works only within one file system.
    const isLinked = backup.kind === 'file' && succeeds(() => fs.linkSync(backup.content, path));
    if (!isLinked) copyAs(backup, backup.content, path);
    return isIntact(backup, path);
  });
}

function discard({ content }: StoredBackup): void {
  fs.rmSync(dirname(content), { recursive: true });
}

/** Moves the copy into a tree with the original paths, so that the user can copy whole folders back. Returns its path. */
function keep(backup: StoredBackup, folder: string): string {
  const target = join(folder, 'old', backup.firstPath);
  const isMoved = succeeds(() => {
    // An earlier copy can be a link that leads out of the tree.
    let parent = dirname(target);
    while (statsOf(parent) === null) parent = dirname(parent);
    if (fs.realpathSync(parent) !== parent || statsOf(target) !== null) return false;
    fs.mkdirSync(dirname(target), { recursive: true });
    return fs.renameSync(backup.content, target);
  });
  if (!isMoved) return backup.content;
  discard(backup);
  return target;
}

/** Returns a line for the user. Null if there is nothing to say. */
function settle(backup: StoredBackup, folder: string, mayRestore: boolean): string | null {
  const paths = [backup.firstPath, backup.path];
  const name = shortPath(backup.firstPath);
  const isUnchanged = paths.some((path) => isIntact(backup, path));
  const restored = mayRestore && !isUnchanged ? paths.find((path) => putBack(backup, path)) : undefined;
  if (restored !== undefined) {
    discard(backup);
    const where = restored === backup.firstPath ? '' : ` as ${shortPath(restored)}`;
    return `${name} was removed, and is put back${where}`;
  }
  if (isUnchanged || backup.kind === 'folder') {
    discard(backup);
    return null;
  }
  const change = statsOf(backup.path) === null ? 'removed' : 'overwritten';
  return `${name} was ${change}. The old file is ${keep(backup, folder)}`;
}

/** Sorted by path, so that a folder comes before its files. */
function backupsIn(folder: string): StoredBackup[] {
  const names = fs.readdirSync(folder).filter((name) => name.startsWith(backupPrefix));
  const backups = names.map((name) => {
    const backup = JSON.parse(fs.readFileSync(join(folder, name, descriptionName), 'utf8')) as Backup;
    return { ...backup, content: join(folder, name, contentName) };
  });
  return backups.sort((one, other) => (one.firstPath < other.firstPath ? -1 : 1));
}

function describeMoves(journal: string): string[] {
  const texts = fs.existsSync(journal) ? fs.readFileSync(journal, 'utf8').split('\0').slice(0, -1) : [];
  const lastPaths = new Map<string, string>();
  for (const entry of texts.map((text) => JSON.parse(text) as JournalEntry)) {
    if ('bytes' in entry) continue;
    if (![...lastPaths.values()].includes(entry.from)) lastPaths.set(entry.from, entry.from);
    for (const [first, last] of lastPaths) {
      if (last === entry.to) lastPaths.delete(first);
      else lastPaths.set(first, afterMove(last, entry));
    }
  }
  const moved = [...lastPaths].filter(([first, last]) => first !== last && statsOf(last) !== null);
  return moved.map(([first, last]) => `${shortPath(first)} was moved to ${shortPath(last)}`);
}

function settleAll(folder: string, mayRestore: boolean): string[] {
  const moves = describeMoves(join(folder, journalName));
  const lines = backupsIn(folder).flatMap((backup) => settle(backup, folder, mayRestore) ?? []);
  const all = lines.concat(moves);
  for (const name of fs.readdirSync(folder))
    if (name === journalName || name.startsWith(draftPrefix)) fs.rmSync(join(folder, name), { recursive: true });
  if (all.length <= mostLines) return all;
  const list = join(folder, 'changes.txt');
  if (!succeeds(() => fs.writeFileSync(list, `${all.join('\n')}\n`))) return all;
  return [...all.slice(0, mostLines), `${all.length - mostLines} more are listed in ${list}`];
}

/**
 * Closes a folder of backups, and returns a line for each changed file.
 * @param mayRestore False for the folder of an earlier run, because the user may have removed the files since.
 */
export function closeBackupFolder(path: string, mayRestore: boolean): string[] {
  const folder = join(dirname(path), `${basename(path).replace(/\.kept$/, '')}.kept`);
  // After the rename, a process that still runs can make no backup, and therefore no change.
  if (!succeeds(() => fs.renameSync(path, folder))) return [];
  try {
    const lines = settleAll(fs.realpathSync(folder), mayRestore);
    if (fs.readdirSync(folder).length === 0) fs.rmdirSync(folder);
    return lines;
  } catch (error) {
    return [`The old files are in ${folder}. They could not all be put back: ${(error as Error).message}`];
  }
}
