/**
 * Tests are skipped if their backend, such as etcd, is not installed. To make them fail instead, name the backends in
 * an environment variable: LOCKBENCH_REQUIRE_ENGINES=etcd,postgres
 */
import type { BackendName as Backend } from '../../contract/index.js';
import { backendNames } from '../registry.js';

const backends = backendNames.filter((name) => name !== 'redis');

const variable = 'LOCKBENCH_REQUIRE_ENGINES';

/**
 * Returns the backends in a list such as "etcd,postgres". Throws if a name is unknown, because the tests of a
 * misspelled backend would be skipped silently.
 */
function required(text: string): readonly Backend[] {
  const names = text.split(',').flatMap((name) => name.trim() || []);
  const known = backends.filter((name) => names.includes(name));
  const unknown = names.filter((name) => !backends.some((one) => one === name));
  if (unknown.length > 0) throw new Error(`${variable} names ${unknown.join(', ')}, not only ${backends.join(', ')}`);
  return known;
}

export interface Runs {
  readonly runs: boolean;
  readonly skipped: string;
}

/**
 * Returns whether to run the tests of a backend.
 * @param reason Why the backend is unavailable. Null if the backend is available.
 */
export function runsOn(backend: Backend, reason: string | null, text = process.env[variable] ?? ''): Runs {
  const runs = required(text).includes(backend) || reason === null;
  return { runs, skipped: runs ? '' : ` (skipped: ${reason})` };
}
