/**
 * The module resolution hook for the `import` statements of users' files. It has four tasks:
 * - It notes whether any module is TypeScript.
 * - `import 'lockbench'` works in any folder.
 * - A package that the user's project lacks, such as ioredis, is taken from lockbench's installation.
 * - If a file is reloaded, the user's modules and the unshared packages that it imports are reloaded too.
 */
import type { ResolveFnOutput, ResolveHookSync } from 'node:module';
import { isShared } from './unshared-packages.js';

const index = new URL('../index.js', import.meta.url).href;

/** What the hook has seen so far. `standIns` has the imports that it has taken from lockbench's installation. */
export const resolved = { hasTypeScript: false, standIns: new Set<string>() };
/** Node.js reads each module right after resolving it, so a syntax error is in `url`. That is empty if nothing was found. */
export const latestImport = { name: '', parentUrl: '', url: '' };

/** Resolves a package from lockbench's installation. Null if it is not there either. */
function findStandIn(...[name, context, next]: Parameters<ResolveHookSync>): ResolveFnOutput | null {
  const { parentURL } = context;
  try {
    const found = next(name, { ...context, parentURL: index });
    resolved.standIns.add(name);
    return found;
  } catch {
    return null;
  } finally {
    // Node.js shares one context object between all hooks.
    context.parentURL = parentURL;
  }
}

const find: ResolveHookSync = (name, context, next) => {
  try {
    return next(name, context);
  } catch (error) {
    const isMissingPackage = /^(@|\w)[^:]*$/.test(name) && Object(error).code === 'ERR_MODULE_NOT_FOUND';
    const standIn = isMissingPackage ? findStandIn(name, context, next) : null;
    if (standIn === null) throw error;
    return standIn;
  }
};

export const resolve: ResolveHookSync = (name, context, next) => {
  if (name === 'lockbench') return { url: index, shortCircuit: true };
  Object.assign(latestImport, { name, parentUrl: context.parentURL ?? '', url: '' });
  if (!context.conditions.includes('import')) return next(name, context);
  const found = find(name, context, next);
  latestImport.url = found.url;
  resolved.hasTypeScript ||= /^file:[^?]*\.[cm]?ts(\?|$)/.test(found.url);
  const [copy] = /\?copy=\d+$/.exec(context.parentURL ?? '') ?? [];
  const isOwn = /^file:[^?]*$/.test(found.url) && !isShared(found.url);
  return copy !== undefined && isOwn ? { ...found, url: found.url + copy } : found;
};
