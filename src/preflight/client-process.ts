/** A client of a user's lock in a process of its own. */
import { Child } from '../base/child-process.js';
import { after, nowMs } from '../base/clock.js';
import { LockbenchError } from '../contract/index.js';
import { fromErrorData } from '../contract/errors.js';
import { printable } from '../base/terminal-text.js';
import { documentPath } from '../base/documents.js';
import type { ClientError, ClientSetup, FromClient, JobRequest, ToClient } from './protocol.js';

/** Time in ms for a call of the user's code to return. */
const callLimitMs = 10_000;

export type JobOptions = Partial<Omit<JobRequest, 'kind' | 'id' | 'key'>>;

/** A job that runs under the lock. All times are monotonic, in ms. Null if the event has not happened yet. */
export class Job {
  /** Start of the call that got the lock. */
  calledMs: number | null = null;
  enteredMs: number | null = null;
  leftMs: number | null = null;
  /** End of the call that got the lock and released it. */
  settledMs: number | null = null;
  fence: bigint | null = null;
  error: ClientError | null = null;
  readonly #waiting: { isOver(): boolean; resolve(): void }[] = [];

  constructor(
    readonly key: string,
    readonly end: () => void,
    readonly runTimers: (leastMs: number) => Promise<readonly number[]>,
  ) {}

  /** Resolves when the job has begun, or when the client has given up. Returns whether the job has begun. */
  async entered(limitMs = Infinity): Promise<boolean> {
    await this.#until(() => this.enteredMs !== null || this.settledMs !== null, limitMs);
    return this.enteredMs !== null;
  }

  async left(limitMs = Infinity): Promise<void> {
    await this.#until(() => this.leftMs !== null || (this.enteredMs === null && this.settledMs !== null), limitMs);
  }

  async settled(limitMs = Infinity): Promise<boolean> {
    await this.#until(() => this.settledMs !== null && (this.enteredMs === null || this.leftMs !== null), limitMs);
    return this.settledMs !== null;
  }

  receive(message: FromClient): void {
    if (message.kind === 'entered') {
      this.calledMs = message.calledMs;
      this.enteredMs = message.atMs;
      this.fence = message.fence === null ? null : BigInt(message.fence);
    }
    if (message.kind === 'left') this.leftMs = message.atMs;
    if (message.kind === 'settled') {
      this.settledMs = message.atMs;
      this.error = message.error;
    }
    this.wake();
  }

  wake(): void {
    for (const one of this.#waiting.filter(({ isOver }) => isOver())) one.resolve();
  }

  #until(isOver: () => boolean, limitMs: number): Promise<void> {
    if (isOver()) return Promise.resolve();
    return new Promise((resolve) => {
      const stop = limitMs === Infinity ? () => {} : after(limitMs, resolve);
      this.#waiting.push({
        isOver,
        resolve() {
          stop();
          resolve();
        },
      });
    });
  }
}

const announced = new Set<string>();

export class ClientProcess {
  readonly #child: Child<ToClient, FromClient>;
  readonly #jobs = new Map<number, Job>();
  readonly #answers = new Map<FromClient['kind'], (message: FromClient) => void>();
  #end: string | null = null;
  /** The error that has ended this client, because it has connected to a server that it may not use. */
  refusal: LockbenchError | null = null;

  /** `ttlMs`: the TTL of all locks for which a job names no other. */
  constructor(
    private readonly setup: ClientSetup,
    private readonly ttlMs: number,
  ) {
    this.#child = new Child<ToClient, FromClient>(
      new URL('./client-main.js', import.meta.url),
      (message) => this.#receive(message),
      { env: process.env, quiet: true },
    );
    void this.#child.ended.then((reason) => {
      this.#end = reason;
      const atMs = nowMs();
      for (const job of this.#jobs.values()) {
        if (job.enteredMs !== null && job.leftMs === null) job.receive({ kind: 'left', id: 0, atMs });
        if (job.settledMs === null) job.receive({ kind: 'settled', id: 0, atMs, error: { text: reason, line: null } });
      }
    });
  }

  /** Loads the user's file. Rejects if the file is unusable. */
  async open(): Promise<{ readonly hasJobs: boolean; readonly canExtend: boolean }> {
    const { strategy, file, urls, env } = this.setup;
    const answer = await this.#ask(
      { kind: 'open', strategy, file, urls, env },
      ['opened', 'unusable'],
      2 * callLimitMs,
    );
    if (answer.kind === 'opened') return answer;
    const { reason, line } = answer as Extract<FromClient, { kind: 'unusable' }>;
    throw new LockbenchError(
      'BAD_PLUGIN',
      `${file}${line === null ? '' : `:${line}`}: ${reason}`,
      `The file ${documentPath('own-lock.md')} describes what a lock file must export.`,
    );
  }

  startJob(key: string, options: JobOptions): Job {
    const id = this.#jobs.size + 1;
    const job = new Job(
      key,
      () => this.#child.send({ kind: 'end', id }),
      async (leastMs) => {
        const answer = await this.#ask({ kind: 'run-timers', id, leastMs }, ['ran-timers'], callLimitMs);
        return (answer as Extract<FromClient, { kind: 'ran-timers' }>).intervalsMs;
      },
    );
    this.#jobs.set(id, job);
    const defaults = { waitMs: 0, jobMs: 0, fails: false, extends: false };
    this.#child.send({ kind: 'job', id, key, ttlMs: this.ttlMs, ...defaults, ...options });
    return job;
  }

  async report(): Promise<Extract<FromClient, { kind: 'reported' }>> {
    const answer = await this.#ask({ kind: 'report' }, ['reported'], callLimitMs);
    return answer as Extract<FromClient, { kind: 'reported' }>;
  }

  kill(): Promise<void> {
    return this.#child.kill();
  }

  #receive(message: FromClient): void {
    if (message.kind === 'refused') {
      this.refusal ??= fromErrorData(message.error);
      return void this.kill();
    }
    if (message.kind === 'announced' && !announced.has(message.text)) {
      announced.add(message.text);
      process.stderr.write(`${printable(message.text)}\n`);
    }
    if ('id' in message && message.kind !== 'ran-timers') return this.#jobs.get(message.id)?.receive(message);
    this.#answers.get(message.kind)?.(message);
  }

  async #ask(request: ToClient, kinds: readonly FromClient['kind'][], limitMs: number): Promise<FromClient> {
    let stop = (): void => {};
    try {
      return await new Promise<FromClient>((resolve, reject) => {
        const fail = (reason: string): void =>
          reject(
            new LockbenchError('BAD_PLUGIN', `${this.setup.file}: ${reason}`, `See ${documentPath('own-lock.md')}.`),
          );
        for (const kind of kinds) this.#answers.set(kind, resolve);
        stop = after(limitMs, () => fail(`the file blocked its process for more than ${limitMs / 1000} s`));
        void this.#child.ended.then((reason) => fail(`the process of the lock ended: ${reason}`));
        if (this.#end === null) this.#child.send(request);
      });
    } finally {
      stop();
    }
  }
}
