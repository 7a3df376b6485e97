/**
 * Downloads the newest server versions from Debian unstable and experimental. Each server is bundled with its
 * libraries, so it also runs on older Debian releases.
 */
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../../base/cache-folder.js';
import { aptOptions, call, dependencies, inStagingFolder, reasonOf, replaceFolder } from './apt-packages.js';
import { newestFolder, readNewestServer, type NewestServer } from './newest-servers.js';
import { manifestName } from '../program-binary.js';

export interface NewestRequest extends Pick<NewestServer, 'name' | 'variable' | 'path'> {
  /** Name of the subfolder of lockbench's cache into which the server is unpacked. */
  readonly folder: string;
  readonly packages: readonly string[];
  /** Selects the dependencies to download, if `packages` names a metapackage such as "postgresql". */
  readonly dependencyPattern?: RegExp;
  /** Matches the names of the packages with libraries that the server needs. Default: all libraries */
  readonly libraries?: RegExp;
  /** Copies the files that the server needs from the unpacked packages in `root` to the output folder `ready`. */
  keep(root: string, ready: string): Promise<void>;
  /** Returns the command that prints the version of the server that was unpacked to the folder `ready`. */
  versionCommand(ready: string): readonly [program: string, ...args: string[]];
}

const suites = 'unstable experimental';
const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg';
/** Matches most packages with shared libraries, but not some large ones that no server needs. */
const sharedLibraries = /^(lib(?!perl|c-|systemd-shared)|zlib1g$)/;
const preRelease = /~(alpha|beta|rc)/;

/**
 * Downloads and unpacks the servers. For each server, picks the newest version that can run on this machine.
 * @param report Called with a message for each new download and each failure.
 */
export async function unpackNewest(
  requests: readonly NewestRequest[],
  report: (line: string) => Promise<void>,
): Promise<void> {
  try {
    await inStagingFolder(cacheFolder('newest'), async (staging) => {
      const packages = await DebianPackages.open(staging);
      for (const request of requests) {
        try {
          const server = await unpackServer(request, packages, staging);
          if (server !== null)
            await report(`installed ${server.name} ${server.version}: ${newestFolder(request.folder)}`);
        } catch (error) {
          await report(`there is no newer ${request.name} for this machine: ${reasonOf(error)}`);
        }
      }
    });
  } catch (error) {
    await report(`lockbench cannot look for newer servers: ${reasonOf(error)}`);
  }
}

/** Tries the versions of a server, newest first, until one runs. Returns null if that version is already cached. */
async function unpackServer(
  request: NewestRequest,
  packages: DebianPackages,
  staging: string,
): Promise<NewestServer | null> {
  const { name, variable, path, folder } = request;
  const names = await packages.namesOf(request);
  let reason: unknown = new Error(`Debian has no package ${names.join(' and ')}`);
  for (const packageVersion of await packages.versionsOf(names[0]!)) {
    if (readNewestServer(folder)?.packageVersion === packageVersion) return null;
    const ready = join(staging, folder);
    try {
      await rm(ready, { recursive: true, force: true });
      await packages.unpack(names, packageVersion, request.libraries ?? sharedLibraries);
      await mkdir(ready);
      await request.keep(packages.root, ready);
      const [program, ...args] = request.versionCommand(ready);
      const version = /\d+\.\d+[.\d]*/.exec(await call(program, args, staging))?.[0] ?? packageVersion;
      const server: NewestServer = { name, version, packageVersion, variable, path };
      await writeFile(join(ready, manifestName), JSON.stringify(server));
      await mkdir(cacheFolder('newest'), { recursive: true });
      await replaceFolder(ready, newestFolder(folder));
      return server;
    } catch (error) {
      reason = error;
    }
  }
  throw reason;
}

/** Downloads packages from Debian unstable and experimental, without changing the system's apt configuration. */
class DebianPackages {
  readonly root: string;
  readonly #archives: string;
  readonly #unpacked = new Set<string>();

  private constructor(
    staging: string,
    private readonly options: readonly string[],
  ) {
    this.root = join(staging, 'root');
    this.#archives = join(staging, 'cache', 'archives');
  }

  static async open(staging: string): Promise<DebianPackages> {
    const own = await call('apt-get', [...(await aptOptions(staging, [])), '--print-uris', 'update'], staging);
    const archive = /'(\S+\/debian)\/dists\//.exec(own)?.[1];
    if (archive === undefined) throw new Error('apt on this machine does not use the packages of Debian');
    const [sources, status] = [join(staging, 'newest.sources'), join(staging, 'status')];
    const source = { Types: 'deb', URIs: archive, Suites: suites, Components: 'main', 'Signed-By': keyring };
    const lines = Object.entries(source).map(([key, value]) => `${key}: ${value}\n`);
    await writeFile(sources, lines.join(''));
    // Pretends that no package is installed, so that apt also downloads basic dependencies such as the C library.
    await writeFile(status, '');
    const options = await aptOptions(staging, [
      `Dir::State::status=${status}`,
      `Dir::Etc::sourcelist=${sources}`,
      'Dir::Etc::sourceparts=/dev/null',
      'Dir::Etc::preferencesparts=/dev/null',
      // Turns apt's package cache on. Debian's container images turn it off, which makes every apt call slow.
      'Dir::Cache::pkgcache=packages.bin',
    ]);
    await call('apt-get', [...options, '-q', 'update'], staging);
    return new DebianPackages(staging, options);
  }

  async namesOf({ packages, dependencyPattern }: NewestRequest): Promise<readonly string[]> {
    return dependencyPattern === undefined ? packages : dependencies(this.options, packages, dependencyPattern);
  }

  /** Returns the versions of a package, the newest first. */
  async versionsOf(name: string): Promise<readonly string[]> {
    const table = await call('apt-cache', [...this.options, 'madison', name], '/');
    const versions = [...table.matchAll(/^[^|]*\| *([^| ]+) *\|/gm)].map(([, version = '']) => version);
    return [...new Set(versions)].filter((version) => !preRelease.test(version));
  }

  async unpack(names: readonly string[], version: string, libraries: RegExp): Promise<void> {
    const exact = names.map((name) => `${name}=${version}`);
    const plan = await call(
      'apt-get',
      [...this.options, '--simulate', '--no-install-recommends', 'install', ...exact],
      this.#archives,
    );
    const needed = [...plan.matchAll(/^Inst (\S+) \((\S+)/gm)].flatMap(([, name = '', at = '']) =>
      names.includes(name) || libraries.test(name) ? `${name}=${at}` : [],
    );
    await call('apt-get', [...this.options, '-q', 'download', ...needed], this.#archives);
    for (const file of await readdir(this.#archives)) {
      if (!file.endsWith('.deb') || this.#unpacked.has(file)) continue;
      await call('dpkg', ['-x', join(this.#archives, file), this.root], this.#archives);
      this.#unpacked.add(file);
    }
  }
}
