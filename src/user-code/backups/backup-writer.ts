/** Knows which files are older than the run, and copies them before the user's code removes or overwrites them. */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { SharedList } from '../../base/shared-list.js';
import { revisionPrefix } from '../revision-folder.js';
import {
  afterMove,
  backupPrefix,
  contentName,
  copyAs,
  descriptionName,
  draftPrefix,
  journalName,
  makePrivateFolder,
  statsOf,
  type Backup,
  type JournalEntry,
  type Move,
} from './backup-folder.js';
import { currentBackupRun, type BackupRun } from './backup-run.js';
import { sum } from '../../base/sum.js';

const limitGiB = 2;

interface OldFile {
  readonly path: string;
  readonly stats: fs.Stats;
}

interface OpenFolder {
  readonly path: string;
  readonly journal: SharedList;
}

/** Returns null for a socket, a pipe or a device, because they have no content. */
function kindOf(stats: fs.Stats): Backup['kind'] | null {
  if (stats.isFile()) return 'file';
  if (stats.isSymbolicLink()) return 'link';
  return stats.isDirectory() ? 'folder' : null;
}

/** Compilers share the first kind of folder. The second kind is lockbench's own copy of a git revision. */
export const isDisposable = (path: string): boolean =>
  path.includes('/node_modules/.cache/') || path.includes(`/${revisionPrefix}`);

function namesIn(folder: string): string[] {
  try {
    return fs.readdirSync(folder);
  } catch {
    // The user's code cannot list and empty this folder either.
    return [];
  }
}

export class BackupWriter {
  #folder: OpenFolder | null = null;
  #usedBytes = 0;
  readonly #moves: Move[] = [];
  readonly #created = new Set<string>();

  constructor(readonly run: BackupRun) {}

  /** Returns whether the user's code has created a file at this path, in any process of the run. */
  isCreated(path: string): boolean {
    if (!this.#created.has(path)) this.#open();
    return this.#created.has(path);
  }

  noteCreated(paths: readonly string[]): void {
    for (const created of paths.filter((path) => !this.#created.has(path))) {
      this.#created.add(created);
      this.#open().journal.add(JSON.stringify({ created }));
    }
  }

  /** Creates a folder that is removed at the end of the run, even if this process is killed. */
  newDraftFolder(): string {
    return fs.mkdtempSync(join(this.#open().path, draftPrefix));
  }

  /** Returns the entry at a real path, if it is older than the run. With `isRecursive`, adds the older ones below it. */
  oldFilesAt(path: string, isRecursive: boolean): OldFile[] {
    const stats = statsOf(path);
    if (stats === null && path.includes('\uFFFD')) throw new Error('a file name is not valid UTF-8');
    if (stats === null || isDisposable(path)) return [];
    const names = isRecursive && stats.isDirectory() ? namesIn(path) : [];
    const below = names.flatMap((name) => this.oldFilesAt(join(path, name), true));
    return this.isOld(path, stats) ? [{ path, stats }, ...below] : below;
  }

  /** Copies the files that no process has copied yet. Throws if that is not possible. */
  save(files: readonly OldFile[]): void {
    const folder = this.#open();
    const missing = files.filter((file) => !fs.existsSync(join(folder.path, this.#nameOf(file))));
    const bytes = sum(missing, ({ stats }) => stats.size);
    if (bytes > 0 && this.#usedBytes + bytes > limitGiB * 2 ** 30)
      throw new Error(`the backups of one run are limited to ${limitGiB} GiB`);
    for (const file of missing) this.#copy(file, folder);
  }

  noteMove(move: Move): void {
    this.#open().journal.add(JSON.stringify(move));
  }

  isOld(path: string, { birthtimeMs, mtimeMs }: fs.Stats): boolean {
    const { startedMs, hasBirthTimes } = this.run;
    if (!hasBirthTimes || birthtimeMs === 0) return !this.isCreated(path);
    // A file that another program has just copied here is new, but has its old time of modification.
    return birthtimeMs < startedMs || (mtimeMs < startedMs && !this.isCreated(path));
  }

  #open(): OpenFolder {
    this.#folder ??= this.#create(this.run.folders);
    for (const text of this.#folder.journal.readNew()) {
      const entry = JSON.parse(text) as JournalEntry;
      if ('bytes' in entry) this.#usedBytes += entry.bytes;
      else if ('created' in entry) this.#created.add(entry.created);
      else this.#moves.push(entry);
    }
    return this.#folder;
  }

  #create([path, ...others]: readonly string[]): OpenFolder {
    try {
      makePrivateFolder(path);
      return { path, journal: new SharedList(join(path, journalName)) };
    } catch (error) {
      if (others.length === 0) throw error;
      return this.#create(others);
    }
  }

  #firstPathOf(path: string): string {
    return this.#moves.reduceRight((later, { from, to }) => afterMove(later, { from: to, to: from }), path);
  }

  #nameOf({ path, stats }: OldFile): string {
    const identity = `${stats.ino} ${this.#firstPathOf(path)}`;
    return backupPrefix + createHash('sha256').update(identity).digest('hex').slice(0, 32);
  }

  #copy(file: OldFile, folder: OpenFolder): void {
    const { path, stats } = file;
    const kind = kindOf(stats);
    const target = join(folder.path, this.#nameOf(file));
    if (kind === null || fs.existsSync(target)) return;
    const { mode, uid, gid, mtimeMs } = stats;
    const backup: Backup = { kind, path, firstPath: this.#firstPathOf(path), mode, uid, gid, mtimeMs };
    // Another process can move the file at any time, or copy it and then remove it.
    const isStillThere = (): boolean => statsOf(path)?.ino === stats.ino;
    const draft = this.newDraftFolder();
    try {
      if (kind !== 'folder') copyAs(backup, path, join(draft, contentName));
      fs.writeFileSync(join(draft, descriptionName), JSON.stringify(backup));
      if (!isStillThere()) return;
      fs.renameSync(draft, target);
      folder.journal.add(JSON.stringify({ bytes: stats.size }));
    } catch (error) {
      if (!fs.existsSync(target) && isStillThere()) throw error;
    } finally {
      fs.rmSync(draft, { recursive: true, force: true });
    }
  }
}

let writer: BackupWriter | undefined;

export function currentWriter(): BackupWriter {
  const run = currentBackupRun();
  if (writer?.run !== run) writer = new BackupWriter(run);
  return writer;
}
