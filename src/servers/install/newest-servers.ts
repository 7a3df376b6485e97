/**
 * The newest servers, which `bench doctor --install` unpacks into lockbench's cache folder. lockbench uses them only if
 * the user sets an environment variable to their path.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../../base/cache-folder.js';
import { manifestName } from '../program-binary.js';

export interface NewestServer {
  readonly name: string;
  readonly version: string;
  /** Version of the Debian package. Example: "5:8.6.3-1" */
  readonly packageVersion: string;
  /** Environment variable that chooses this server. */
  readonly variable: string;
  /** Value for `variable`: the path of the program, or of its folder. */
  readonly path: string;
}

export function newestFolder(name: string): string {
  return join(cacheFolder('newest'), name);
}

/** Returns the unpacked server in this folder, or null if there is none. */
export function readNewestServer(name: string): NewestServer | null {
  const folder = newestFolder(name);
  try {
    const server = JSON.parse(readFileSync(join(folder, manifestName), 'utf8')) as NewestServer;
    return { ...server, path: join(folder, server.path) };
  } catch {
    return null;
  }
}

export function findNewestServers(): readonly NewestServer[] {
  try {
    return readdirSync(cacheFolder('newest')).flatMap((name) => readNewestServer(name) ?? []);
  } catch {
    return [];
  }
}
