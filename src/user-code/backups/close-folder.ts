/**
 * Sorts the backups of a run into one tree, and lists what has changed. Nothing is put back, because an old file beside
 * newer ones can corrupt data: a write-ahead log beside a new database, or a payment that is pending again.
 */
import fs from 'node:fs';
import { basename, dirname, join, sep } from 'node:path';
import {
  afterMove,
  backupPrefix,
  contentName,
  descriptionName,
  draftPrefix,
  journalName,
  statsOf,
  type Backup,
  type JournalEntry,
} from './backup-folder.js';

const mostLines = 30;
const treeName = 'old';
const listName = 'changes.txt';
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
  using cleanUp = new DisposableStack();
  const fds = paths.map((path) => cleanUp.adopt(fs.openSync(path, 'r'), fs.closeSync));
  const nextBlock = (fd: number): Buffer => {
    const block = Buffer.allocUnsafe(blockBytes);
    return block.subarray(0, fs.readSync(fd, block));
  };
  for (;;) {
    const [one, other] = fds.map(nextBlock);
    if (!one.equals(other)) return false;
    if (one.length === 0) return true;
  }
}

function isIntact({ kind, content }: StoredBackup, path: string): boolean {
  return succeeds(() => {
    if (kind === 'folder') return fs.lstatSync(path).isDirectory();
    if (kind === 'link') return fs.readlinkSync(path) === fs.readlinkSync(content);
    return fs.lstatSync(path).isFile() && haveSameBytes([path, content]);
  });
}

function discard({ content }: StoredBackup): void {
  fs.rmSync(dirname(content), { recursive: true });
}

/** Moves the copy into a tree with the original paths. Returns false if its path is taken there. */
function keep(backup: StoredBackup, folder: string): boolean {
  const target = join(folder, treeName, backup.firstPath);
  const isMoved = succeeds(() => {
    // An earlier copy can be a link that leads out of the tree.
    let parent = dirname(target);
    while (statsOf(parent) === null) parent = dirname(parent);
    if (fs.realpathSync(parent) !== parent || statsOf(target) !== null) return false;
    if (backup.kind === 'folder') return fs.mkdirSync(target, { recursive: true, mode: backup.mode | 0o700 });
    fs.mkdirSync(dirname(target), { recursive: true });
    return fs.renameSync(backup.content, target);
  });
  if (isMoved) discard(backup);
  return isMoved;
}

function changeOf(backup: StoredBackup): 'removed' | 'overwritten' | null {
  if ([backup.firstPath, backup.path].some((path) => isIntact(backup, path))) return null;
  return statsOf(backup.path) === null ? 'removed' : 'overwritten';
}

/** Returns a line for each changed file. If one has changed, all copies stay, because they can belong together. */
function keepAll(backups: readonly StoredBackup[], folder: string): string[] {
  const changes = backups.map(changeOf);
  if (changes.every((change) => change === null)) {
    backups.forEach(discard);
    return [];
  }
  return backups.flatMap((backup, at) => {
    const where = keep(backup, folder) || backup.kind === 'folder' ? '' : `. The backup is ${backup.content}`;
    return changes[at] === null ? [] : `${shortPath(backup.firstPath)} was ${changes[at]}${where}`;
  });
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
    if (!('from' in entry)) continue;
    if (![...lastPaths.values()].includes(entry.from)) lastPaths.set(entry.from, entry.from);
    for (const [first, last] of lastPaths) {
      if (last === entry.to) lastPaths.delete(first);
      else lastPaths.set(first, afterMove(last, entry));
    }
  }
  const moved = [...lastPaths].filter(([first, last]) => first !== last && statsOf(last) !== null);
  return moved.map(([first, last]) => `${shortPath(first)} was moved to ${shortPath(last)}`);
}

/** Returns the folder in the tree that stands for the working folder, or else the whole tree. */
function treeOf(folder: string, backups: readonly StoredBackup[]): string {
  const areInside = backups.every(({ firstPath }) => shortPath(firstPath) !== firstPath);
  return join(folder, treeName, areInside && backups.length > 0 ? process.cwd() : '');
}

function listChanges(folder: string): string[] {
  const list = join(folder, listName);
  if (fs.existsSync(list)) return fs.readFileSync(list, 'utf8').trimEnd().split('\n');
  const backups = backupsIn(folder);
  const changes = keepAll(backups, folder);
  const lines = [...changes, ...describeMoves(join(folder, journalName))];
  if (changes.length > 0) lines.push(`Nothing was restored. The backups are in ${treeOf(folder, backups)}`);
  if (changes.length > 0 || lines.length > mostLines) succeeds(() => fs.writeFileSync(list, `${lines.join('\n')}\n`));
  return lines;
}

function shortened(lines: string[], list: string): string[] {
  if (lines.length <= mostLines + 1 || !fs.existsSync(list)) return lines;
  return lines.toSpliced(mostLines, lines.length - mostLines - 1, `The others are listed in ${list}`);
}

/**
 * Closes a folder of backups, and returns the lines for the user.
 * @param isSeen False if the lines may never reach the user. The next run then returns them again.
 */
export function closeBackupFolder(path: string, isSeen = true): string[] {
  const folder = join(dirname(path), `${basename(path).replace(/\.kept$/, '')}.kept`);
  // After the rename, a process that still runs can make no backup, and therefore no change.
  if (!succeeds(() => fs.renameSync(path, folder))) return [];
  try {
    const lines = listChanges(fs.realpathSync(folder));
    const isSpent = (name: string): boolean => (isSeen && name === journalName) || name.startsWith(draftPrefix);
    for (const name of fs.readdirSync(folder).filter(isSpent)) fs.rmSync(join(folder, name), { recursive: true });
    if (fs.readdirSync(folder).length === 0) fs.rmdirSync(folder);
    return shortened(lines, join(folder, listName));
  } catch (error) {
    return [`The backups are in ${folder}. They could not all be listed: ${(error as Error).message}`];
  }
}
