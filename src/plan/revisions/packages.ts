/**
 * Provides the npm packages for a temporary checkout of a git revision. If the lockfile and the patches are unchanged,
 * the checkout uses the user's installed packages. Otherwise, it needs its own installation.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { LockbenchError } from '../../contract/index.js';
import type { PackageChange } from '../../contract/package-change.js';
import { git, reasonOf } from './git.js';
import { cacheNames, copyWithoutLinksOut, isInside, upwards, type Trees } from './links.js';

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
/** Matches a local folder that pnpm or Yarn copies into node_modules. The lockfile does not show changes of its files. */
const copiedFolder = /\btype: directory\b|@file:(?!.*\.t(gz|ar))/;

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

/** Returns the folders of a revision that can have a node_modules folder, relative to the repository root. */
export function projectsIn(paths: readonly string[]): readonly string[] {
  const manifests = paths.filter((path) => basename(path) === 'package.json' && !path.includes('node_modules/'));
  return [...new Set(['.', ...manifests.map((path) => dirname(path))])];
}

/** Returns the files that patch-package applies to the packages of a project, in their order. */
function patchesOf(project: string): readonly string[] {
  const manifest = JSON.stringify(manifestIn(project));
  const [, name = 'patches'] = /patch-package[^&;|]*?--patch-dir[= ]+[\\"']*([^\s\\"';&]+)/.exec(manifest) ?? [];
  if (!manifest.includes('patch-package') || !existsSync(join(project, name))) return [];
  return readdirSync(join(project, name), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.patch'))
    .toSorted()
    .map((file) => join(project, name, file));
}

/** Applies the patches of patch-package to a new installation, because the install scripts have not run. */
export async function applyPatches(tree: string, projects: readonly string[], installed: Installation): Promise<void> {
  for (const project of projects.filter((one) => upwards(one).includes(installed.folder)))
    for (const patch of patchesOf(join(tree, project))) {
      const [, name] = /^diff --git a\/((?:node_modules\/(?:@[^/]+\/)?[^/]+\/)+)/m.exec(textOf(patch)!) ?? [];
      if (name === undefined || !existsSync(join(tree, project, name))) continue;
      // git does not follow symbolic links, and pnpm links every package.
      const folder = relative(tree, realpathSync(join(tree, project, name)));
      const words = ['apply', '--ignore-whitespace', `-p${name.split('/').length}`, `--directory=${folder}`, patch];
      await git(tree, words).catch((cause: unknown) => {
        const message = `${relative(tree, patch)} could not be applied in the checkout of the revision: ${reasonOf(cause)}`;
        throw new LockbenchError('SERVER_FAILED', message, 'Check the patch in a clone of that revision.', { cause });
      });
    }
}

/**
 * Returns the command that installs the packages of a git revision. Null if the work tree has the same packages.
 * @param folder The folder of the user's lock, relative to the repository root
 */
export function installationFor(
  { root, tree }: Trees,
  folder: string,
  projects: readonly string[],
): Installation | null {
  const patches = (top: string): string =>
    JSON.stringify(projects.flatMap((one) => patchesOf(join(top, one))).map(textOf));
  const hasSamePatches = patches(tree) === patches(root);
  for (const above of upwards(folder))
    for (const [lockfile, command] of Object.entries(installers)) {
      const text = textOf(join(tree, above, lockfile));
      if (text === null) continue;
      if (hasSamePatches && text === textOf(join(root, above, lockfile)) && !copiedFolder.test(text)) return null;
      return { folder: above, command: text.includes('\n__metadata:') ? newerYarn : command };
    }
  const wanted = (top: string, above: string): string => {
    const { dependencies, devDependencies } = manifestIn(join(top, above));
    return JSON.stringify([dependencies, devDependencies]);
  };
  const changed = upwards(folder).findLast(
    (above) =>
      existsSync(join(tree, above, 'package.json')) && (!hasSamePatches || wanted(tree, above) !== wanted(root, above)),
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
 * Puts the user's installed npm packages into the temporary checkout. Skips folders with their own installation. In a
 * monorepo, links to workspace packages point to the checkout's version.
 * @param how Links are faster, but a command that writes through them changes the user's files
 */
export async function addPackages(
  trees: Trees,
  projects: readonly string[],
  installed: Installation | null,
  how: 'link' | 'copy',
): Promise<void> {
  const { root, tree } = trees;
  const folders = projects
    .filter((folder) => installed === null || !upwards(folder).includes(installed.folder))
    .map((folder) => [root, tree].map((top) => join(top, folder, 'node_modules')) as [string, string]);
  // The packages can also be installed above the repository.
  const above = upwards(dirname(root)).find((folder) => existsSync(join(folder, 'node_modules')));
  if (above !== undefined) folders.push([join(above, 'node_modules'), join(dirname(tree), 'node_modules')]);
  const missing = folders.filter(([from, to]) => existsSync(from) && !existsSync(to));
  if (how === 'copy') return copyWithoutLinksOut(trees, missing);
  for (const [from, to] of missing)
    for (const name of entriesOf(from).filter((one) => !cacheNames.includes(one) && existsSync(join(from, one)))) {
      const real = realpathSync(join(from, name));
      const isOwn = isInside(root, real) && !relative(root, real).split(sep).includes('node_modules');
      mkdirSync(dirname(join(to, name)), { recursive: true });
      symlinkSync(isOwn ? join(tree, relative(root, real)) : real, join(to, name));
    }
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
