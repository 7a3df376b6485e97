/** The export `simulate()`, for the tests of a project that has a lock of its own. */
import { fileURLToPath } from 'node:url';
import { Child } from '../base/child-process.js';
import { fromErrorData } from '../contract/errors.js';
import { LockbenchError, type ErrorData, type Simulation } from '../contract/index.js';

export interface SimulateOptions {
  /** Environment variables that get the address of the server, such as `REDIS_URL`. Default: none */
  readonly env?: string | readonly string[];
  /** `redis`, `postgres`, `etcd` or `zookeeper`. Default: the one that the lock or the names in `env` suggest */
  readonly backend?: string;
  /** Path of a file with the SQL statements that create the tables of the lock. Default: none */
  readonly sql?: string;
  /** Set to play the stories with real processes, which takes up to a minute. Default: only for other servers than Redis */
  readonly realTime?: boolean;
  /** Redis client, for the locks that come with lockbench. */
  readonly client?: string;
  /** Number of Redis servers. Default: 1, or 5 for Redlock */
  readonly nodes?: number;
  /** `single`, `quorum` or `replicated`. Default: depends on the lock */
  readonly topology?: string;
  readonly replicas?: number;
  /** Names of faults that no lock on one server can survive, such as `clock-jump`. Default: none */
  readonly fault?: string | readonly string[];
  /** Exact number of stories. Default: each fault at each step, and a sample of pairs and random stories */
  readonly stories?: number;
  /** Number of stories with two faults. Default: 100 */
  readonly pairs?: number | 'all';
  /** Plays only this story: its `text`. A `number` plays the trouble with this number at every step. */
  readonly story?: string | number;
  /** Each seed has other pairs of faults and other random stories. Default: 0 */
  readonly seed?: number;
  /** Names of mistakes that do not count, such as `fails-open`. Default: none */
  readonly accept?: string | readonly string[];
  /** How long the file and its imports may take to load, in ms or as a text such as `5m`. Default: 2 minutes */
  readonly loadTimeout?: string | number;
}

export interface SimulatedLock extends Simulation {
  readonly isBroken: boolean;
  /** What happened, as text for the message of a test. */
  readonly message: string;
}

export interface SimulateRequest {
  readonly lock: string;
  readonly options: SimulateOptions;
}

export type SimulateAnswer =
  | { readonly kind: 'simulated'; readonly result: SimulatedLock }
  | { readonly kind: 'failed'; readonly error: ErrorData };

/**
 * Searches for the mistakes of a lock in virtual time. `lock` is the path or URL of a file, or the name
 * of a lock of lockbench. Everything runs in other processes, so the caller can use any clock. Rejects if an option is wrong, or if the search has no result.
 */
export async function simulateLock(lock: string | URL, options: SimulateOptions = {}): Promise<SimulatedLock> {
  const request = { lock: pathOf(lock), options: plainOptions(options) };
  let onAnswer: (answer: SimulateAnswer) => void = () => {};
  const main = new URL('./simulate-main.js', import.meta.url);
  const child = new Child<SimulateRequest, SimulateAnswer>(main, (answer) => onAnswer(answer), { env: process.env });
  try {
    const answer = await new Promise<SimulateAnswer>((resolve, reject) => {
      onAnswer = resolve;
      void child.ended.then((reason) => reject(new LockbenchError('WORKER_LOST', `the simulation failed: ${reason}`)));
      child.send(request);
    });
    if (answer.kind === 'failed') throw fromErrorData(answer.error);
    return answer.result;
  } finally {
    await child.kill();
  }
}

function pathOf(lock: unknown): string {
  // Test environments such as jsdom have their own class `URL`.
  if (String(lock).startsWith('file:')) return fileURLToPath(String(lock));
  if (typeof lock === 'string' && lock.trim() !== '') return lock;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    "simulate() needs the path or URL of the file that exports the lock, such as simulate('./our-lock.mjs')",
  );
}

/** Turns all values into texts, as on the command line. */
function plainOptions(options: unknown): SimulateOptions {
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      "the options of simulate() must be an object, such as { env: 'REDIS_URL' }",
    );
  const given = Object.entries(options).filter(([, value]) => value !== undefined && value !== null);
  return Object.fromEntries(
    given.map(([name, value]) => [name, Array.isArray(value) ? value.map(String) : String(value)]),
  );
}
