import { join } from 'node:path';
import {
  findPythonPackage,
  missingPythonPackage,
  pythonCacheName,
  type PythonPackage,
} from '../../base/python-packages.js';
import { copyFolderTree, fetchPackages } from './apt-packages.js';

/** Debian packages that contain the Python locks `redis-py` and `kazoo`. */
export const pythonPackages = ['python3-redis', 'python3-kazoo'] as const;

/** Matches the paths of Python packages to skip. They are optional dependencies of redis-py and kazoo. */
const useless = /^\/(?!(redis|kazoo|packaging|pure_?sasl|six|async_timeout)\b)/;

/** Returns the packages in `pythonPackages`, or null if one of them is not installed. */
export function findPythonPackages(): readonly PythonPackage[] | null {
  const found = pythonPackages.flatMap((name) => findPythonPackage(name) ?? []);
  return found.length === pythonPackages.length ? found : null;
}

export async function unpackPythonPackages(): Promise<{ readonly path: string }> {
  const path = await fetchPackages({
    cacheName: pythonCacheName,
    packages: pythonPackages,
    libraries: ['python3-packaging', 'python3-pure-sasl', 'python3-six'],
    keep: (root, ready) => copyFolderTree(join(root, 'usr/lib/python3/dist-packages'), ready, useless),
    none: (details) => missingPythonPackage(pythonPackages[0], details),
  });
  return { path };
}
