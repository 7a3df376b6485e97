/**
 * Lets the user's code see the changes that the file guard has kept from the disk. Such a file gets a private stand-in,
 * which this thread uses from then on. Otherwise, code that checks its work would repeat it forever, as a logger does
 * that rotates its file until it is small.
 */
import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { currentWriter } from '../backups/backup-writer.js';
import { entryPath, pathOf, targetPath } from './file-changes.js';

/** The stand-in of each real path. A stand-in that does not exist means that the file seems removed. */
const standIns = new Map<string, string>();

/** For each function of `node:fs` that uses stand-ins, the positions of its paths. */
export const pathPositions = {
  access: [0],
  exists: [0],
  stat: [0],
  lstat: [0],
  open: [0],
  readFile: [0],
  writeFile: [0],
  appendFile: [0],
  truncate: [0],
  copyFile: [0, 1],
  link: [1],
  symlink: [1],
} as const;

export const hasStandIns = (): boolean => standIns.size > 0;
/** Returns the real path that a stand-in replaces. */
export const originalOf = (path: string): string | undefined =>
  standIns.keys().find((one) => standIns.get(one) === path);

/** Returns the stand-in of a file. A new one has the content of the file if `keepsContent` is true, and is empty otherwise. */
export function standInFor(path: string, keepsContent: boolean): string {
  const known = standIns.get(path);
  if (known !== undefined) return known;
  const standIn = join(fs.realpathSync.native(currentWriter().newDraftFolder()), basename(path));
  if (keepsContent) fs.copyFileSync(path, standIn, fs.constants.COPYFILE_FICLONE);
  else fs.writeFileSync(standIn, '');
  standIns.set(path, standIn);
  return standIn;
}

/** Makes these real files visible again. Default: all of them */
export function forgetStandIns(paths: readonly string[] = [...standIns.keys()]): void {
  for (const path of paths) {
    const standIn = standIns.get(path);
    if (standIn !== undefined) fs.rmSync(dirname(standIn), { recursive: true, force: true });
    standIns.delete(path);
  }
}

/** Returns the arguments of a call with stand-ins in place of their files. Null if none of its files has one. */
export function withStandIns(name: keyof typeof pathPositions, args: readonly unknown[]): unknown[] | null {
  const changed = [...args];
  for (const at of pathPositions[name]) {
    if (typeof args[at] === 'number' || 'fd' in Object(args[at])) continue;
    const ofTarget = name === 'lstat' ? undefined : standIns.get(targetPath(args[at]));
    changed[at] = standIns.get(entryPath(args[at])) ?? ofTarget ?? args[at];
  }
  return changed.some((one, at) => one !== args[at]) ? changed : null;
}

/** Returns the result of `readdir` without the files that seem removed. */
export function withoutRemoved(folder: unknown, entries: readonly (string | Buffer | fs.Dirent)[]): unknown[] {
  return entries.filter((entry) => {
    const [parent, name] = entry instanceof fs.Dirent ? [entry.parentPath, entry.name] : [folder, entry];
    const standIn = standIns.get(entryPath(`${pathOf(parent)}/${String(name)}`));
    return standIn === undefined || fs.existsSync(standIn);
  });
}
