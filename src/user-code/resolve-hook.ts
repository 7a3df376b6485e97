/**
 * The module resolution hook for users' files. It has four tasks:
 * - It notes whether any module is TypeScript.
 * - `import 'lockbench'` works in any folder.
 * - A package that the user's project lacks, such as ioredis, is taken from lockbench's installation.
 * - If a file is reloaded, the user's modules and the unshared packages that it imports are reloaded too.
 */
import type { ResolveFnOutput, ResolveHookContext } from 'node:module';
import { addHooks, runSteps, type Next, type ResolveHook, type Steps } from './module-hooks.js';

/** The hook can run in another thread. Each buffer has names with spaces between them. */
export interface ResolveState {
  /** The hook adds the packages that it has taken from lockbench's installation. */
  readonly standIns: SharedArrayBuffer;
  /** The hook sets this to 1 when it sees a TypeScript file. */
  readonly sawTypeScript: Int32Array;
  readonly unsharedNames: SharedArrayBuffer;
  readonly packagePattern: RegExp;
}

type NextResolve = Next<ResolveHookContext, ResolveFnOutput>;

const index = new URL('../index.js', import.meta.url).href;
let state: ResolveState;

export function initialize(given: ResolveState): void {
  state = given;
}

export function namesIn(buffer: SharedArrayBuffer): string[] {
  const [text = ''] = Buffer.from(buffer).toString().split('\0', 1);
  return text.split(' ').filter((name) => name !== '');
}

function isShared(url: string): boolean {
  const name = state.packagePattern.exec(url)?.[1];
  return name !== undefined && !namesIn(state.unsharedNames).includes(name);
}

/** Resolves a package from lockbench's installation. Throws `error` if it is not there either. */
function* findStandIn(
  name: string,
  context: ResolveHookContext,
  next: NextResolve,
  error: unknown,
): Steps<ResolveFnOutput> {
  const { parentURL } = context;
  try {
    const found = yield next(name, { ...context, parentURL: index });
    const known = namesIn(state.standIns);
    if (!known.includes(name)) Buffer.from(state.standIns).write([...known, name].join(' '));
    return found;
  } catch {
    throw error;
  } finally {
    // Node.js shares one context object between all hooks.
    context.parentURL = parentURL;
  }
}

function* find(name: string, context: ResolveHookContext, next: NextResolve): Steps<ResolveFnOutput> {
  if (name === 'lockbench') return { url: index, shortCircuit: true };
  let found: ResolveFnOutput;
  try {
    found = yield next(name, context);
  } catch (error) {
    const isPackage = /^(@|\w)[^:]*$/.test(name);
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND' || !isPackage) throw error;
    found = yield* findStandIn(name, context, next, error);
  }
  if (/^file:[^?]*\.[cm]?ts(\?|$)/.test(found.url)) state.sawTypeScript[0] = 1;
  const [copy] = /\?copy=\d+$/.exec(context.parentURL ?? '') ?? [];
  const isOwn = /^file:[^?]*$/.test(found.url) && !isShared(found.url);
  return copy !== undefined && isOwn ? { ...found, url: found.url + copy } : found;
}

export const resolve: ResolveHook = (name, context, next) => runSteps(find(name, context, next));

export function addResolveHook(given: ResolveState): void {
  addHooks(import.meta.url, { initialize, resolve }, given);
}
