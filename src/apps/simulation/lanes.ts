/** Keeps track of what runs in each lane of a test case, and of the jobs that can start there. */
import type { CallPlan } from '../../contract/index.js';
import type { Owner } from './app/protocol.js';
import { Undecided, Untestable } from './gates/gate.js';
import type { Job } from './job-board.js';
import type { App, Held, Stage } from './stage.js';
import { letterOf } from './test-case.js';

export interface Actor extends CallPlan {
  readonly caller: number;
  readonly app: App;
  /** Runs only this unit. Default: the whole lane, which is the call and then its jobs */
  readonly unit?: 'call' | Job;
}

export interface Running extends Actor {
  /** Null until the call has started. */
  owner: Owner | null;
  /** The jobs that have started in its lane. */
  jobs: readonly Job[];
  steps: number;
  /** Number of its timers that have fired since it last did something new. */
  polls: number;
  /** True while neither the call nor a job of its lane is at work, or is still to be called. */
  isEnded: boolean;
  /** How often the call has got each reply since the last successful write, effect or wait. Detects busy loops. */
  readonly repeats: Map<string, number>;
}

const longestLimitMs = 3 * 86_400_000;

const ownersOf = ({ owner, jobs }: Running): readonly (Owner | null)[] => [owner, ...jobs.map((job) => job.owner)];

export class Lanes {
  readonly all: readonly Running[];

  constructor(
    private readonly stage: Stage,
    actors: readonly Actor[],
    private readonly arrivesMs: number,
  ) {
    this.all = actors.map((actor) => ({
      ...actor,
      owner: null,
      jobs: [],
      steps: 0,
      polls: 0,
      isEnded: typeof actor.unit === 'object',
      repeats: new Map(),
    }));
  }

  get open(): readonly Running[] {
    return this.all.filter(({ isEnded, app }) => !isEnded && !app.isFrozen);
  }

  heldOf(call: Running): Held | undefined {
    return this.stage.ready.find((held) => ownersOf(call).includes(held.owner));
  }

  laneOf(owner: Owner): Running | undefined {
    return this.all.find((call) => ownersOf(call).includes(owner));
  }

  runningJob({ jobs }: Running): Job | undefined {
    return jobs.find(({ owner }) => !this.stage.answers.has(owner!));
  }

  /** Returns whether the call of a lane is the next thing to start there. */
  isCallNext(call: Running): boolean {
    return call.owner === null && typeof call.unit !== 'object' && !this.runningJob(call) && !this.heldOf(call);
  }

  /** Returns the jobs that a lane may start, now or later. A job that its call waits for runs within that call. */
  #jobsOf(call: Running): readonly Job[] {
    const { jobs } = this.stage;
    const { unit, isEnded, name, caller, owner, app } = call;
    if (app.isFrozen || this.runningJob(call) !== undefined) return [];
    const mayBeAwaited = (job: Job): boolean => owner !== null && job.entry !== null && !jobs.independent.has(name);
    return jobs.pending.filter((job) =>
      typeof unit === 'object'
        ? job === unit
        : job.lane === caller && (isEnded || job.isEarly ? unit === undefined : mayBeAwaited(job)),
    );
  }

  /** Time moves on to a tick as soon as nothing is at work, so that the tick can meet the second call. */
  nextJob(call: Running): Job | undefined {
    const { jobs, testCaseMs } = this.stage;
    const hasRoom = ({ handler }: Job): boolean => {
      const facts = jobs.handlers[handler]!;
      return (
        facts.kind !== 'queue' ||
        this.all.filter((one) => one.app === call.app && this.runningJob(one)?.handler === handler).length <
          facts.concurrency
      );
    };
    const own = this.#jobsOf(call);
    return (
      own.find((job) => job.entry !== null && job.dueMs <= testCaseMs && hasRoom(job)) ??
      own.find(
        (job) => job.entry === null && (job.dueMs <= testCaseMs || this.open.every(({ owner }) => owner === null)),
      )
    );
  }

  /** The time in ms until a delayed job is due, or a late call arrives. */
  get nextStartMs(): number {
    const times = [this.arrivesMs, ...this.all.flatMap((call) => this.#jobsOf(call).map(({ dueMs }) => dueMs))];
    return Math.min(...times.map((ms) => ms - this.stage.testCaseMs).filter((ms) => ms > 0));
  }

  /** Adds the jobs that `mover` has just queued. */
  collectJobs(mover: Owner): void {
    const { jobs, answers, steps, testCaseMs } = this.stage;
    const [call, parent] = [this.laneOf(mover) ?? this.all[0]!, jobs.of(mover)?.unit];
    for (const one of this.all) {
      const job = one.jobs.at(-1);
      const value = job?.entry && answers.get(job.owner!)?.value;
      if (typeof value === 'string') throw new Untestable(value);
      if (job === undefined || value !== false) continue;
      // The time doubles, because the limit of a queue can be for a second or for a day.
      if (testCaseMs > longestLimitMs) throw new Undecided(`${jobs.handlers[job.handler]!.name} never gets its turn`);
      jobs.postpone(job, 2 * testCaseMs + 100);
      one.jobs = one.jobs.slice(0, -1);
    }
    if (!jobs.collect(parent ?? letterOf(call.caller), call.caller, testCaseMs)) return;
    const step = steps.at(-1);
    if (step?.access.reads.some((name) => jobs.isQueueKey(name))) step.hasQueued = true;
  }
}
