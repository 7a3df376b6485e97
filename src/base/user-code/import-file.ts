/** Imports a user's JavaScript file. Also supports TypeScript if the user has installed tsx. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire, register } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { installedPackage } from '../packages.js';
import { tsconfigInRevision } from './revision-folder.js';
import { encodingOf } from '../small-file.js';
import { ExitCall } from './user-code.js';

export type UserModule = Readonly<Record<string, unknown>>;

/** Node.js error codes that suggest a TypeScript file, or an import of a TypeScript file as `./file.js`. */
const typeScriptErrors = ['ERR_UNKNOWN_FILE_EXTENSION', 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX', 'ERR_MODULE_NOT_FOUND'];

const { cache } = createRequire(import.meta.url);
/** The URL with which each file was last imported. Node.js caches a failed import, so the first URL may be unusable. */
const latestUrls = new Map<string, string>();
/**
 * Names of the packages that a user's file got from lockbench's installation, because the user's project lacks them.
 * The memory is shared, because the module hook that writes the names runs in another thread.
 */
const standIns = new SharedArrayBuffer(1024);
let copies = 0;
let isHookRegistered = false;
let hasTypeScript = false;

/**
 * Imports a file.
 * @param isNew If true, reloads the file and the user's modules that it imports. A Redis client that such a module
 *   creates at the top level then connects again.
 */
export async function importFile(file: string, isNew: boolean): Promise<UserModule> {
  registerHook();
  try {
    return (await import(urlOf(file, isNew))) as UserModule;
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (!typeScriptErrors.includes(code) || hasTypeScript || !(await registerTypeScript(file))) throw error;
    return (await import(urlOf(file, true))) as UserModule;
  }
}

function urlOf(file: string, isNew: boolean): string {
  const latest = latestUrls.get(file);
  if (latest !== undefined && !isNew) return latest;
  let { href } = pathToFileURL(file);
  if (latest !== undefined) {
    for (const path of Object.keys(cache)) if (!path.includes('/node_modules/')) delete cache[path];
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
  const hook = `let names;
  export const initialize = (data) => void (names = data);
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
  register(`data:text/javascript,${encodeURIComponent(hook)}`, { data: standIns });
}

/** Returns the packages that users' files got from lockbench's installation, such as "ioredis 6.2.0". */
export function standInPackages(): readonly string[] {
  const names = Buffer.from(standIns).toString().replaceAll('\0', '').split(' ');
  const packages = names.flatMap((name) => /^(?:@[^/]+\/)?[^/]+/.exec(name)?.[0] ?? []);
  return [...new Set(packages)].map((name) => `${name} ${installedPackage(name)?.version ?? ''}`.trim());
}

/** Loads tsx from the folder of the file or from the current folder. Returns false if it is not installed there. */
async function registerTypeScript(file: string): Promise<boolean> {
  for (const from of [file, join(process.cwd(), 'index.js')]) {
    let manifest: string;
    try {
      manifest = createRequire(from).resolve('tsx/package.json');
    } catch {
      continue;
    }
    hasTypeScript = true;
    // A file from a git revision needs that revision's tsconfig.json. Otherwise, `paths` would point to the work tree.
    const tsconfig = tsconfigInRevision(file);
    if (tsconfig !== null) process.env['TSX_TSCONFIG_PATH'] = tsconfig;
    // Registers both loaders of tsx: the ESM loader for `import`, and the CommonJS loader for `require`.
    for (const path of ['dist/esm/api/index.mjs', 'dist/cjs/api/index.mjs']) {
      const { register: start } = (await import(new URL(path, pathToFileURL(manifest)).href)) as {
        register(options?: { tsconfig: string }): unknown;
      };
      start(tsconfig === null ? undefined : { tsconfig });
    }
    return true;
  }
  return false;
}

export interface Explained {
  readonly reason: string;
  readonly hint: string;
}

/** Returns the reason why a file could not be imported, and a hint on how to fix it. */
export function explainImportError(file: string, error: unknown): Explained {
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
      hint: `Node ${process.version.slice(1)} cannot load this TypeScript file. Install tsx: npm install --save-dev tsx. Or compile the file to JavaScript.`,
    };
  // tsx reports syntax errors as TransformError.
  const encoding = ['SyntaxError', 'TransformError'].includes(name) ? encodingOf(readFileSync(file)) : 'utf-8';
  if (encoding !== 'utf-8')
    return { reason: `the file is saved as ${encoding.toUpperCase()}`, hint: 'Save the file as UTF-8.' };
  const isSyntaxError = error instanceof SyntaxError && lineIn(file, error) === null;
  const line = isSyntaxError ? lineOfSyntaxError(file) : lineIn(file, error);
  return {
    reason: `${error instanceof ExitCall ? '' : `${name}: `}${message}${line === null ? '' : ` (line ${line})`}`,
    hint: 'The file must be a JavaScript module that Node can import.',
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
