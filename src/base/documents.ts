import { join, relative } from 'node:path';

const folder = join(import.meta.dirname, '..', '..', '..', 'docs');

/**
 * Returns the path of a file in lockbench's `docs` folder. The path is relative if the file is inside the working
 * directory, and absolute otherwise.
 */
export function documentPath(name: string): string {
  const file = join(folder, name);
  const path = relative(process.cwd(), file);
  return path.startsWith('..') ? file : path;
}
