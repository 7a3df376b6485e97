/**
 * Finds the installed Java program. Search order: the environment variable JAVA_HOME, PATH, and lockbench's cache
 * folder.
 */
import { join, resolve } from 'node:path';
import { cacheFolder } from '../../base/cache-folder.js';
import { missingServerError } from '../../servers/program-binary.js';
import { reachableFolder, type ServerUser } from '../../servers/server-user.js';
import type { LockbenchError } from '../../contract/index.js';
import { isProgram, programsOnPath } from '../../base/programs.js';

export interface JavaBinary {
  readonly path: string;
  /** The folder into which lockbench unpacked Java. Null if Java is installed on the system. */
  readonly tree: string | null;
}

export const javaCacheName = 'java';

export const javaInHome = join('bin', 'java');

export function findJava(): JavaBinary | null {
  const home = process.env['JAVA_HOME'] ?? '';
  const [path] = [...(home === '' ? [] : programsOnPath(resolve(home, javaInHome))), ...programsOnPath('java')];
  if (path !== undefined) return { path, tree: null };
  const tree = cacheFolder(javaCacheName);
  return isProgram(join(tree, javaInHome)) ? { path: join(tree, javaInHome), tree } : null;
}

/**
 * Returns a Java program that the system user `user` can run. If that user cannot access the downloaded Java, copies it
 * to a folder below `dir`.
 */
export async function reachableJava(java: JavaBinary, user: ServerUser | null, dir: string): Promise<JavaBinary> {
  if (java.tree === null) return java;
  const tree = await reachableFolder(java.tree, user, dir);
  return { path: join(tree, javaInHome), tree };
}

export function noJava(details: string): LockbenchError {
  return missingServerError('Java', details, [
    ['or, as root', 'sudo apt-get install --no-install-recommends default-jre-headless'],
    ['Fedora', 'sudo dnf install java-21-openjdk-headless'],
    ['macOS', 'brew install openjdk'],
    ['another folder', 'set JAVA_HOME=/folder/of/java'],
  ]);
}
