/** Ends a call of `node:fs` without its harm, in a way that lets the caller go on as if the call had worked. */
import fs from 'node:fs';
import { dirname } from 'node:path';
import { statsOf } from '../backups/backup-folder.js';
import { entriesUnder, targetPath, type Changes } from './file-changes.js';
import { pathPositions, standInFor } from './stand-ins.js';

export interface FileCall {
  readonly name: string;
  readonly style: keyof typeof endings;
  readonly args: unknown[];
  readonly changes: Changes;
  /** The paths that must stay as they are. */
  readonly kept: readonly string[];
  /** Calls the real function, with stand-ins in place of their files. */
  go(this: void, args: unknown[]): unknown;
  unguarded<T>(this: void, run: () => T): T;
}

/** Ends a function of each style without its work. */
export const endings = {
  sync(error: Error | null): void {
    if (error !== null) throw error;
  },
  callback: (error: Error | null, args: unknown[]) => process.nextTick(args.at(-1) as () => void, error),
  promise: (error: Error | null) => (error === null ? Promise.resolve() : Promise.reject(error)),
};

/** Removes the entries that the run has created. The older files only seem removed. */
function removeOthers({ changes, kept }: FileCall): void {
  const staying = new Set(kept);
  for (const path of changes.isRecursive ? entriesUnder(changes.harmed[0].path) : kept) {
    if (!staying.has(path)) fs.rmSync(path, { recursive: true, force: true });
    else if (statsOf(path)?.isDirectory() !== true) fs.rmSync(standInFor(path, false), { force: true });
    if (staying.has(path)) staying.add(dirname(path));
  }
}

/** Leaves the file readable at its new path, and leaves no draft behind. Both calls pass the guard again. */
function imitateRename({ changes, kept }: FileCall): void {
  const [from, to] = changes.harmed.map(({ path }) => path);
  if (from === to) return;
  if (fs.lstatSync(from).isFile()) fs.copyFileSync(from, to);
  else if (!kept.includes(to)) fs.cpSync(from, to, { recursive: true, verbatimSymlinks: true });
  fs.rmSync(from, { recursive: true });
}

function copyOthers({ args, go, kept }: FileCall): unknown {
  const [from, to, ...rest] = args;
  const options = (rest.find((one) => typeof one === 'object') ?? {}) as fs.CopyOptions;
  const filter = (source: string, target: string): boolean | Promise<boolean> =>
    !kept.includes(targetPath(target)) && (options.filter?.(source, target) ?? true);
  return go([from, to, { ...options, filter }, ...rest.filter((one) => typeof one === 'function')]);
}

export function skipChange(call: FileCall): unknown {
  const { name, style, args, go, changes, kept, unguarded } = call;
  const path = changes.harmed.at(0)?.path ?? kept[0];
  const usesStandIn = name in pathPositions && unguarded(() => statsOf(path))?.isDirectory() !== true;
  try {
    if (name === 'cp') return copyOthers(call);
    if (name === 'rename') imitateRename(call);
    else if (usesStandIn) unguarded(() => standInFor(path, changes.keepsContent === true));
    else if (changes.harmed.at(0)?.verb === 'delete') unguarded(() => removeOthers(call));
  } catch (error) {
    return endings[style](error as Error, args);
  }
  return usesStandIn ? go(args) : endings[style](null, args);
}
