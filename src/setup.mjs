/**
 * Starts, tests or builds lockbench in a fresh clone: `node src/setup.mjs start|test|build [arguments]`. First, it
 * installs missing packages, compiles changed files, and downloads Redis if necessary. Then it runs the program in the
 * same process, so that signals and exit codes work as usual.
 */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { nodeProblem } from './node-version.cjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const exitCodes = { harness: 1, usage: 2, environment: 3 };
const heartbeatMs = 5_000;

const packageLock = join(root, 'package-lock.json');
const installedLock = join(root, 'node_modules', '.package-lock.json');
const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
const dist = join(root, 'dist');
const compilerState = join(dist, 'tsconfig.tsbuildinfo');
const stampFile = join(dist, '.built-from.json');
const sources = [
  'src',
  'strategies',
  'bench',
  'test-data/mutants',
  'docs/code',
  'docs/stock',
  'tsconfig.json',
  'package.json',
];
/** @type {(text: string) => void} */
const say = (text) => void process.stderr.write(`lockbench: ${text}\n`);

/** @type {(exitCode: number, text: string) => never} */
function fail(exitCode, text) {
  say(text);
  process.exit(exitCode);
}

/**
 * Prints `title`, then runs `work`. While `work` is running, prints the elapsed time every 5 s.
 * @template T
 * @param {string} title
 * @param {() => Promise<T>} work
 */
async function step(title, work) {
  say(`${title} ...`);
  const begin = Date.now();
  const seconds = () => `${Math.round((Date.now() - begin) / 1000)} s`;
  const timer = setInterval(() => say(`${title}: ${seconds()} so far`), heartbeatMs);
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}

/**
 * Runs a program and sends its output to standard error. Resolves with true if it ends with exit code 0.
 * @type {(program: string, args: readonly string[]) => Promise<boolean>}
 */
function succeeds(program, args) {
  return new Promise((resolve) => {
    const child = spawn(program, args, { cwd: root, stdio: ['ignore', 2, 2] });
    child.on('error', (error) => resolve((say(error.message), false)));
    child.on('exit', (code) => resolve(code === 0));
  });
}

function checkSystem() {
  if (process.platform === 'win32') fail(exitCodes.environment, 'on Windows, run lockbench inside WSL (wsl --install)');
  if (nodeProblem !== null) fail(exitCodes.environment, nodeProblem);
}

/** @type {(path: string) => number} */
function modifiedMs(path) {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

async function installPackages() {
  if (modifiedMs(installedLock) >= modifiedMs(packageLock)) return;
  // Uses the npm that has started this script, or else the npm on PATH.
  const own = process.env['npm_execpath'] ?? '';
  const npm = /npm-cli\.[cm]?js$/.test(own) ? [process.execPath, own] : ['npm'];
  const args = [
    ...npm.slice(1),
    'ci',
    '--include=dev',
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    '--loglevel=error',
  ];
  const done = await step('installing packages (npm ci)', () => succeeds(npm[0] ?? 'npm', args));
  if (!done)
    fail(exitCodes.environment, 'npm ci failed, for the reason above. Solve the problem, then run this command again.');
}

/** Returns the files from which lockbench is compiled. @type {() => string[]} */
function sourceFiles() {
  const files = sources.flatMap((name) => {
    const path = join(root, name);
    if (modifiedMs(path) === 0) return [];
    if (!statSync(path).isDirectory()) return [name];
    return readdirSync(path, { recursive: true, encoding: 'utf8' }).map((file) => join(name, file));
  });
  return files.filter((file) => /\.(ts|json)$/.test(file)).sort((a, b) => (a < b ? -1 : 1));
}

/** Returns the paths of the files that the compiler writes for `files`. @type {(files: string[]) => string[]} */
function outputsOf(files) {
  return files.flatMap((file) => ['.js', '.js.map', '.d.ts'].map((end) => join('dist', file.replace(/\.ts$/, end))));
}

/**
 * Returns a hash that changes when one of the files changes or is deleted. Uses the modification times and sizes of the
 * files, because reading the whole files takes longer.
 * @type {(files: string[]) => string}
 */
function fingerprintOf(files) {
  const hash = createHash('sha256');
  for (const file of files) {
    const stats = statSync(join(root, file), { throwIfNoEntry: false });
    hash.update(`${file} ${stats?.size} ${stats?.mtimeMs}\n`);
  }
  return hash.digest('hex');
}

/**
 * Reads the record of the last build: its source files, their hash if it succeeded, and the hash of its outputs.
 * @type {() => { files: string[], sourceHash?: string, outputHash?: string }}
 */
function readStamp() {
  try {
    return JSON.parse(readFileSync(stampFile, 'utf8'));
  } catch {
    return { files: [] };
  }
}

async function build() {
  const files = sourceFiles();
  const sourceHash = fingerprintOf(files);
  const last = readStamp();
  // The compiler never looks at its earlier outputs. Without its state, it writes all of them again.
  if (last.outputHash !== fingerprintOf(outputsOf(last.files))) rmSync(compilerState, { force: true });
  else if (last.sourceHash === sourceHash) return;
  mkdirSync(dist, { recursive: true });
  removeOrphans(files);
  const done = await step('building', () => succeeds(process.execPath, [compiler, '-p', root]));
  if (done) ignoreUnreachableTypes();
  const stamp = { files, sourceHash: done ? sourceHash : undefined, outputHash: fingerprintOf(outputsOf(files)) };
  // Writes the file under another name first. Renaming is atomic, so another process never reads an incomplete file.
  writeFileSync(`${stampFile}.${process.pid}`, JSON.stringify(stamp));
  renameSync(`${stampFile}.${process.pid}`, stampFile);
  if (!done) fail(exitCodes.harness, 'the build failed; the reason is above');
}

/**
 * Removes the compiled files that have no source among `files`. Otherwise, deleted tests and plug-ins would still run.
 * @type {(files: string[]) => void}
 */
function removeOrphans(files) {
  const outputs = new Set(outputsOf(files));
  for (const file of readdirSync(dist, { recursive: true, encoding: 'utf8' }))
    if (/\.(js|map|ts)$/.test(file) && !outputs.has(join('dist', file))) rmSync(join(dist, file), { force: true });
}

/** Tells `npm pack` to leave out the declarations that no user of the package can import. */
function ignoreUnreachableTypes() {
  const reachable = new Set([join('src', 'index.d.ts')]);
  for (const file of reachable) {
    const text = readFileSync(join(dist, file), 'utf8');
    for (const [, path] of text.matchAll(/(?:from |import[( ])['"](\.[^'"]+)\.js['"]/g))
      reachable.add(join(dirname(file), `${path}.d.ts`));
  }
  writeFileSync(join(dist, '.npmignore'), ['*.d.ts', ...[...reachable].map((file) => `!/${file}`)].join('\n'));
}

/** Imports a compiled file of lockbench. @type {(file: string) => Promise<any>} */
const compiled = (file) => import(pathToFileURL(join(dist, 'src', file)).href);

/**
 * Downloads Redis if it is not installed. Neither containers nor the user's servers replace it, because a simulation
 * needs a local process.
 */
async function provideRedis(/** @type {boolean} */ isRequired) {
  const { findRedis, noRedis } = await compiled('backends/redis/redis-binary.js');
  if (findRedis() !== null) return;
  const { isOnPath } = await compiled('servers/program-binary.js');
  if (isOnPath('apt-get')) {
    const { unpackRedis } = await compiled('backends/redis/apt-redis.js');
    await step('downloading Redis to your cache folder (nothing is installed)', unpackRedis);
  } else if (isRequired) throw noRedis('it can be downloaded only with apt');
}

/**
 * Runs another program in this process, with `args` as its command-line arguments.
 * @type {(file: string, args: readonly string[]) => Promise<unknown>}
 */
function become(file, args) {
  process.argv = [process.execPath, file, ...args];
  return import(pathToFileURL(file).href);
}

const [task = '', ...args] = process.argv.slice(2);
if (!['start', 'test', 'build'].includes(task))
  fail(exitCodes.usage, 'usage: node src/setup.mjs start|test|build [...]');
checkSystem();
await installPackages();
await build();
if (task !== 'build') {
  await provideRedis(task === 'test').catch((/** @type {any} */ error) => {
    if (task === 'test') fail(exitCodes.environment, `${error.message}\n${error.hint}`);
    // Continues, because this command may not need Redis. If it does, the program reports the error itself.
    say(error.message);
  });
}
if (task === 'start') await become(join(dist, 'src', 'cli', 'main.js'), args);
if (task === 'test') await become(join(root, 'node_modules', 'vitest', 'vitest.mjs'), ['run', ...args]);
