/** Ends a call of `node:fs` without its harm, in a way that lets the caller go on as if the call had worked. */
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { newTempFolder } from '../../base/temp-folder.js';
import { entriesUnder, targetPath, type Changes, type FileFunction } from './file-changes.js';

export interface FileCall {
  readonly name: FileFunction;
  readonly style: keyof typeof endings;
  readonly args: unknown[];
  readonly changes: Changes;
  /** The paths that must stay as they are. */
  readonly kept: readonly string[];
  /** Calls the real function. */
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

/** Opens a private copy of the file, so that the caller can read the old content and its own writes. */
function openCopy({ style, args, go, changes, kept, unguarded }: FileCall): unknown {
  const copy = join(newTempFolder('lockbench-copy-'), 'file');
  const remove = (): void => unguarded(() => fs.rmSync(dirname(copy), { recursive: true }));
  if (changes.keepsContent) unguarded(() => fs.copyFileSync(kept[0], copy, fs.constants.COPYFILE_FICLONE));
  else if (!changes.isExclusive) unguarded(() => fs.writeFileSync(copy, ''));
  if (style === 'promise') return (go(args.with(0, copy)) as Promise<unknown>).finally(remove);
  try {
    const fd = unguarded(() => fs.openSync(copy, args[1] as fs.OpenMode));
    return style === 'sync' ? fd : process.nextTick(args.at(-1) as () => void, null, fd);
  } finally {
    remove();
  }
}

/** Removes the entries of a folder that the run has created. */
function removeOthers({ changes, kept }: FileCall): void {
  const staying = new Set(kept);
  for (const path of entriesUnder(changes.harmed[0].path))
    if (staying.has(path)) staying.add(dirname(path));
    else fs.rmSync(path, { recursive: true, force: true });
}

/** Leaves the file readable at its new path, and leaves no draft behind. Both calls pass the guard again. */
function imitateRename({ changes, kept }: FileCall): void {
  const [from, to] = changes.harmed.map(({ path }) => path);
  if (from === to) return;
  if (!kept.includes(to)) fs.cpSync(from, to, { recursive: true, verbatimSymlinks: true });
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
  const { name, style, args, go, changes, unguarded } = call;
  try {
    if (name === 'open') return openCopy(call);
    if (name === 'cp') return copyOthers(call);
    if (name === 'readFile') return go(args.with(1, { ...(args[1] as object), flag: 'r' }));
    if (name === 'rename') imitateRename(call);
    else if (changes.isRecursive) unguarded(() => removeOthers(call));
  } catch (error) {
    return endings[style](error as Error, args);
  }
  return endings[style](null, args);
}
