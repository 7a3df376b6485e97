import { firstGuess } from './facts.js';
import type { Call, FailedCall, TestCaseHistory, Impairment, Job, LockProfile, Request } from './history.js';
import { KeyRecorder } from './recorder.js';

type Client = 'A' | 'B' | 'C';
const processOf = (client: Client): number => ' ABC'.indexOf(client);
/** The source line of each command. */
const lines: Readonly<Record<string, number>> = { SET: 3, PEXPIRE: 5, DEL: 7 };

/** Returns the field of a job whose `extend` has returned false, or whose other call has thrown. */
export function failed(
  operation: FailedCall['operation'],
  calledMs: number,
  atMs = calledMs + 2,
): { failure: FailedCall } {
  const error = operation === 'extend' ? null : { text: 'Error: not held.', place: { file: 'lock.mjs', line: 9 } };
  return { failure: { operation, calledMs, atMs, result: error === null ? 'false' : null, error } };
}

/** Builds a history on one server, with a TTL of 1,000 ms. Each client has its own process. Give events in their order. */
export class Written {
  readonly history: TestCaseHistory;
  readonly #keys: KeyRecorder;

  constructor(facts: Partial<LockProfile> = {}, endMs = 5000) {
    const shape = firstGuess({ servers: 1, mayBeDown: 0, canExtend: false, runsJobs: true });
    this.history = {
      facts: { ...shape, keys: ['the-lock'], showsLease: true, ...facts },
      ttlMs: 1000,
      isVirtual: true,
      startMs: 0,
      endMs,
      isCutShort: false,
      starts: new Map([1, 2, 3].map((process) => [process, 0])),
      calls: [],
      jobs: [],
      requests: [],
      observed: [],
      keys: [],
      writes: [],
      seenTakenMs: [],
      impairments: [],
      deaths: [],
      waiters: [],
      steps: [],
      agings: [],
      leftKeys: [],
      faults: [],
    };
    this.#keys = new KeyRecorder(this.history);
  }

  #call(client: Client, calledMs: number, returnedMs: number, hasJob: boolean): Call {
    const call = {
      client,
      process: processOf(client),
      lock: 0,
      isLast: false,
      calledMs,
      returnedMs,
      hasJob,
      error: null,
    };
    this.history.calls.push(call);
    return call;
  }

  /** @param key The value and the expiry of the key afterwards. Null deletes it. Default: no change */
  sends(client: Client, atMs: number, command: string, answer: string, key?: readonly [string, number] | null): this {
    const words = command.split(' ');
    const request: Request = {
      atMs,
      executedMs: atMs,
      process: processOf(client),
      server: 0,
      commands: [words],
      signature: words[0]!,
      sender: { client, place: { file: 'lock.mjs', line: lines[words[0]!] ?? 1 } },
      fate: null,
      answers: [`${answer}\r\n`],
    };
    this.history.requests.push(request);
    if (key !== undefined) this.#keys.saw(atMs, 0, 0, key?.[0] ?? null, key?.[1] ?? atMs, request);
    return this;
  }

  takes(client: Client, atMs: number, forMs = 1000): this {
    return this.sends(client, atMs, `SET the-lock token-${client}`, '+OK', [`token-${client}`, atMs + forMs]);
  }

  works(client: Client, enteredMs: number, leftMs: number, more: Partial<Job & Call> = {}): this {
    const call = this.#call(client, more.calledMs ?? enteredMs - 2, more.returnedMs ?? leftMs + 2, true);
    const usual = {
      hasFailed: false,
      isAborted: false,
      fence: null,
      doubtful: null,
      reportedMs: Infinity,
      extensions: [],
      failure: null,
    };
    this.history.jobs.push({ ...usual, ...more, call, enteredMs, leftMs });
    return this;
  }

  /** Takes the lock, and works from 1 ms later. */
  holds(client: Client, atMs: number, leftMs: number, more: Partial<Job & Call> = {}): this {
    return this.takes(client, atMs).works(client, atMs + 1, leftMs, more);
  }

  deletes(client: Client, atMs: number): this {
    return this.sends(client, atMs, 'DEL the-lock', ':1', null);
  }

  extends(client: Client, atMs: number, owner = client, forMs = 1000): this {
    return this.sends(client, atMs, 'PEXPIRE the-lock', ':1', [`token-${owner}`, atMs + forMs]);
  }

  /** Asks in vain from `sinceMs` until the end. */
  waits(client: Client, sinceMs: number): this {
    this.history.waiters.push({ call: this.#call(client, sinceMs, Infinity, false), sinceMs });
    return this.polls(client, sinceMs);
  }

  polls(client: Client, fromMs: number): this {
    for (let atMs = fromMs; atMs < this.history.endMs; atMs += 5000) this.sends(client, atMs, 'EVAL the-lock', ':0');
    return this;
  }

  impaired(client: Client, kind: Impairment['kind'], fromMs: number, untilMs: number): this {
    this.history.impairments.push({ process: processOf(client), kind, fromMs, untilMs });
    return this;
  }

  each(times: readonly number[], add: (written: this, atMs: number) => unknown): this {
    for (const atMs of times) add(this, atMs);
    return this;
  }
}
