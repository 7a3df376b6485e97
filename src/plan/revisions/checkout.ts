/** Copies the user's app at a git revision, with its packages, into a temporary folder that is deleted on exit. */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { hidePasswords } from '../../base/passwords.js';
import { currentName, revisionPrefix, treeName } from '../../base/user-code/revision-folder.js';
import { newTempFolder } from '../../base/temp-folder.js';
import { printable } from '../../base/terminal-text.js';
import { LockbenchError } from '../../contract/index.js';
import { commitOf, copyCommit, isIgnored, repositoryOf } from './git.js';
import { changedPackages, installationFor, linkPackages, type PackageChange, type Trees } from './packages.js';

export interface Checkout extends Trees {
  readonly commit: string;
  /** The folder in the temporary copy that corresponds to the user's working directory. */
  readonly current: string;
  readonly packages: readonly PackageChange[];
}

export interface CheckoutOptions {
  /** A shell command that builds the app. Default: none */
  readonly build?: string | undefined;
  /** Receives progress messages. Default: prints them to standard error */
  readonly onPhase?: (text: string) => void;
}

const keptOutputLines = 8;
const checkouts = new Map<string, Promise<Checkout>>();
const folders: string[] = [];
/** Process group IDs of the install and build commands that are still running. */
const running = new Set<number>();

export function removeCheckouts(): void {
  for (const pid of running) process.kill(-pid, 'SIGKILL');
  running.clear();
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  checkouts.clear();
}

/**
 * Copies the user's repository at a git revision into a temporary folder. Later calls with the same folder and revision
 * return the same copy, and ignore `options`.
 * @param folder Absolute path of the folder that contains the user's lock
 */
export function checkOut(folder: string, revision: string, options: CheckoutOptions = {}): Promise<Checkout> {
  const key = JSON.stringify([folder, revision]);
  if (!checkouts.has(key)) checkouts.set(key, copy(folder, revision, options));
  return checkouts.get(key)!;
}

function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPath(dirname(path)), basename(path));
}

async function copy(folder: string, revision: string, options: CheckoutOptions): Promise<Checkout> {
  const { build, onPhase = (text) => void process.stderr.write(`${printable(text)}\n`) } = options;
  const root = await repositoryOf(folder);
  const commit = await commitOf(root, revision, onPhase);
  if (!process.listeners('exit').includes(removeCheckouts)) process.once('exit', removeCheckouts);
  const top = newTempFolder(revisionPrefix);
  folders.push(top);
  const trees = { root, tree: join(top, treeName) };
  const paths = await copyCommit(root, commit, trees.tree);
  const inside = relative(root, realPath(process.cwd()));
  const current = join(trees.tree, inside.startsWith('..') ? '' : inside);
  mkdirSync(current, { recursive: true });
  symlinkSync(current, join(top, currentName));
  // Links the user's .env files into the checkout. They are local settings that apply to every revision.
  for (const name of readdirSync('.').filter((one) => /^\.env(\.|$)/.test(one) && !existsSync(join(current, one))))
    symlinkSync(join(process.cwd(), name), join(current, name));
  const ofLock = relative(root, realPath(folder));
  const installation = installationFor(trees, ofLock);
  if (installation !== null) {
    onPhase(`installing the packages of ${revision}, because they differ from yours`);
    await run(
      installation.command,
      join(trees.tree, installation.folder),
      `the packages of ${revision} could not be installed`,
    );
  }
  linkPackages(trees, paths, installation);
  if (build !== undefined) {
    onPhase(`building ${revision}`);
    await run(build, current, `${revision} could not be built`);
  }
  return { ...trees, commit, current, packages: installation === null ? [] : changedPackages(trees, ofLock) };
}

function run(command: string, cwd: string, failure: string): Promise<void> {
  const child = spawn(command, { cwd, shell: true, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  if (child.pid !== undefined) running.add(child.pid);
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data: Buffer) => (output = `${output}${data.toString()}`.slice(-4000)));
  child.on('error', (error) => (output += error.message));
  child.on('exit', () => running.delete(child.pid!));
  return new Promise((resolve, reject) =>
    child.on('close', (code) => {
      if (code === 0) return resolve();
      const lines = hidePasswords(output).trim().split('\n').slice(-keptOutputLines);
      const message = [`${failure}. The command ${command} ended with ${code}:`, ...lines].join('\n');
      reject(
        new LockbenchError('SERVER_FAILED', message, 'Check that this command works in a clone of that revision.'),
      );
    }),
  );
}

export const buildAdvice =
  "If your app must be built first, compare it with --against REVISION --build 'npm run build'.";

/** Returns the path of a user's file in the copy of a git revision. Null if the revision does not have the file. */
export async function fileIn({ root, tree }: Checkout, file: string): Promise<string | null> {
  const path = relative(root, realPath(file));
  if (existsSync(join(tree, path))) return join(tree, path);
  if (!(await isIgnored(root, path))) return null;
  throw new LockbenchError('BAD_ARGUMENT', `${path} is in no git revision, because git ignores it`, buildAdvice);
}
