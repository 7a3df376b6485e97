/** Imports a user's JavaScript or TypeScript file: a full strategy, a lock file or a file of calls. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire, registerHooks } from 'node:module';
import { basename } from 'node:path';
import { pathToFileURL } from 'node:url';
import { installedPackage } from '../base/packages.js';
import { latestImport, resolve, resolved } from './resolve-hook.js';
import { enterRevision } from './revision-folder.js';
import { thrownOf } from './app-errors.js';
import { ExitCall } from './user-code.js';
import { runAs } from './guard/actor.js';
import { guardUserCode } from './guard/background-work.js';
import { isLoaderError, loadersFor, type Loader } from './typescript.js';
import { isShared, unshareThrowers } from './unshared-packages.js';

export type UserModule = Readonly<Record<string, unknown>>;

const { cache } = createRequire(import.meta.url);
/** Maps each file to the URL of its latest import. A retry needs a new URL, because Node.js caches failed imports. */
const latestUrls = new Map<string, string>();
const loadedFiles = new Set<string>();
let copies = 0;
let isHookRegistered = false;
/** True once a loader for TypeScript is chosen. */
let hasLoader = false;
/** The loaders that were not tried yet. */
let loaders: Loader[] | undefined;
let removeLoader = (): unknown => null;
/** Other imports wait for the first import of a file, because its failure changes the loader. */
let importing: Promise<unknown> = Promise.resolve();

/**
 * Imports a file. For a file from a git revision, also changes the working directory, so call it in a child process.
 * @param isNew If true, bypasses the module cache for the file and for the user's other modules. Their top-level code
 *   runs again, and can open new Redis connections.
 * @param needsLoader True to choose a loader for TypeScript at once. Default: if the file is or imports TypeScript
 */
export function importFile(
  file: string,
  isNew: boolean,
  needsLoader = /\.([cm]?ts|tsx)$/.test(file),
): Promise<UserModule> {
  const imported = importing.then(async () => {
    if (!isHookRegistered) registerHooks({ resolve });
    isHookRegistered = true;
    enterRevision(file);
    // The guards come first, because an import of `node:sqlite` keeps the functions that it sees first.
    guardUserCode();
    const isFirst = !latestUrls.has(file);
    const isMixed = isFirst && !needsLoader && !hasLoader && (await importsTypeScript(file));
    if ((needsLoader || isMixed) && !hasLoader) await nextLoader(file);
    // Node has cached the modules that it has read without the loader, so they need new URLs.
    if (isMixed) latestUrls.set(file, pathToFileURL(file).href);
    const module = await (isNew && loadedFiles.has(file)
      ? importCopy(file)
      : importWithLoaders(file, isNew || isMixed));
    loadedFiles.add(file);
    // The file has called `import()` for TypeScript. Its later imports can need more than type stripping.
    if (isFirst && !hasLoader && resolved.hasTypeScript) await nextLoader(file);
    return module;
  });
  if (!latestUrls.has(file)) importing = imported.catch(() => {});
  return imported;
}

const dataUrl = (code: string): string => `data:text/javascript,${encodeURIComponent(code)}`;

/**
 * Returns whether Node would strip types from the static imports of a file. The project's loader is better for them,
 * because it follows tsconfig.json. No code of the user runs: Node reads all modules first, and the first one throws.
 */
async function importsTypeScript(file: string): Promise<boolean> {
  const urls = [dataUrl(`throw new Error(${JSON.stringify(file)})`), pathToFileURL(file).href];
  const code = urls.map((url) => `import ${JSON.stringify(url)};`).join('');
  await import(dataUrl(code)).catch(() => {});
  return resolved.hasTypeScript;
}

/** Returns false if no further loader is left. */
async function nextLoader(file: string): Promise<boolean> {
  const loader = (loaders ??= await loadersFor(file)).shift();
  hasLoader = true;
  if (loader === undefined) return false;
  await removeLoader();
  removeLoader = await loader();
  return true;
}

/** If no loader can read the file, throws the error of the best one. */
async function importWithLoaders(file: string, isNew: boolean): Promise<UserModule> {
  try {
    return (await runAs('load', () => import(urlOf(file, isNew)))) as UserModule;
  } catch (error) {
    const isReporting = hasLoader || error instanceof SyntaxError;
    if (!isLoaderError(error) || !(await nextLoader(file))) throw error;
    return importWithLoaders(file, true).catch((next: unknown) => {
      throw isReporting && isLoaderError(next) ? error : next;
    });
  }
}

/** Imports a file that has loaded before. If a package refuses this second use, the copy gets that package for itself. */
async function importCopy(file: string): Promise<UserModule> {
  try {
    return await importWithLoaders(file, true);
  } catch (error) {
    if (!unshareThrowers(error)) throw error;
    return importCopy(file);
  }
}

/** Removes the CommonJS files of the user and of unshared packages from the cache, so that they run again. */
export function forgetOwnCommonJs(): void {
  for (const path of Object.keys(cache)) if (!isShared(path)) delete cache[path];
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

/** Returns the packages that the user's code has loaded from lockbench's dependencies, such as "ioredis 6.2.0". */
export function standInPackages(): readonly string[] {
  const packages = [...resolved.standIns].flatMap((name) => /^(?:@[^/]+\/)?[^/]+/.exec(name)?.[0] ?? []);
  return [...new Set(packages)].map((name) => `${name} ${installedPackage(name)?.version ?? ''}`.trim());
}

const thrownHint = 'The file, or a module that it imports, threw this error while loading.';

export interface Explained {
  readonly reason: string;
  readonly hint: string;
  /** True if the file's code ran and threw, and the cause is unknown. Default: false */
  readonly hasThrown?: boolean;
}

/** Returns the way out if the project needs decorator metadata, which tsx and Node cannot write. Otherwise returns null. */
async function metadataHint(file: string): Promise<string | null> {
  const { compilerOf, tsconfigWithMetadata } = await import('./project-compiler.js');
  const tsconfig = tsconfigWithMetadata(file);
  if (tsconfig === null || compilerOf(tsconfig) !== null) return null;
  return 'tsconfig.json enables decorator metadata, which only the TypeScript compiler emits. Install it: npm install --save-dev typescript';
}

/** Returns a hint for a file whose extension or TypeScript syntax Node has refused with this message. */
async function fileTypeHint(file: string, message: string): Promise<string> {
  const [, extension = '.ts'] = /^Unknown file extension "(.*?)"/.exec(message) ?? [];
  if (!/^\.([cm]?[jt]s|[jt]sx|json)$/i.test(extension))
    return 'Node can import only JavaScript and TypeScript, with an extension such as .mjs, .js or .ts.';
  const lowerCase = extension.toLowerCase();
  if (extension !== lowerCase)
    return `Node recognises only lowercase file extensions. Rename the file from ${extension} to ${lowerCase}.`;
  return tsxHint(file, 'Node cannot load this TypeScript file');
}

async function tsxHint(file: string, cause: string): Promise<string> {
  return `${cause}. ${(await metadataHint(file)) ?? 'tsx supports this. Install it: npm install --save-dev tsx'}`;
}

/** Returns the reason why a file could not be imported, and a hint on how to fix it. */
export async function explainImportError(file: string, error: unknown): Promise<Explained> {
  if (!existsSync(file)) return { reason: 'the file does not exist', hint: 'Check the path.' };
  const { code, name, message }: NodeJS.ErrnoException = error instanceof Error ? error : new Error(String(error));
  const [firstLine] = message.split('\n');
  const failed = { ...latestImport };
  const { whyNeedsTsx } = await import('./needs-tsx.js');
  const cause = isLoaderError(error) ? await whyNeedsTsx(file, error, failed) : null;
  if (cause !== null) return { reason: firstLine, hint: await tsxHint(file, cause) };
  const [, missing] = /^Cannot find (?:package|module) '((?:@[\w.-]+\/)?\w[^/']*)/.exec(message) ?? [];
  if (missing !== undefined) return { reason: firstLine, hint: `Install the package: npm install ${missing}` };
  if (code === 'ERR_UNKNOWN_FILE_EXTENSION' || code === 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX')
    return { reason: message, hint: await fileTypeHint(file, message) };
  // tsx reports syntax errors as TransformError.
  if (['SyntaxError', 'TransformError'].includes(name) && readFileSync(file).includes(0))
    return { reason: 'the file is saved as UTF-16, or is not text', hint: 'Save the file as UTF-8.' };
  const isSyntaxError = error instanceof SyntaxError && lineIn(file, error) === null;
  const line = isSyntaxError ? lineOfSyntaxError(file) : lineIn(file, error);
  const { text, place } = thrownOf(error);
  const isElsewhere = place !== null && !place.startsWith(`${basename(file)}:`);
  // For a syntax error in a CommonJS file, or a missing export, the first line of the stack names the place.
  const [, head] = error instanceof SyntaxError ? (/^.*\/([^/\n]+:\d+)\n/.exec(error.stack ?? '') ?? []) : [];
  const other = head !== undefined && !head.startsWith(basename(file)) ? head : isElsewhere ? place : null;
  const where = other ?? (line === null ? null : `line ${line}`);
  const reason = `${error instanceof ExitCall ? '' : `${name}: `}${text}${where === null ? '' : ` (${where})`}`;
  if (isSyntaxError || name === 'TransformError' || /MODULE|IMPORT|PACKAGE|REQUIRE/.test(String(code)))
    return { reason, hint: 'The file must be a JavaScript module that Node can import.' };
  const hint = hasLoader ? await metadataHint(file) : null;
  return { reason, hint: hint ?? thrownHint, hasThrown: hint === null };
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
