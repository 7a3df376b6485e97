/** Marks the folder of a running sweep, so that a second copy of the command does not take it for an interrupted one. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isAbandoned, processTag } from '../../base/temp-folder.js';

const prefix = '.running-';

const marksIn = (folder: string): string[] => readdirSync(folder).filter((name) => name.startsWith(prefix));

export function isInUse(folder: string): boolean {
  return marksIn(folder).some((name) => !isAbandoned(join(folder, name), name.slice(prefix.length)));
}

/** Marks a folder while `work` runs. Also removes the marks of killed runs. */
export async function whileInUse<T>(folder: string, work: () => Promise<T>): Promise<T> {
  const killed = marksIn(folder).map((name) => join(folder, name));
  const own = mkdtempSync(join(folder, `${prefix}${processTag()}-`));
  using cleanUp = new DisposableStack();
  for (const mark of [own, ...killed]) cleanUp.defer(() => rmSync(mark, { recursive: true, force: true }));
  return await work();
}
