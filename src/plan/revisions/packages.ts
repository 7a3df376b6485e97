/**
 * Provides the npm packages for a temporary checkout of a git revision. If the lockfile is unchanged, the checkout
 * links to the user's installed packages. Otherwise, it needs its own installation.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';

/** The install command for each lockfile. Install scripts are skipped. Users can run them with `--build`. */
const installers: Readonly<Record<string, string>> = {
  'pnpm-lock.yaml': 'pnpm install --frozen-lockfile --ignore-scripts --prefer-offline',
  'yarn.lock': 'YARN_IGNORE_SCRIPTS=true yarn install --frozen-lockfile',
  'bun.lock': 'bun install --frozen-lockfile --ignore-scripts',
  'npm-shrinkwrap.json': 'npm ci --include=dev --ignore-scripts --no-audit --no-fund --prefer-offline',
  'package-lock.json': 'npm ci --include=dev --ignore-scripts --no-audit --no-fund --prefer-offline',
};
const newerYarn = 'yarn install --immutable --mode=skip-build';
const withoutLockfile = 'npm install --include=dev --ignore-scripts --no-audit --no-fund --prefer-offline';

export interface Trees {
  /** The root folder of the user's repository. */
  readonly root: string;
  /** The root folder of the temporary copy of the git revision. */
  readonly tree: string;
}

export interface Installation {
  /** The folder in which `command` runs, relative to the repository root. */
  readonly folder: string;
  readonly command: string;
}

function textOf(path: string): string | null {
  return existsSync(path) ? readFileSync(path, 'utf8').replaceAll('\r\n', '\n') : null;
}

function manifestIn(folder: string): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(textOf(join(folder, 'package.json'))!.replace(/^\uFEFF/, '')) as Record<string, unknown>;
  } catch {
    return {};
  }
}

/** Returns a relative path and all folders above it, the nearest one first. */
function upwards(folder: string): readonly string[] {
  return folder === '.' || folder === '' ? ['.'] : [folder, ...upwards(dirname(folder))];
}

/**
 * Returns the command that installs the packages of a git revision. Null if the work tree has the same packages.
 * @param folder The folder of the user's lock, relative to the repository root
 */
export function installationFor({ root, tree }: Trees, folder: string): Installation | null {
  for (const above of upwards(folder))
    for (const [lockfile, command] of Object.entries(installers)) {
      const text = textOf(join(tree, above, lockfile));
      if (text === null) continue;
      if (text === textOf(join(root, above, lockfile))) return null;
      return { folder: above, command: text.includes('\n__metadata:') ? newerYarn : command };
    }
  const wanted = (top: string, above: string): string => {
    const { dependencies, devDependencies } = manifestIn(join(top, above));
    return JSON.stringify([dependencies, devDependencies]);
  };
  const changed = upwards(folder).findLast(
    (above) => existsSync(join(tree, above, 'package.json')) && wanted(tree, above) !== wanted(root, above),
  );
  return changed === undefined ? null : { folder: changed, command: withoutLockfile };
}

/** Lists the packages in a node_modules folder, including scoped ones such as `@types/node`. */
function entriesOf(modules: string): readonly string[] {
  if (!existsSync(modules)) return [];
  return readdirSync(modules).flatMap((name) =>
    name.startsWith('@') ? readdirSync(join(modules, name)).map((inner) => `${name}/${inner}`) : name,
  );
}

/**
 * Links the user's installed npm packages into the temporary checkout. Skips folders with their own installation. In a
 * monorepo, links to workspace packages point to the checkout's version.
 * @param paths All files of the revision
 */
export function linkPackages({ root, tree }: Trees, paths: readonly string[], installed: Installation | null): void {
  const manifests = paths.filter((path) => basename(path) === 'package.json' && !path.includes('node_modules/'));
  for (const folder of new Set(['.', ...manifests.map((path) => dirname(path))])) {
    const [from, to] = [root, tree].map((top) => join(top, folder, 'node_modules')) as [string, string];
    if (existsSync(to) || (installed !== null && upwards(folder).includes(installed.folder))) continue;
    for (const name of entriesOf(from).filter((one) => existsSync(join(from, one)))) {
      const real = realpathSync(join(from, name));
      const parts = relative(root, real).split(sep);
      const isOwn = parts[0] !== '..' && !parts.includes('node_modules');
      mkdirSync(dirname(join(to, name)), { recursive: true });
      symlinkSync(isOwn ? join(tree, ...parts) : real, join(to, name));
    }
  }
  // The packages can also be installed above the repository.
  const outer = upwards(relative(sep, dirname(root))).map((folder) => join(sep, folder, 'node_modules'));
  const above = outer.find((modules) => existsSync(modules));
  if (above !== undefined) symlinkSync(above, join(dirname(tree), 'node_modules'));
}

export interface PackageChange {
  readonly name: string;
  /** The version that is installed in the copy of the git revision. Null if the package is missing there. */
  readonly baseline: string | null;
  readonly candidate: string | null;
}

/**
 * Returns the npm packages whose versions differ between the git revision and the work tree. Looks in the
 * `node_modules` of `folder` and of its parent folders.
 */
export function changedPackages({ root, tree }: Trees, folder: string): readonly PackageChange[] {
  const versionsIn = (top: string): ReadonlyMap<string, string> =>
    new Map(
      upwards(folder)
        .toReversed()
        .map((above) => join(top, above, 'node_modules'))
        .flatMap((modules) => entriesOf(modules).map((name) => [name, manifestIn(join(modules, name))['version']]))
        .filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
    );
  const [before, now] = [versionsIn(tree), versionsIn(root)];
  return [...new Set([...before.keys(), ...now.keys()])]
    .toSorted()
    .map((name) => ({ name, baseline: before.get(name) ?? null, candidate: now.get(name) ?? null }))
    .filter(({ baseline, candidate }) => baseline !== candidate);
}
