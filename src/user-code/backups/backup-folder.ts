/**
 * The layout of a folder of backups. Each backup is a subfolder with a description and the old content. It appears by
 * an atomic rename, so it is always complete, and only the first of several processes succeeds.
 */
import fs from 'node:fs';
import { dirname, sep } from 'node:path';

export const descriptionName = 'description.json';
export const contentName = 'content';
export const journalName = 'journal';
export const draftPrefix = 'draft-';
export const backupPrefix = 'backup-';

export interface Backup {
  readonly kind: 'file' | 'link' | 'folder';
  /** The path at the time of the backup. */
  readonly path: string;
  /** The path before the run. It differs from `path` if the user's code has moved the file. */
  readonly firstPath: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeMs: number;
}

export interface Move {
  readonly from: string;
  readonly to: string;
}

export type JournalEntry = Move | { readonly bytes: number } | { readonly created: string };

/** Returns the path that a file has after the move of this file, or of a folder above it. */
export function afterMove(path: string, { from, to }: Move): string {
  return path === from || path.startsWith(from + sep) ? to + path.slice(from.length) : path;
}

/** Does not follow a link. Returns null if nothing can be found at the path. */
export function statsOf(path: string): fs.Stats | null {
  try {
    return fs.lstatSync(path, { throwIfNoEntry: false }) ?? null;
  } catch {
    return null;
  }
}

/** Creates a folder and its parents. The option `recursive` of Node.js never returns for a path below /proc. */
export function makePrivateFolder(path: string): void {
  if (!fs.existsSync(dirname(path))) makePrivateFolder(dirname(path));
  try {
    fs.mkdirSync(path, 0o700);
  } catch (error) {
    if (statsOf(path)?.isDirectory() !== true) throw error;
  }
}

/** Copies a file or a link with its owner, mode and time. Throws if `to` exists. */
export function copyAs({ kind, uid, gid, mtimeMs }: Backup, from: string, to: string): void {
  if (kind === 'link') fs.symlinkSync(fs.readlinkSync(from, 'buffer'), to);
  else fs.copyFileSync(from, to, fs.constants.COPYFILE_EXCL | fs.constants.COPYFILE_FICLONE);
  try {
    fs.lutimesSync(to, mtimeMs / 1000, mtimeMs / 1000);
    fs.lchownSync(to, uid, gid);
  } catch {
    // Only root can set another owner, and some file systems have no owners.
  }
}
