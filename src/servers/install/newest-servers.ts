/**
 * Finds the newest server versions, which `lockbench doctor --install` unpacks into the cache folder. lockbench uses
 * such a server only if the user sets an environment variable to its path.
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
  /** Environment variable that the user sets to select this server. Example: "BENCH_ETCD" */
  readonly variable: string;
  /** Path of the program or of its folder. The user selects the server by setting `variable` to this path. */
  readonly path: string;
}

export function newestFolder(name: string): string {
  return join(cacheFolder('newest'), name);
}

/** Returns the details of a downloaded server, or null if there is none. `name` is its cache folder, such as "etcd". */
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
