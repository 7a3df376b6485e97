/**
 * The jobs of one test case. Each call has a lane: the call, then the jobs that it has queued, and then the tick of the
 * test case. Calls and jobs are units, named like `A`, `A.1` (the first job of A), `A.1.1` and `A.tick`.
 */
import type { HandlerFacts, Owner } from './app/protocol.js';
import type { RedisSnapshot } from './gates/redis-snapshot.js';
import { letterOf, type AppTestCase } from './test-case.js';

export interface Job {
  readonly unit: string;
  /** The index of its handler. */
  readonly handler: number;
  /** Its place in the queue of BullMQ. Null for a tick. */
  readonly entry: { readonly database: string; readonly prefix: string; readonly id: string } | null;
  lane: number;
  /** The time of the test case at which it can start. */
  dueMs: number;
  /** Null until it has started. */
  owner: Owner | null;
  isInCall?: boolean;
  /** True for a tick that runs before the call of its lane. */
  readonly isEarly?: true;
}

/** Limits the jobs that follow from one call, because a job can queue itself again. */
const mostJobs = 8;

export class JobBoard {
  handlers: readonly HandlerFacts[] = [];
  /** The time at which each test case with a tick of a cron job starts, in ms since 1970. */
  epochMs = 0;
  all: Job[] = [];
  /** The calls that end without their jobs. The jobs of other calls start as soon as the call waits. */
  readonly independent = new Set<string>();
  /** The queued jobs that no test case has run, in words. */
  readonly leftOut = new Set<string>();
  /** The handlers that were kept from a file or a program, with the reason. Their jobs run only for calls in `awaiting`. */
  readonly stopped = new Map<number, string>();
  /** The calls that have ended after a stopped job. */
  readonly endedAfterStop = new Set<string>();
  /** Those of them that do not end without their jobs. */
  readonly awaiting = new Set<string>();
  /** The handlers for which a call or a job has stored a job. */
  readonly fed = new Set<number>();
  /** The handlers whose jobs have run to their end, with their error. Null once a job has succeeded. */
  readonly ended = new Map<number, string | null>();
  /** The reason why the jobs of a loaded worker cannot be run. */
  whyUnfit: string | null = null;
  #calls: AppTestCase['calls'] = [];
  #waiting = new Set<string>();
  #isCrossed = false;

  constructor(private readonly snapshot: () => RedisSnapshot | undefined) {}

  get pending(): readonly Job[] {
    return this.all.filter(({ owner }) => owner === null);
  }

  isQueueKey(name: string): boolean {
    return this.handlers.some((one) => one.kind === 'queue' && name.startsWith(one.prefix));
  }

  of(owner: Owner): Job | undefined {
    return this.all.find((job) => job.owner === owner);
  }

  /** Returns the time in ms from the start of a test case to the tick of a handler. */
  dueMsOf(tick: number): number {
    const facts = this.handlers[tick]!;
    return facts.kind === 'cron' ? facts.atMs - this.epochMs : facts.kind === 'timer' ? facts.everyMs : 0;
  }

  /** Returns a text that is the same for jobs that do the same work. */
  contentOf({ unit, entry }: Job): string {
    if (entry === null) return unit;
    const fields = ['HMGET', entry.prefix + entry.id, 'name', 'data', 'delay', 'atm'];
    // A child of a flow belongs to its parent.
    const [values, hasParent] = this.snapshot()!.send(entry.database, [fields, ['HEXISTS', fields[1]!, 'parentKey']]);
    return JSON.stringify([entry.prefix, values, hasParent === 1 && unit.replace(/\.\d+$/, '')]);
  }

  begin({ calls, tick, early }: AppTestCase, isCrossed: boolean): void {
    this.#calls = calls;
    [this.all, this.#isCrossed, this.#waiting] = [[], isCrossed, new Set()];
    for (const { entry } of this.#newEntries())
      this.leftOut.add(`the jobs that are in ${entry!.prefix}* from the start`);
    if (tick === undefined) return;
    const dueMs = early === undefined ? this.dueMsOf(tick) : 0;
    this.all = (early === undefined ? [0, 1] : [early]).map((lane) => ({
      ...(early !== undefined && { isEarly: true as const }),
      unit: `${letterOf(lane)}.tick`,
      handler: tick,
      entry: null,
      lane,
      dueMs,
      owner: null,
    }));
  }

  /** Returns the entries of the queues that were not there at the last look. `dueMs` is their delay. */
  #newEntries(): readonly Pick<Job, 'handler' | 'entry' | 'dueMs'>[] {
    const [snapshot, before] = [this.snapshot(), this.#waiting];
    this.#waiting = new Set();
    return this.handlers.flatMap((facts, handler) =>
      [...(snapshot?.databases ?? [])].flatMap((database) => {
        if (facts.kind !== 'queue') return [];
        const prefix = Buffer.from(facts.prefix).toString('latin1');
        const lists = [
          ['LRANGE', 'wait'],
          ['ZRANGE', 'prioritized'],
          ['ZRANGE', 'delayed'],
        ].map(([verb, key]) => [verb!, prefix + key!, '0', '-1']);
        const [waiting, prioritized, delayed] = snapshot!.send(database, lists) as [string[], string[], string[]];
        return [...waiting.reverse(), ...prioritized, ...delayed].flatMap((id) => {
          const entry = { database, prefix, id };
          const isKnown = [before, this.#waiting].some((all) => all.has(JSON.stringify(entry)));
          this.#waiting.add(JSON.stringify(entry));
          // Before version 5, BullMQ keeps markers in the list.
          if (isKnown || id.startsWith('0:')) return [];
          return {
            handler,
            entry,
            dueMs: delayed.includes(id) ? Number(snapshot!.send(database, [['HGET', prefix + id, 'delay']])[0]) : 0,
          };
        });
      }),
    );
  }

  /** Adds the jobs that a unit has just queued, and drops those that it has removed. Returns true if there are new ones. */
  collect(parent: string, lane: number, testCaseMs: number): boolean {
    const entries = this.#newEntries();
    this.all = this.all.filter(
      ({ owner, entry }) => owner !== null || entry === null || this.#waiting.has(JSON.stringify(entry)),
    );
    for (const one of entries) {
      if (this.stopped.has(one.handler) && !this.awaiting.has(this.#calls[lane]?.name ?? '')) continue;
      const countUnder = (unit: string): number =>
        this.all.filter((job) => job.entry !== null && job.unit.startsWith(`${unit}.`)).length;
      const number = countUnder(parent) + 1;
      if (countUnder(parent.split('.')[0]!) >= mostJobs) this.leftOut.add(`more than ${mostJobs} jobs of one call`);
      else
        this.all.push({
          ...one,
          unit: `${parent}.${number}`,
          lane: this.#isCrossed && parent === 'A' ? number % 2 : lane,
          dueMs: testCaseMs + one.dueMs,
          owner: null,
        });
    }
    return entries.length > 0;
  }

  /** Moves a job to the head of its queue. If it is in the queue again afterwards, as for a retry, it counts as a new job. */
  prepare({ entry }: Job): void {
    if (entry === null) return;
    const { database, prefix, id } = entry;
    this.#waiting.delete(JSON.stringify(entry));
    this.snapshot()!.send(database, [
      ['LREM', `${prefix}wait`, '0', id],
      ['ZREM', `${prefix}prioritized`, id],
      ['ZREM', `${prefix}delayed`, id],
      ['RPUSH', `${prefix}wait`, id],
    ]);
  }

  /** Takes back a job that its queue has not handed out, as under a rate limit. */
  postpone(job: Job, dueMs: number): void {
    [job.owner, job.dueMs] = [null, dueMs];
    this.#waiting.add(JSON.stringify(job.entry));
  }
}
