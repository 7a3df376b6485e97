import { symlink } from 'node:fs/promises';
import { basename, join, relative } from 'node:path';
import type { NewestRequest } from '../../servers/install/apt-newest.js';
import { call, fetchPackages, filesBelow, keepLibraries } from '../../servers/install/apt-packages.js';
import { copyFolderTree, findSingleFolder, repairLinks } from '../../servers/install/apt-packages.js';
import { addLibraries } from '../../servers/install/own-libraries.js';
import { findPostgres, noPostgres, postgresCacheName, unpackedFolders, postgresIn } from './postgres-binary.js';
import { withLibraries } from '../../servers/program-binary.js';
import { versionOf, type Installation } from '../../servers/install/installation.js';

/**
 * Matches the files of PostgreSQL's just-in-time compiler. lockbench does not need these large files, because it turns
 * the compiler off.
 */
const jitFiles = /\/(bitcode|llvmjit[^/]*|libLLVM[^/]*)$/;

const packages = { packages: ['postgresql'], dependencyPattern: /^postgresql-\d+$/ } as const;

export async function unpackPostgres(): Promise<{ readonly path: string }> {
  const path = await fetchPackages({
    ...packages,
    cacheName: postgresCacheName,
    libraries: ['libpq5'],
    keep,
    none: noPostgres,
  });
  return { path };
}

async function keep(root: string, ready: string, staging: string): Promise<void> {
  const programs = await copyPostgres(root, ready);
  const others = (await filesBelow(root, true)).filter((file) => !file.startsWith(programs) && !jitFiles.test(file));
  await keepLibraries(others, join(ready, unpackedFolders.libraries));
  const found = postgresIn(ready);
  if (found === null) throw new Error('the downloaded packages do not contain the programs postgres and initdb');
  for (const program of [found.postgres, found.initdb])
    await call(program, ['--version'], staging, withLibraries(found.libraryPath));
}

/**
 * Copies PostgreSQL from the unpacked packages in `root` to the folder `ready`. Keeps the folder structure, because
 * PostgreSQL finds its files by relative paths. Returns the source folder of the programs.
 */
async function copyPostgres(root: string, ready: string): Promise<string> {
  await repairLinks(root);
  const programs = await findSingleFolder(join(root, 'usr', unpackedFolders.programs), /^\d+$/);
  if (programs === null) throw new Error('the downloaded packages must contain exactly one version of PostgreSQL');
  const version = basename(programs);
  await copyFolderTree(programs, join(ready, unpackedFolders.programs, version), jitFiles);
  await copyFolderTree(
    join(root, 'usr', unpackedFolders.files, version),
    join(ready, unpackedFolders.files, version),
    jitFiles,
  );
  return programs;
}

export const newestPostgres: NewestRequest = {
  ...packages,
  name: 'PostgreSQL',
  folder: 'postgres',
  variable: 'BENCH_POSTGRES_BIN',
  path: 'bin',
  async keep(root, ready) {
    const version = basename(await copyPostgres(root, ready));
    const folder = join(ready, unpackedFolders.programs, version);
    const plugins = (await filesBelow(join(folder, 'lib'))).filter((file) => file.endsWith('.so'));
    const programs = ['postgres', 'initdb'].map((name) => join(folder, 'bin', name));
    await addLibraries(root, ready, programs, plugins);
    await symlink(relative(ready, join(folder, 'bin')), join(ready, 'bin'));
  },
  versionCommand: (ready) => [join(ready, 'bin/postgres'), '--version'],
};

export const postgresInstallation: Installation = {
  title: 'PostgreSQL',
  describe() {
    const program = findPostgres();
    if (program === null) return { missing: 'none found' };
    return { found: `${program.postgres} ${versionOf(program.postgres, program.libraryPath)} (${program.origin})` };
  },
  advice: () => `PostgreSQL is needed only to test locks on PostgreSQL\n${noPostgres('').hint}`,
  downloads: [{ name: 'PostgreSQL', find: findPostgres, unpack: unpackPostgres }],
  newest: [newestPostgres],
};
