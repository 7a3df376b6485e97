/** Imports a user's JavaScript or TypeScript file: a full strategy, a lock file or a file of calls. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import Module, { createRequire, register } from 'node:module';
import { basename } from 'node:path';
import { pathToFileURL } from 'node:url';
import { installedPackage } from '../packages.js';
import { enterRevision } from './revision-folder.js';
import { encodingOf } from '../small-file.js';
import { thrownOf } from './app-errors.js';
import { ExitCall } from './user-code.js';
import { guardBackgroundWork, runAs, watchNewFile } from './guard/background-work.js';
import { isLoaderError, loadersFor, type Loader } from './typescript.js';
import { around } from './guard/started-code.js';

export type UserModule = Readonly<Record<string, unknown>>;

const { cache, resolve: resolveHere } = createRequire(import.meta.url);
/** Maps each file to the URL of its latest import. A retry needs a new URL, because Node.js caches failed imports. */
const latestUrls = new Map<string, string>();
/**
 * Names of the packages that were missing in the user's project and were loaded from lockbench's dependencies instead.
 * A module hook in another thread writes the names to this buffer.
 */
const standIns = new SharedArrayBuffer(1024);
let copies = 0;
let isHookRegistered = false;
/** 1 once a loader for TypeScript is chosen. Until then, the module hook refuses TypeScript, as Node 20 does. */
const hasLoader = new Int32Array(new SharedArrayBuffer(4));
/** The loaders that were not tried yet. */
let loaders: Loader[] | undefined;
let removeLoader = (): unknown => null;
/** Other imports wait for the first import of a file, because its failure changes the loader. */
let importing: Promise<unknown> = Promise.resolve();

/**
 * Imports a file. For a file from a git revision, also changes the working directory, so call it in a child process.
 * @param isNew If true, bypasses the module cache for the file and for the user's other modules. Their top-level code
 *   runs again, and can open new Redis connections.
 * @param needsLoader True to choose a loader for TypeScript at once. Default: if the file is TypeScript, or fails without one
 */
export function importFile(
  file: string,
  isNew: boolean,
  needsLoader = /\.([cm]?ts|tsx)$/.test(file),
): Promise<UserModule> {
  const imported = importing.then(async () => {
    registerHook();
    enterRevision(file);
    if (needsLoader && hasLoader[0] === 0) await nextLoader(file);
    guardBackgroundWork();
    if (!latestUrls.has(file)) watchNewFile();
    return importWithLoaders(file, isNew);
  });
  if (!latestUrls.has(file)) importing = imported.catch(() => {});
  return imported;
}

/** Returns false if no further loader is left. */
async function nextLoader(file: string): Promise<boolean> {
  const loader = (loaders ??= await loadersFor(file)).shift();
  const isFirst = Atomics.exchange(hasLoader, 0, 1) === 0;
  // The first retry can also succeed through a loader that was preloaded with `--import`.
  if (loader === undefined) return isFirst;
  await removeLoader();
  removeLoader = await loader();
  return true;
}

/** If no loader can read the file, throws the error of the best one. */
async function importWithLoaders(file: string, isNew: boolean): Promise<UserModule> {
  try {
    return (await runAs('load', () => import(urlOf(file, isNew)))) as UserModule;
  } catch (error) {
    const isTelling = hasLoader[0] === 1 || error instanceof SyntaxError;
    if (!isLoaderError(error) || !(await nextLoader(file))) throw error;
    return importWithLoaders(file, true).catch((next: unknown) => {
      throw isTelling && isLoaderError(next) ? error : next;
    });
  }
}

/** Removes the user's own CommonJS files from the cache, so that they run again. */
export function forgetOwnCommonJs(): void {
  for (const path of Object.keys(cache)) if (!path.includes('/node_modules/')) delete cache[path];
}

function urlOf(file: string, isNew: boolean): string {
  const latest = latestUrls.get(file);
  if (latest !== undefined && !isNew) return latest;
  let { href } = pathToFileURL(file);
  if (latest !== undefined) {
    forgetOwnCommonJs();
    href += `?copy=${(copies += 1)}`;
  }
  latestUrls.set(file, href);
  return href;
}

/**
 * Registers a module resolution hook with three tasks:
 * - `import 'lockbench'` works in any folder.
 * - A package that the user's project lacks, such as ioredis, is taken from lockbench's installation.
 * - If a file is reloaded, the user's modules that it imports are reloaded too.
 */
function registerHook(): void {
  if (isHookRegistered) return;
  isHookRegistered = true;
  const index = new URL('../../index.js', import.meta.url).href;
  // The hook restores `context.parentURL`, because Node.js shares one context object between all hooks.
  const hook = `let names, hasLoader;
  export const initialize = (data) => void ([names, hasLoader] = data);
  export function load(url, context, next) {
    if (hasLoader[0] === 1 || !/^file:[^?]*[.][cm]?ts([?]|$)/.test(url)) return next(url, context);
    throw Object.assign(new Error('no loader for ' + url), { code: 'ERR_UNKNOWN_FILE_EXTENSION' });
  }
  const find = async (name, context, next) => {
    try {
      return await next(name, context);
    } catch (error) {
      if (error.code !== 'ERR_MODULE_NOT_FOUND' || !/^(@|\\w)[^:]*$/.test(name)) throw error;
      const { parentURL } = context;
      const found = await next(name, { ...context, parentURL: ${JSON.stringify(index)} }).catch(() => null);
      context.parentURL = parentURL;
      if (found === null) throw error;
      const known = Buffer.from(names).toString().replaceAll('\\0', '');
      if (!known.split(' ').includes(name)) Buffer.from(names).write(known + name + ' ');
      return found;
    }
  };
  export async function resolve(name, context, next) {
    if (name === 'lockbench') return { url: ${JSON.stringify(index)}, shortCircuit: true };
    const found = await find(name, context, next);
    const [copy] = /[?]copy=[0-9]+$/.exec(context.parentURL) ?? [];
    const isOwn = /^file:[^?]*$/.test(found.url) && !found.url.includes('/node_modules/');
    return copy !== undefined && isOwn ? { ...found, url: found.url + copy } : found;
  }`;
  register(`data:text/javascript,${encodeURIComponent(hook)}`, { data: [standIns, hasLoader] });
  // A loader turns the imports of a CommonJS project into `require`, which does not ask the hook.
  around(Module, '_resolveFilename', (args, go) =>
    args[0] === 'lockbench' ? resolveHere('../../index.js') : go(args),
  );
}

/** Returns the packages that the user's code has loaded from lockbench's dependencies, such as "ioredis 6.2.0". */
export function standInPackages(): readonly string[] {
  const names = Buffer.from(standIns).toString().replaceAll('\0', '').split(' ');
  const packages = names.flatMap((name) => /^(?:@[^/]+\/)?[^/]+/.exec(name)?.[0] ?? []);
  return [...new Set(packages)].map((name) => `${name} ${installedPackage(name)?.version ?? ''}`.trim());
}

export const thrownHint = 'The file, or a module that it imports, threw this error while it was loaded.';

export interface Explained {
  readonly reason: string;
  readonly hint: string;
}

/** Returns the way out if the project needs decorator metadata, which tsx and Node cannot write. Otherwise returns null. */
async function metadataHint(file: string): Promise<string | null> {
  const { compilerOf, tsconfigWithMetadata } = await import('./project-compiler.js');
  const tsconfig = tsconfigWithMetadata(file);
  if (tsconfig === null || compilerOf(tsconfig) !== null) return null;
  return 'tsconfig.json asks for decorator metadata, which only the compiler of TypeScript writes. Install it: npm install --save-dev typescript';
}

/** Returns the reason why a file could not be imported, and a hint on how to fix it. */
export async function explainImportError(file: string, error: unknown): Promise<Explained> {
  if (!existsSync(file)) return { reason: 'the file does not exist', hint: 'Check the path.' };
  const { code, name, message }: NodeJS.ErrnoException = error instanceof Error ? error : new Error(String(error));
  const [, missing] = /^Cannot find (?:package|module) '([^./][^']*)'/.exec(message) ?? [];
  if (missing !== undefined) {
    const [, packageName] = /^((?:@[^/]+\/)?[^/]+)/.exec(missing)!;
    return { reason: message.split('\n')[0]!, hint: `Install the package: npm install ${packageName}` };
  }
  if (code === 'ERR_UNKNOWN_FILE_EXTENSION' || code === 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX')
    return {
      reason: message,
      hint:
        (await metadataHint(file)) ??
        `Node ${process.version.slice(1)} cannot load this TypeScript file. Install tsx: npm install --save-dev tsx. Or compile the file to JavaScript.`,
    };
  // tsx reports syntax errors as TransformError.
  const encoding = ['SyntaxError', 'TransformError'].includes(name) ? encodingOf(readFileSync(file)) : 'utf-8';
  if (encoding !== 'utf-8')
    return { reason: `the file is saved as ${encoding.toUpperCase()}`, hint: 'Save the file as UTF-8.' };
  const isSyntaxError = error instanceof SyntaxError && lineIn(file, error) === null;
  const line = isSyntaxError ? lineOfSyntaxError(file) : lineIn(file, error);
  const { text, place } = thrownOf(error);
  const isElsewhere = place !== null && !place.startsWith(`${basename(file)}:`);
  // For a syntax error in a CommonJS file, or a missing export, the first line of the stack names the place.
  const [, head] = error instanceof SyntaxError ? (/^.*\/([^/\n]+:\d+)\n/.exec(error.stack ?? '') ?? []) : [];
  const other = head !== undefined && !head.startsWith(basename(file)) ? head : isElsewhere ? place : null;
  const where = other ?? (line === null ? null : `line ${line}`);
  return {
    reason: `${error instanceof ExitCall ? '' : `${name}: `}${text}${where === null ? '' : ` (${where})`}`,
    hint:
      isSyntaxError || name === 'TransformError' || /MODULE|IMPORT|PACKAGE|REQUIRE/.test(String(code))
        ? 'The file must be a JavaScript module that Node can import.'
        : ((hasLoader[0] === 1 ? await metadataHint(file) : null) ?? thrownHint),
  };
}

/** Returns the line of the file where the error was thrown. Null if the error does not come from the file. */
export function lineIn(file: string, error: unknown): number | null {
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  return lineAfter(pathToFileURL(file).href, stack) ?? lineAfter(file, stack);
}

function lineAfter(name: string, text: string): number | null {
  const at = text.indexOf(name);
  const [, line] = /^(?:\?copy=\d+)?:(\d+)/.exec(at === -1 ? '' : text.slice(at + name.length)) ?? [];
  return line === undefined ? null : Number(line);
}

/** Finds the line of a syntax error with `node --check`, because the error of a failed import does not contain it. */
function lineOfSyntaxError(file: string): number | null {
  const { stderr } = spawnSync(process.execPath, ['--check', file], { encoding: 'utf8', env: {} });
  return lineAfter(file, stderr);
}
