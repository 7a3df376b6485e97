/** Implements the exported function `simulate()`, with which users check their lock from their own test suite. */
import { fileURLToPath } from 'node:url';
import { Child } from '../user-code/child-process.js';
import { finishBackups, startBackups } from '../user-code/backups/backup-run.js';
import { fromErrorData } from '../contract/errors.js';
import { LockbenchError, type ErrorData, type Simulation } from '../contract/index.js';
import { forgetBlocked } from '../user-code/warnings.js';

export interface SimulateOptions {
  /**
   * Names of the environment variables from which the lock reads the server address, such as `REDIS_URL`.
   * An entry such as `RETRY_MS=20` sets one variable for the lock. Default: none
   */
  readonly env?: string | readonly string[];
  /** Server type: `redis`, `postgres`, `etcd` or `zookeeper`. Default: detected from the lock or the names in `env` */
  readonly backend?: string;
  /** Path of a file with the SQL statements that create the tables of the lock. Default: none */
  readonly sql?: string;
  /** A file with environment variables for your code, such as `.env`. Default: none */
  readonly dotenv?: string;
  /**
   * If true, tests the lock with real processes and the wall clock instead of a simulated clock. Takes up to a minute.
   * Custom locks for servers other than Redis always use this mode. Default: false
   */
  readonly realTime?: boolean;
  /** Name of the Redis client to use. Applies only to the locks that come with lockbench. */
  readonly client?: string;
  /** Number of Redis servers. Default: 1, or 5 for Redlock */
  readonly nodes?: number;
  /** Arrangement of the servers: `single`, `quorum` or `replicated`. Default: depends on the lock */
  readonly topology?: string;
  readonly replicas?: number;
  /** Names of the faults to inject, such as `clock-jump`. Default: the faults that every lock should survive */
  readonly fault?: string | readonly string[];
  /**
   * Exact number of test cases to run. By default, lockbench injects every fault at every possible moment. It then
   * adds some test cases with two faults and some random test cases.
   */
  readonly stories?: number;
  /** Number of test cases that inject two faults. Default: 100 */
  readonly pairs?: number | 'all';
  /**
   * Replays test cases from an earlier result:
   * - `TestCaseTrace.text` replays one test case.
   * - `TestCaseTrace.number` replays all test cases of one failure category.
   */
  readonly story?: string | number;
  /** Random seed that selects the fault pairs and the random test cases. Default: 0 */
  readonly seed?: number;
  /** Names of known problems that should not fail the test, such as `fails-open`. Default: none */
  readonly accept?: string | readonly string[];
  /** Timeout for loading the lock's file and its imports, in ms or as a string such as `5m`. Default: 2 minutes */
  readonly loadTimeout?: string | number;
  /** If true, the lock may connect to servers that lockbench did not provide, and puts load on them. Default: false */
  readonly allowOtherServers?: boolean;
  /** If true, your code may start programs while it loads, which lockbench cannot guard. Default: false */
  readonly allowPrograms?: boolean;
}

export interface SimulatedLock extends Simulation {
  readonly isBroken: boolean;
  /** A readable report of the result. Use it as the failure message of your test. */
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
 * Searches for bugs in a lock by injecting faults. The test runs in child processes, so the caller may use fake timers.
 * Rejects if an option is invalid, or if the test is inconclusive.
 * @param lock Path or URL of the file that exports the lock, or the name of a lock that comes with lockbench.
 */
export function simulateLock(lock: string | URL, options?: SimulateOptions): Promise<SimulatedLock> {
  return simulateWith(process.env, lock, options);
}

/** Like `simulateLock`, but the child processes get the given environment. */
export async function simulateWith(
  env: NodeJS.ProcessEnv,
  lock: string | URL,
  options: SimulateOptions = {},
): Promise<SimulatedLock> {
  const request = { lock: pathOf(lock), options: plainOptions(options) };
  const { promise, resolve, reject } = Promise.withResolvers<SimulateAnswer>();
  const main = new URL('./simulate-main.js', import.meta.url);
  const backups = startBackups();
  const child = new Child<SimulateRequest, SimulateAnswer>(main, resolve, { env, backups });
  try {
    void child.ended.then((reason) => reject(new LockbenchError('WORKER_LOST', `the simulation failed: ${reason}`)));
    child.send(request);
    const answer = await promise;
    if (answer.kind === 'failed') throw fromErrorData(answer.error);
    return answer.result;
  } finally {
    await child.kill();
    finishBackups(backups);
    forgetBlocked();
  }
}

function pathOf(lock: unknown): string {
  // Avoids `instanceof URL`, because test environments such as jsdom have their own `URL` class.
  if (String(lock).startsWith('file:')) return fileURLToPath(String(lock));
  if (typeof lock === 'string' && lock.trim() !== '') return lock;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    "simulate() needs the path or URL of the file that exports the lock, such as simulate('./our-lock.mjs')",
  );
}

/** Converts all option values to strings, as they would arrive from the command line. */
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
