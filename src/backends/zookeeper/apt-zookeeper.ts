import { cp, mkdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
  fetchPackages,
  filesBelow,
  call,
  copyFolderTree,
  findSingleFolder,
  repairLinks,
} from '../../servers/install/apt-packages.js';
import type { NewestRequest } from '../../servers/install/apt-newest.js';
import { findZookeeper, findZookeeperJars, noZookeeper, serverJar, zookeeperCacheName } from './zookeeper-jars.js';
import { findJava, javaCacheName, javaInHome, noJava } from './java-binary.js';
import type { Installation } from '../../servers/install/installation.js';

/**
 * Matches jar files that redirect the messages of one logging library to another. These files are not copied, because
 * ZooKeeper does not start if two of them redirect to each other.
 */
const loggingAdapters = /^(slf4j-(?!api[-.])|[^-]+-(over|to)-slf4j)/;

export async function unpackZookeeper(): Promise<{ readonly path: string }> {
  const path = await fetchPackages({
    cacheName: zookeeperCacheName,
    packages: ['libzookeeper-java'],
    // The package libzookeeper-java depends on more libraries, but a server needs only these.
    libraries: [
      'libcommons-cli-java',
      'libdropwizard-metrics-java',
      'libnetty-java',
      'libslf4j-java',
      'libsnappy-java',
    ],
    keep: copyJars,
    none: noZookeeper,
  });
  return { path };
}

async function copyJars(root: string, ready: string): Promise<void> {
  const jars = (await filesBelow(root)).filter(
    (file) => file.endsWith('.jar') && !loggingAdapters.test(basename(file)),
  );
  if (!jars.some((file) => serverJar.test(basename(file))))
    throw new Error('the downloaded packages do not contain the file zookeeper.jar');
  await mkdir(ready, { recursive: true });
  for (const file of jars) await cp(file, join(ready, basename(file)));
}

export const newestZookeeper: NewestRequest = {
  name: 'ZooKeeper',
  folder: 'zookeeper',
  variable: 'BENCH_ZOOKEEPER',
  path: '',
  packages: ['libzookeeper-java'],
  libraries: /^lib(commons-(cli|io)|dropwizard-metrics|netty(-common|-buffer)?|slf4j|snappy)-java$/,
  keep: copyJars,
  versionCommand(ready) {
    const java = findJava();
    if (java === null) throw new Error('ZooKeeper needs Java, which is not installed');
    return [java.path, '-cp', join(ready, '*'), 'org.apache.zookeeper.version.VersionInfoMain'];
  },
};

const forCompiling = /\/(jmods|ct\.sym|src\.zip)$/;

export async function unpackJava(): Promise<{ readonly path: string }> {
  const path = await fetchPackages({
    cacheName: javaCacheName,
    packages: ['default-jre-headless'],
    dependencyPattern: /^openjdk-\d+-jre-headless$/,
    libraries: [],
    keep,
    none: noJava,
  });
  return { path };
}

/**
 * Copies Java from the unpacked packages in `root` to the folder `ready`. Keeps the folder structure, because Java
 * finds its files by relative paths.
 */
async function keep(root: string, ready: string, staging: string): Promise<void> {
  await repairLinks(root);
  const home = await findSingleFolder(join(root, 'usr/lib/jvm'), /^java-.*openjdk/);
  if (home === null) throw new Error('the downloaded packages must contain exactly one version of Java');
  await copyFolderTree(home, ready, forCompiling);
  await call(join(ready, javaInHome), ['-version'], staging);
}

export const zookeeperInstallation: Installation = {
  title: 'ZooKeeper',
  describe() {
    const jars = findZookeeper();
    if ('missing' in jars) return jars;
    return { found: `${jars.classPath} (${jars.origin}), with the Java program ${jars.java.path}` };
  },
  advice: () => `ZooKeeper is needed only to test locks on ZooKeeper\n${noZookeeper('').hint}`,
  downloads: [
    { name: 'ZooKeeper', find: findZookeeperJars, unpack: unpackZookeeper },
    { name: 'Java', find: findJava, unpack: unpackJava },
  ],
  newest: [newestZookeeper],
};
