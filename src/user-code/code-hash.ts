/**
 * Identifies a version of the user's code, so that results of two versions are never mixed. It reads the code and does
 * not run it, because a run would miss what is imported later. Each quoted text that names a file or a package counts as
 * an import, which also finds Lua scripts and configuration files.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, realpathSync, statSync, type Stats } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { createPathsMatcher, getTsconfig } from 'get-tsconfig';
import type { StrategyPlan } from '../contract/index.js';
import { withDotenv } from './dotenv.js';

export type LockCode = Pick<StrategyPlan, 'file' | 'sql'>;

const script = /\.[cm]?[jt]sx?$/;
const sourceCode = /\.([cm]?[jt]sx?|py|php|rb|go|rs|java|kt|cs|sh|lua|sql)$/;
/** Files that the code only reads. A log file must not count, because each run changes it. */
const configuration = /\.(json|ya?ml|toml)$|\/\.env[^/]*$/;
const endings = ['', '.ts', '.tsx', '.js', '.mjs', '.cjs', '.json', '/index.ts', '/index.js'];
/** The values of these variables stay out of the hash, because it is stored with the results. */
const secretName = /PASS|PWD|SECRET|TOKEN|KEY|AUTH|CREDENTIAL|URL|URI|DSN|CONNECTION/i;
/** Levels of subfolders that are searched for source files. A program may be started in a huge folder. */
const deepest = 4;

/** Returns the result of `read`, or `fallback` if the path is missing, invalid or not readable. */
function tried<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}

const statsOf = (path: string): Stats | undefined => tried(() => statSync(path, { throwIfNoEntry: false }), undefined);
const isFile = (path: string): boolean => statsOf(path)?.isFile() === true;
const textOf = (file: string): string => tried(() => readFileSync(file, 'latin1'), '');
const matchesIn = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, found]) => found);

function sourcesIn(folder: string, levels = deepest): string[] {
  const entries = tried(() => readdirSync(folder, { withFileTypes: true }), []);
  return entries.flatMap((entry) => {
    const path = join(folder, entry.name);
    if (!entry.isDirectory()) return sourceCode.test(path) && isFile(path) ? [path] : [];
    return levels === 0 || /^(\.|node_modules$)/.test(entry.name) ? [] : sourcesIn(path, levels - 1);
  });
}

/** Returns the package.json of an installed package, or also the source files if it is linked, as in a workspace. */
function packageFiles(name: string, from: string): string[] {
  const [packageName] = /^(@[\w.-]+\/)?\w[\w.-]*/.exec(name) ?? [];
  if (packageName === undefined) return [];
  const folders = createRequire(from).resolve.paths(packageName) ?? [];
  const found = folders.map((folder) => join(folder, packageName, 'package.json')).find(isFile);
  if (found === undefined) return [];
  const manifest = realpathSync(found);
  return manifest.includes('/node_modules/') ? [manifest] : [manifest, ...sourcesIn(dirname(manifest))];
}

function packageFolderOf(path: string): string {
  const folder = dirname(path);
  return folder === path || isFile(join(folder, 'package.json')) ? folder : packageFolderOf(folder);
}

function filesAt(path: string): string[] {
  const candidates = [path.replace(/\.([cm]?)js$/, '.$1ts'), ...endings.map((ending) => path + ending)];
  return candidates.filter((one) => (sourceCode.test(one) || configuration.test(one)) && isFile(one));
}

function importsOf(file: string): string[] {
  const text = textOf(file);
  if (file.endsWith('/package.json')) {
    const { dependencies } = tried(() => Object(JSON.parse(text)) as { dependencies?: object }, {});
    return Object.keys(dependencies ?? {}).flatMap((name) => packageFiles(name, file));
  }
  if (!script.test(file)) return [];
  const folder = dirname(file);
  const aliasesOf = tried(() => {
    const tsconfig = getTsconfig(folder);
    return tsconfig && createPathsMatcher(tsconfig);
  }, null);
  const modules = matchesIn(text, /\b(?:from|import|require)\s*\(?\s*['"`]([^'"`\n]+)/g);
  const quoted = matchesIn(text, /['"`]([\w@.~/ -]+)(?=['"`])/g);
  // A path that is computed, such as `./stores/${name}.js`, can mean each file of its folder.
  const computed = matchesIn(text, /['"`](\.[\w./-]*\/)[\w.-]*(?:\$\{|['"`]\s*\+)/g);
  return [
    ...[...modules, ...quoted].flatMap((name) => [...filesAt(resolve(folder, name)), ...filesAt(resolve(name))]),
    ...modules.flatMap((name) => [...(aliasesOf?.(name) ?? []).flatMap(filesAt), ...packageFiles(name, file)]),
    ...computed.flatMap((path) => sourcesIn(resolve(folder, path), 0)),
    // The field `imports` of package.json maps these names to files of the project.
    ...(modules.some((name) => name.startsWith('#')) ? sourcesIn(packageFolderOf(file)) : []),
  ];
}

/** The imports of another language are unknown, so all source files near the program count. */
function programFiles(command: string): string[] {
  const paths = command.split(/[\s'";&|=]+/).map((word) => resolve(word));
  const folders = paths.map((path) => (sourceCode.test(path) ? dirname(path) : path));
  const programs = paths.filter((path) => isFile(path) && !/\.(log|txt|out|err)$/.test(path));
  return [...programs, ...[...new Set([resolve(), ...folders])].flatMap((folder) => sourcesIn(folder))];
}

/** Returns the environment variables that a script reads, such as a retry delay, with their values. */
function settingsIn(text: string): string[] {
  if (!/\benv\b/.test(text)) return [];
  const env = withDotenv();
  const names = matchesIn(text, /\b([A-Z][A-Z\d_]+)\b/g).filter((name) => name in env && !secretName.test(name));
  return names.map((name) => `${name}=${env[name]}`);
}

function filesOf(locks: readonly LockCode[]): readonly string[] {
  const files = new Set<string>();
  for (const file of new Set(locks.flatMap((lock) => [lock.file ?? [], lock.sql ?? []].flat())))
    for (const path of file.startsWith('exec:') ? programFiles(file.slice('exec:'.length)) : [file])
      files.add(tried(() => realpathSync(path), path));
  // The loop also visits the files that it adds.
  for (const file of files) for (const imported of importsOf(file)) files.add(realpathSync(imported));
  return [...files];
}

/** Returns the texts of the user's locks or application tests, and of the source and configuration files they import. */
export const sourceTexts = (locks: readonly LockCode[]): readonly string[] =>
  filesOf(locks)
    .filter((file) => !file.endsWith('/package.json'))
    .map(textOf);

/** Returns a hash of the user's locks or application tests, with their imports, package versions and settings. */
export function codeHash(locks: readonly LockCode[]): string {
  const hash = createHash('sha256');
  for (const file of filesOf(locks)) {
    const text = textOf(file);
    hash.update(`${text}\0${script.test(file) ? settingsIn(text).join('\0') : ''}\0`);
  }
  return hash.digest('hex').slice(0, 16);
}
