/**
 * Lists the packages that are loaded again with each copy of a user's file. Copies usually share their packages. But a
 * package with a global registry, such as prom-client, throws if a second copy registers the same name.
 */
import { packagesIn } from './user-code.js';

const names = new Set<string>();
/** Captures the name of the package to which a path or URL belongs. */
const packagePattern = /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/;

export function unsharedPackages(): readonly string[] {
  return [...names];
}

export function unshare(packages: readonly string[]): void {
  for (const name of packages) names.add(name);
}

/** Stops sharing the packages that have thrown an error. Returns false if none of them was shared. */
export function unshareThrowers(error: unknown): boolean {
  const before = names.size;
  if (error instanceof Error) unshare(packagesIn(error));
  return names.size > before;
}

/** Returns whether a path or URL belongs to a package that all copies share. */
export function isShared(path: string): boolean {
  if (names.size === 0) return path.includes('/node_modules/');
  const name = packagePattern.exec(path)?.[1];
  return name !== undefined && !names.has(name);
}
