/** The export `simulate()`, for the tests of a project that has a lock of its own. */
import { fileURLToPath } from 'node:url';
import { Child } from '../base/child-process.js';
import { fromErrorData } from '../contract/errors.js';
import { LockbenchError, type ErrorData, type Simulation } from '../contract/index.js';

export interface SimulateOptions {
  /** Environment variables that get the address of the server, such as `REDIS_URL`. Default: none */
  readonly env?: string | readonly string[];
  /** Redis client, for the locks that come with lockbench. */
  readonly client?: string;
  /** Number of Redis servers. Default: 1, or 5 for Redlock */
  readonly nodes?: number;
  /** `single`, `quorum` or `replicated`. Default: depends on the lock */
  readonly topology?: string;
  readonly replicas?: number;
  /** Names of faults that no lock on one server can survive, such as `clock-jump`. Default: none */
  readonly fault?: string | readonly string[];
  /** How many stories are played if the lock does not break. Default: 330 */
  readonly stories?: number;
  /** Plays only the story with this number. */
  readonly story?: number;
  /** Each seed has stories of its own. Default: 0 */
  readonly seed?: number;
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
 * Plays short stories with a lock in virtual time, until the lock breaks. `lock` is the path or URL of a file, or the name
 * of a lock of lockbench. Everything runs in other processes, so the caller can use any clock. Rejects if an option is wrong.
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
