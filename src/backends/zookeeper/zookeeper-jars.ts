/**
 * Finds the installed ZooKeeper. Search order: the environment variable BENCH_ZOOKEEPER, the Debian package, and
 * lockbench's cache folder.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { LockbenchError } from '../../contract/index.js';
import { findJava, reachableJava, type JavaBinary } from './java-binary.js';
import { cacheFolder } from '../../base/cache-folder.js';
import { ownVariable } from '../../base/own-variable.js';
import { missingServerError } from '../../servers/program-binary.js';
import { reachableFolder, type ServerUser } from '../../servers/server-user.js';

export interface ZookeeperJars {
  readonly java: JavaBinary;
  readonly classPath: string;
  /**
   * Folder with all jar files of ZooKeeper. Null for the Debian package, because its folder also contains the files of
   * other packages.
   */
  readonly folder: string | null;
  readonly origin: 'BENCH_ZOOKEEPER' | 'the Debian package' | 'cache';
}

type Missing = { readonly missing: string };

export const zookeeperCacheName = 'zookeeper';

const debianJar = '/usr/share/java/zookeeper.jar';
export const serverJar = /^zookeeper-?[\d.]*\.jar$/;

/**
 * Returns the installed ZooKeeper and Java, or says which of them is missing. Throws if the environment variable
 * BENCH_ZOOKEEPER names a folder without ZooKeeper.
 */
export function findZookeeper(): ZookeeperJars | Missing {
  const java = findJava();
  const jars = findZookeeperJars();
  if (jars === null)
    return {
      missing:
        "BENCH_ZOOKEEPER is not set, and there is no zookeeper.jar in /usr/share/java or in lockbench's cache folder",
    };
  if (java === null)
    return {
      missing: "ZooKeeper needs Java, but there is none in JAVA_HOME, on PATH or in lockbench's cache folder",
    };
  return { java, ...jars };
}

/** Returns ZooKeeper's jar files, or null if there are none. Does not check whether Java is installed. */
export function findZookeeperJars(): Omit<ZookeeperJars, 'java'> | null {
  const named = ownVariable('BENCH_ZOOKEEPER');
  if (named !== undefined) {
    const folder = [named, join(named, 'lib')].find(hasServer);
    if (folder !== undefined) return { ...allJarsIn(resolve(folder)), origin: 'BENCH_ZOOKEEPER' };
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `BENCH_ZOOKEEPER is ${named}, but there is no zookeeper.jar in this folder or in its subfolder lib`,
      'Set BENCH_ZOOKEEPER to the folder of an unpacked ZooKeeper release. Or unset it, and lockbench searches for ZooKeeper.',
    );
  }
  if (existsSync(debianJar)) return { classPath: debianJar, folder: null, origin: 'the Debian package' };
  const cached = cacheFolder(zookeeperCacheName);
  return hasServer(cached) ? { ...allJarsIn(cached), origin: 'cache' } : null;
}

function allJarsIn(folder: string): Pick<ZookeeperJars, 'classPath' | 'folder'> {
  return { classPath: join(folder, '*'), folder };
}

/**
 * Returns ZooKeeper jar files that the system user `user` can read. If that user cannot access the originals, copies
 * them to a folder below `dir`.
 */
export async function reachableJars(jars: ZookeeperJars, user: ServerUser | null, dir: string): Promise<ZookeeperJars> {
  const java = await reachableJava(jars.java, user, dir);
  if (jars.folder === null) return { ...jars, java };
  return { ...jars, java, ...allJarsIn(await reachableFolder(jars.folder, user, dir)) };
}

function hasServer(folder: string): boolean {
  try {
    return readdirSync(folder).some((name) => serverJar.test(name));
  } catch {
    return false;
  }
}

export function noZookeeper(details: string): LockbenchError {
  return missingServerError('ZooKeeper', details, [
    ['or, as root', 'sudo apt-get install --no-install-recommends libzookeeper-java default-jre-headless'],
    ['macOS', 'brew install zookeeper   (then set BENCH_ZOOKEEPER=$(brew --prefix zookeeper)/libexec)'],
    ['another folder', 'set BENCH_ZOOKEEPER to the folder of an unpacked release, and JAVA_HOME to the folder of Java'],
  ]);
}
