/** Finds programs as a shell does. */
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';

export function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/**
 * Returns the full path of each program with this name, in the order of the PATH. A name with a slash is a path itself.
 * @param cwd The folder in which relative paths start. Default: the working folder
 */
export function programsOnPath(name: string, path = process.env['PATH'] ?? '', cwd = '.'): readonly string[] {
  const folders = name.includes('/') ? ['.'] : path.split(delimiter).filter((folder) => folder !== '');
  return folders.map((folder) => resolve(cwd, folder, name)).filter(isProgram);
}
