/** Copies the user's app at a git revision, with its packages, into a temporary folder that is deleted on exit. */
import { spawn } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, delimiter, dirname, isAbsolute, join, relative } from 'node:path';
import { hideSecrets } from '../../base/passwords.js';
import { shellQuoted } from '../../base/shell-text.js';
import { currentName, revisionPrefix, treeName } from '../../user-code/revision-folder.js';
import { newProcessFolder } from '../../base/temp-folder.js';
import { printable } from '../../base/terminal-text.js';
import { LockbenchError } from '../../contract/index.js';
import type { PackageChange } from '../../contract/package-change.js';
import { openGuardian, type Guardian } from '../../servers/guardian.js';
import { baseOf, findRevision } from './commits.js';
import { isIgnored, repositoryOf, withoutRepository } from './git.js';
import { isInside, placeInCopy, realPath, type Trees } from './links.js';
import { addPackages, applyPatches, changedPackages, installationFor, projectsIn } from './packages.js';
import { TempRepository } from './temp-repository.js';

export interface Checkout extends Trees {
  /** The revision as the user wrote it. */
  readonly name: string;
  /** The commit that was copied. */
  readonly commit: string;
  /** The commit that `name` stands for. It can differ from `commit` with the option `isBase`. */
  readonly tip: string;
  /** The folder in the temporary copy that corresponds to the user's working directory. */
  readonly current: string;
  readonly packages: readonly PackageChange[];
  readonly repository: TempRepository;
}

export interface CheckoutOptions {
  /** A shell command that builds the app. Default: none */
  readonly build?: string | undefined;
  /** If true and the revision is a branch, copies the commit of it that the work tree is built on. Default: false */
  readonly isBase?: boolean;
  /** True if a shell command from `commandIn` will run in the copy. Default: false */
  readonly runsCommand?: boolean;
  /** Receives progress messages. Default: prints them to standard error */
  readonly onPhase?: (text: string) => void;
}

const keptOutputLines = 8;
const checkouts = new Map<string, Promise<Checkout>>();
const folders: { readonly path: string; readonly guardian: Guardian }[] = [];
/** Process group IDs of the install and build commands that are still running. */
const running = new Set<number>();

export function removeCheckouts(): void {
  for (const pid of running) process.kill(-pid, 'SIGKILL');
  running.clear();
  for (const { path, guardian } of folders.splice(0)) {
    rmSync(path, { recursive: true, force: true, maxRetries: 5 });
    void guardian.close();
  }
  checkouts.clear();
}

/**
 * Copies the user's repository at a git revision into a temporary folder. Later calls with the same arguments return
 * the same copy. So does a call with the hash of the copied commit and without options.
 * @param folder Absolute path of the folder that contains the user's lock
 */
export async function checkOut(folder: string, revision: string, options: CheckoutOptions = {}): Promise<Checkout> {
  const key = JSON.stringify([folder, revision, options]);
  const checkout = await checkouts.getOrInsertComputed(key, () => copy(folder, revision, options));
  checkouts.set(JSON.stringify([folder, checkout.commit, {}]), Promise.resolve(checkout));
  return checkout;
}

async function copy(folder: string, name: string, options: CheckoutOptions): Promise<Checkout> {
  const { build, isBase, runsCommand, onPhase = (text) => void process.stderr.write(`${printable(text)}\n`) } = options;
  const root = await repositoryOf(folder);
  if (!process.listeners('exit').includes(removeCheckouts)) process.once('exit', removeCheckouts);
  const top = newProcessFolder(revisionPrefix);
  // The copy gets the user's .env files, so it must also disappear after `kill -9`.
  folders.push({ path: top, guardian: openGuardian(top) });
  const trees = { root, tree: join(top, treeName) };
  const repository = await TempRepository.open(trees, onPhase);
  const revision = await findRevision(repository, name);
  const commit = isBase === true && revision.isBranch ? await baseOf(repository, revision) : revision.commit;
  const projects = projectsIn(await repository.checkOut(commit));
  const current = isInside(root, process.cwd()) ? placeInCopy(trees, process.cwd()) : trees.tree;
  mkdirSync(current, { recursive: true });
  symlinkSync(current, join(top, currentName));
  const ofLock = relative(root, realPath(folder));
  const installation = installationFor(trees, ofLock, projects);
  if (installation !== null) {
    onPhase(`installing the dependencies of ${name}, because they may differ from yours`);
    const failure = `the dependencies of ${name} could not be installed`;
    await run(installation.command, join(trees.tree, installation.folder), trees, failure);
  }
  const isWritten = build !== undefined || runsCommand === true;
  if (isWritten && installation === null) onPhase(`copying your dependencies for ${name}`);
  await addPackages(trees, projects, installation, isWritten ? 'copy' : 'link');
  if (installation !== null) await applyPatches(trees.tree, projects, installation);
  // The user's .env files are local settings that apply to every revision. Some password managers make them pipes.
  // A file is copied instead of linked, because a build command that writes .env would change the user's file.
  for (const file of readdirSync('.').filter((one) => /^\.env(\.|$)/.test(one) && !existsSync(join(current, one)))) {
    const stats = statSync(file, { throwIfNoEntry: false });
    if (stats?.isFile() === true) copyFileSync(file, join(current, file));
    if (stats?.isFIFO() === true) symlinkSync(realPath(file), join(current, file));
  }
  if (build !== undefined) {
    onPhase(`building ${name}`);
    await run(build, current, trees, `${name} could not be built`);
  }
  const packages = installation === null ? [] : changedPackages(trees, ofLock);
  return { ...trees, name, commit, tip: revision.commit, current, packages, repository };
}

/**
 * Returns the environment variables that point to the user's files, changed so that they point to the copy. For example,
 * npx puts the user's node_modules/.bin into PATH, and a generator from there would write next to its own files.
 */
export function movedVariables(trees: Trees): Readonly<Record<string, string>> {
  const moved = (path: string): string => {
    if (!isAbsolute(path) || !existsSync(path)) return path;
    const real = realPath(path);
    const place = placeInCopy(trees, real);
    return (isInside(trees.root, real) || path.includes('/node_modules')) && existsSync(place) ? place : path;
  };
  return Object.fromEntries(
    Object.entries(withoutRepository())
      .map(([name, value]) => [name, value!.split(delimiter).map(moved).join(delimiter)] as const)
      .filter(([name, value]) => value !== process.env[name] && /^(?!HOME$)[a-z]\w*$/i.test(name)),
  );
}

/** Returns a shell command that runs `command` in the copy. */
export function commandIn(checkout: Checkout, command: string): string {
  const script = join(dirname(checkout.tree), 'enter.sh');
  const lines = Object.entries(movedVariables(checkout)).map(([name, value]) => `export ${name}=${shellQuoted(value)}`);
  writeFileSync(script, [...lines, `cd ${shellQuoted(checkout.current)}\n`].join('\n'));
  return `. ${shellQuoted(script)} && ${command}`;
}

/** Runs the command "$1". Kills its process group when standard input closes, which also happens after `kill -9`. */
const guarded = 'exec 3<&0 </dev/null; (read _ <&3; kill -9 0) >/dev/null 2>&1 & exec /bin/sh -c "$1" 3<&-';

function run(command: string, cwd: string, trees: Trees, failure: string): Promise<void> {
  const env = { ...withoutRepository(), ...movedVariables(trees) };
  const child = spawn('/bin/sh', ['-c', guarded, 'sh', command], { cwd, env, detached: true });
  if (child.pid !== undefined) running.add(child.pid);
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data: Buffer) => (output = `${output}${data.toString()}`.slice(-4000)));
  child.on('error', (error) => (output += error.message));
  child.on('exit', () => running.delete(child.pid!));
  return new Promise((resolve, reject) =>
    child.on('close', (code) => {
      if (code === 0) return resolve();
      const lines = hideSecrets(output).trim().split('\n').slice(-keptOutputLines);
      const message = [`${failure}. The command ${command} ended with ${code}:`, ...lines].join('\n');
      reject(
        new LockbenchError('SERVER_FAILED', message, 'Check that this command works in a clone of that revision.'),
      );
    }),
  );
}

function buildAdvice(name: string): string {
  return `If your app must be built first, compare it with --against ${shellQuoted(name)} --build 'npm run build'.`;
}

/**
 * Returns the path of a user's file in the copy of a git revision, also if the file has been renamed since. Null if the
 * revision does not have the file. Throws if the copy cannot tell.
 */
export async function fileIn(checkout: Checkout, file: string): Promise<string | null> {
  const { root, tree, name, commit, repository } = checkout;
  // If the file is a symbolic link, the revision may have another target for it, or only the target.
  const paths = [join(realPath(dirname(file)), basename(file)), realPath(file)]
    .filter((one) => isInside(root, one))
    .map((one) => relative(root, one));
  for (const path of paths) {
    if (lstatSync(join(tree, path), { throwIfNoEntry: false }) !== undefined) {
      const real = realPath(join(tree, path));
      return isInside(tree, real) || !isInside(root, real) ? real : placeInCopy(checkout, real);
    }
    const gap = repository.gaps.find((one) => isInside(one.path, path));
    if (gap !== undefined)
      throw new LockbenchError('UNREACHABLE', `the checkout of ${name} does not contain ${path}`, gap.advice);
    if (await isIgnored(root, path))
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `${path} is not in any git revision, because git ignores it`,
        buildAdvice(name),
      );
  }
  const earlier = await repository.earlierName(commit, paths);
  return earlier === null ? null : join(tree, earlier);
}

/** Explains an error of the lock in the copy. The same lock may work in a full clone of the revision. */
export function errorInCopy({ name, tree, repository }: Checkout, error: LockbenchError): LockbenchError {
  const enter = `. ${shellQuoted(join(dirname(tree), 'enter.sh'))} && `;
  const message = error.message.replaceAll(enter, '').replaceAll(`${tree}/`, '').split('\nDid you mean')[0]!;
  const isMissing = /cannot find|not found|no such file|could not open/i.test(message);
  const hints = [...repository.gaps.map(({ advice }) => advice), isMissing ? buildAdvice(name) : error.hint];
  return new LockbenchError(error.code, `in the checkout of ${name}, ${message}`, hints.join(' ').trim(), {
    cause: error,
  });
}
