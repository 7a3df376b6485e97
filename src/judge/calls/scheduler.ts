/**
 * Runs calls concurrently, one step (a request or an effect) at a time. A call continues until it ends, until it has to
 * wait, or until the story switches to the other call. Virtual time advances only if no call can continue.
 */
import { delay } from '../../base/clock.js';
import type { CallPlan } from '../../contract/index.js';
import type { Owner } from './app/protocol.js';
import { Undecided } from './gates/gate.js';
import type { Job } from './job-board.js';
import { leasesOf } from './leases.js';
import type { Fork, Lease, Run, Standstill } from './record.js';
import type { App, Held, Stage } from './stage.js';
import { isCrowd, letterOf, type CallStory } from './story.js';

export interface Actor extends CallPlan {
  readonly caller: number;
  readonly app: App;
  /** Runs only this unit. Default: the whole lane, which is the call and then its jobs */
  readonly unit?: 'call' | Job;
}

interface Running extends Actor {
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

/**
 * Longest virtual time in ms for which one call may stay suspended while the other call waits for its timers.
 * `#canSleep` also makes sure that no lease expires in this time.
 */
const mostHeldMs = 500;
/** A call that gets the same reply this many times, without sleeping in between, is in a busy loop. */
const spinLimit = 5;
/** If no call ends for this virtual time in ms, the wait is recorded as a standstill. */
const standstillMs = 1000;
const hangMs = 300_000;
/** After the calls have ended, their timers still fire for this time in ms, to finish work that was not awaited. */
const afterMs = 1000;
/** Background timers fire only if no timer of a call is due within this time in ms, or after a wait of `longWaitMs`. */
const nearMs = 2500;
const longWaitMs = 30_000;
/** A call that has woken up this often, without doing anything new, is polling. */
const leastPolls = 10;
const mostSteps = 20_000;
/** Real time in ms to wait before skipping to a distant timer, in case the app does work that lockbench cannot see. */
const patienceMs = 15;

const ownersOf = ({ owner, jobs }: Running): readonly (Owner | null)[] => [owner, ...jobs.map((job) => job.owner)];

export class Scheduler {
  readonly expired: Lease[] = [];
  readonly forks: Fork[] = [];
  readonly switchedAt: number[] = [];
  readonly standstills: Standstill[] = [];
  fault: Run['fault'] = null;
  retriedAt: number | null = null;
  readonly #calls: readonly Running[];
  #last: Running;
  /** The call that was waiting for a timer when the story switched to it. It keeps its turn during further sleeps. */
  #sleeper: Running | null = null;
  /** The call or job that has moved last. */
  #mover: Owner = -1;
  #heldMs = 0;
  /** True if the fault has killed the process of the first call. */
  #isDead = false;
  /** The current wait for a call to end. It starts again each time that a call ends. */
  #wait: {
    fromMs: number;
    at: number;
    state: Pick<Standstill, 'at' | 'waits' | 'pool'> | null;
    expired: string | null;
  };

  /** @param slowMs Virtual time that each step takes. */
  constructor(
    private readonly stage: Stage,
    actors: readonly Actor[],
    private readonly given: unknown,
    private readonly story: Pick<CallStory, 'switches' | 'fault' | 'isTogether' | 'hasRetry' | 'arrivesMs'> & {
      readonly findsLeases?: boolean;
    },
    private readonly slowMs = 0,
  ) {
    this.#calls = actors.map((actor) => ({
      ...actor,
      owner: null,
      jobs: [],
      steps: 0,
      polls: 0,
      isEnded: typeof actor.unit === 'object',
      repeats: new Map(),
    }));
    this.#last = this.#calls[0]!;
    this.#wait = { fromMs: stage.storyMs, at: stage.steps.length, state: null, expired: null };
  }

  get owners(): readonly (Owner | null)[] {
    return this.#calls.map(({ owner }) => owner);
  }

  get #open(): readonly Running[] {
    return this.#calls.filter(({ isEnded, app }) => !isEnded && !app.isFrozen);
  }

  /** Returns the name of a call that never ends. Null if all have ended. */
  async run(): Promise<string | null> {
    const { stage } = this;
    const isMany = isCrowd({ calls: this.#calls }) || this.story.isTogether === true;
    if (isMany) for (const call of this.#calls) await this.#move(call);
    for (let lingerMs = afterMs; ;) {
      if (stage.steps.length > mostSteps) throw new Undecided(`the calls send more than ${mostSteps} requests`);
      this.#collectJobs();
      this.#noteEnds();
      this.#retry();
      if (await this.#injectFault()) continue;
      const next = isMany ? this.#oldest() : this.#choose();
      if (next !== null) await this.#move(next);
      else if (this.#resume()) await stage.flow();
      else if (this.#open.length === 0 && this.#nextStartMs < Infinity) stage.skip(this.#nextStartMs);
      else if (this.#open.length > 0) {
        if (await this.#passTime()) continue;
        this.#endWait(null);
        const job = this.#runningJob(this.#open[0]!);
        return job === undefined ? this.#open[0]!.name : stage.jobs.handlers[job.handler]!.name;
      } else {
        await stage.rest();
        if (this.#calls.some((call) => this.#heldOf(call) !== undefined)) continue;
        const timer = stage.nextTimer((owner) => this.#laneOf(owner) !== undefined);
        // Each timer uses up at least 50 ms of `lingerMs`, because an interval timer never stops by itself.
        if (timer === null || (lingerMs -= Math.max(50, timer.inMs)) <= 0) return null;
        await this.#fire(timer);
      }
    }
  }

  #heldOf(call: Running): Held | undefined {
    return this.stage.ready.find((held) => ownersOf(call).includes(held.owner));
  }

  #laneOf(owner: Owner): Running | undefined {
    return this.#calls.find((call) => ownersOf(call).includes(owner));
  }

  #fire(timer: Parameters<Stage['fire']>[0]): Promise<void> {
    const call = this.#laneOf(timer.owner);
    if (call !== undefined) [this.#mover, call.polls] = [timer.owner, call.polls + 1];
    return this.stage.fire(timer);
  }

  #runningJob({ jobs }: Running): Job | undefined {
    return jobs.find(({ owner }) => !this.stage.answers.has(owner!));
  }

  /** Returns the jobs that a lane may start, now or later. A job that its call waits for runs within that call. */
  #jobsOf(call: Running): readonly Job[] {
    const { jobs } = this.stage;
    const { unit, isEnded, name, caller, owner, app } = call;
    if (app.isFrozen || this.#runningJob(call) !== undefined) return [];
    const mayBeAwaited = (job: Job): boolean => owner !== null && job.entry !== null && !jobs.independent.has(name);
    return jobs.pending.filter((job) =>
      typeof unit === 'object'
        ? job === unit
        : job.lane === caller && (isEnded ? unit === undefined : mayBeAwaited(job)),
    );
  }

  /** Time moves on to a tick as soon as nothing is at work, so that the tick can meet the second call. */
  #nextJob(call: Running): Job | undefined {
    const { jobs, storyMs } = this.stage;
    const hasRoom = ({ handler }: Job): boolean => {
      const facts = jobs.handlers[handler]!;
      return (
        facts.kind !== 'queue' ||
        this.#calls.filter((one) => one.app === call.app && this.#runningJob(one)?.handler === handler).length <
          facts.concurrency
      );
    };
    const own = this.#jobsOf(call);
    return (
      own.find((job) => job.entry !== null && job.dueMs <= storyMs && hasRoom(job)) ??
      own.find((job) => job.entry === null && (job.dueMs <= storyMs || this.#open.every(({ owner }) => owner === null)))
    );
  }

  /** The time in ms until a delayed job is due, or a late call arrives. */
  get #nextStartMs(): number {
    const times = [
      this.story.arrivesMs ?? 0,
      ...this.#calls.flatMap((call) => this.#jobsOf(call).map(({ dueMs }) => dueMs)),
    ];
    return Math.min(...times.map((ms) => ms - this.stage.storyMs).filter((ms) => ms > 0));
  }

  #collectJobs(): void {
    const { jobs, answers, steps, storyMs } = this.stage;
    const [call, parent] = [this.#laneOf(this.#mover) ?? this.#last, jobs.of(this.#mover)?.unit];
    for (const one of this.#calls) {
      const job = one.jobs.at(-1);
      if (job?.entry == null || answers.get(job.owner!)?.value !== false) continue;
      // The time doubles, because the limit of a queue can be for a second or for a day.
      if (storyMs > 1000 * hangMs) throw new Undecided(`${jobs.handlers[job.handler]!.name} never gets its turn`);
      jobs.postpone(job, 2 * storyMs + 100);
      one.jobs = one.jobs.slice(0, -1);
    }
    if (!jobs.collect(parent ?? letterOf(call.caller), call.caller, storyMs)) return;
    const step = steps.at(-1);
    if (step?.access.reads.some((name) => jobs.isQueueKey(name))) step.hasQueued = true;
  }

  /** After the fault `error`, B repeats A. */
  #hasArrived({ caller }: Running): boolean {
    const { arrivesMs = 0, fault } = this.story;
    return (
      caller !== 1 ||
      (this.stage.storyMs >= arrivesMs && (fault?.kind !== 'error' || this.#calls[0]!.isEnded || this.#isDead))
    );
  }

  #isSpinning({ repeats }: Running): boolean {
    return [...repeats.values()].some((count) => count >= spinLimit);
  }

  #canGo(call: Running): boolean {
    if (call.app.isFrozen || this.#isSpinning(call)) return false;
    return call.owner === null && !call.isEnded && call.jobs.length === 0
      ? this.#hasArrived(call)
      : (this.#heldOf(call) ?? this.#nextJob(call)) !== undefined;
  }

  #oldest(): Running | null {
    const ready = this.stage.ready.map(({ owner }) => this.#laneOf(owner));
    return (
      this.#calls.find((call) => !ready.includes(call) && this.#nextJob(call)) ??
      ready.find((call) => call !== undefined && !this.#isSpinning(call)) ??
      null
    );
  }

  /** Returns whether time can skip to this call's next timer without a timeout of the other call or a key's expiry. */
  #canSleep(call: Running): boolean {
    const timer = call.isEnded ? null : this.stage.nextTimer((one) => this.#laneOf(one) !== undefined);
    if (timer === null || this.#laneOf(timer.owner) !== call || this.#heldMs + timer.inMs > mostHeldMs) return false;
    return 2 * timer.inMs < this.#nextExpiryMs();
  }

  #nextExpiryMs(): number {
    return Math.min(...(this.stage.servers.redis?.keys() ?? []).map(({ expiresInMs }) => expiresInMs ?? Infinity));
  }

  #choose(): Running | null {
    const last = this.#last;
    const other = this.#calls.find((call) => call !== last);
    const goesOn =
      this.#canGo(last) ||
      (this.#sleeper === last && other !== undefined && this.#canGo(other) && this.#canSleep(last));
    const usual = goesOn ? last : other !== undefined && this.#canGo(other) ? other : null;
    const second = this.#calls.find((call) => call !== usual);
    if (usual === null || second === undefined || this.story.fault !== null) return usual;
    const isSleeping = !this.#canGo(second);
    if (isSleeping && (this.#isSpinning(second) || !this.#canSleep(second))) return usual;
    const wanted = this.story.switches[this.switchedAt.length];
    const at = this.stage.steps.length;
    // Never switches twice at the same point, so that the other call does at least one step after a switch.
    if (this.switchedAt.at(-1) === at) return usual;
    if (wanted === undefined && (this.forks.at(-1)?.at !== at || this.forks.at(-1)!.caller !== usual.caller))
      this.forks.push({ caller: usual.caller, step: usual.steps, at, isSleeping });
    if (wanted?.caller !== usual.caller || wanted.step !== usual.steps) return usual;
    this.switchedAt.push(at);
    this.#sleeper = isSleeping ? second : null;
    return second;
  }

  async #move(call: Running): Promise<void> {
    const { stage } = this;
    const { name, id, caller, app } = call;
    const held = this.#heldOf(call);
    this.#last = call;
    const job = held === undefined ? this.#nextJob(call) : undefined;
    if (job !== undefined) {
      if (job.dueMs > stage.storyMs) stage.skip(job.dueMs - stage.storyMs);
      if (this.#open.every(({ owner }) => owner === null)) this.#wait.fromMs = stage.storyMs;
      [job.isInCall, call.isEnded, call.jobs] = [!call.isEnded, false, [...call.jobs, job]];
      stage.jobs.prepare(job);
      this.#mover = await stage.start(
        app,
        { kind: 'job', handler: job.handler, seed: stage.seedOf(job.unit) },
        caller,
        job,
      );
      return stage.flow();
    }
    if (call.owner === null && call.jobs.length === 0) {
      // A sender waits before it tries again.
      if (this.fault?.kind === 'error') stage.skip(await this.#leaseMs(Math.max));
      if (this.fault?.kind === 'error' || this.story.arrivesMs !== undefined)
        this.#wait = { ...this.#wait, fromMs: stage.storyMs, state: null, expired: null };
      this.#mover = call.owner = await stage.start(
        app,
        { kind: 'call', name, seed: stage.seedOf(caller), context: { id, caller, given: this.given } },
        caller,
      );
      return stage.flow();
    }
    if (held === undefined) {
      const timer = stage.nextTimer((owner) => this.#laneOf(owner) === call)!;
      this.#heldMs += Math.max(1, timer.inMs);
      call.repeats.clear();
      return this.#fire(timer);
    }
    stage.skip(this.slowMs);
    this.#mover = held.owner;
    const { access, text, result } = await stage.step(held);
    call.steps += 1;
    const isFutile = result !== null && access.verb !== 'effect' && (result.isEmpty || access.writes.length === 0);
    // Identifies a failed attempt only by its command and target, because its lock token can differ each time.
    const key =
      result?.isEmpty === true
        ? `${access.verb} ${access.target}`
        : `${text} ${result?.text} ${[...(result?.row ?? [])].join()}`;
    if (!isFutile) call.polls = 0;
    if (isFutile) call.repeats.set(key, (call.repeats.get(key) ?? 0) + 1);
    else for (const one of this.#calls) one.repeats.clear();
  }

  #noteEnds(): void {
    for (const call of this.#calls)
      if (
        !call.isEnded &&
        (typeof call.unit === 'object' || this.stage.answers.has(call.owner ?? -1)) &&
        !this.#runningJob(call)
      ) {
        this.#endWait(call.caller);
        call.isEnded = true;
      }
  }

  /** Makes B start again, once it has ended and its last requests are sent. Its old timers become background work. */
  #retry(): void {
    const second = this.#calls[1];
    if (
      !this.story.hasRetry ||
      this.retriedAt !== null ||
      !second?.isEnded ||
      second.jobs.length > 0 ||
      this.#heldOf(second)
    )
      return;
    this.retriedAt = this.stage.steps.length;
    this.stage.callers.delete(second.owner!);
    second.owner = null;
    second.isEnded = false;
  }

  #endWait(ended: number | null): void {
    const { stage } = this;
    if (ended === null) this.#noteStandstill();
    const { fromMs, state, expired } = this.#wait;
    if (state !== null) this.standstills.push({ ms: stage.storyMs - fromMs, ended, expired, ...state });
    this.#wait = { fromMs: stage.storyMs, at: stage.steps.length, state: null, expired: null };
  }

  #noteStandstill(): void {
    const { stage } = this;
    const wait = this.#wait;
    if (wait.state !== null || this.#open.length < 2) return;
    const recent = stage.steps.slice(wait.at).filter(({ atMs }) => atMs > wait.fromMs);
    const waitOf = ({ caller }: Running): 'server' | 'retry' | 'process' => {
      if (stage.lines.some(({ sent }) => sent?.step?.caller === caller)) return 'server';
      const own = stage.steps.findLast((step) => step.caller === caller);
      return recent.some((step) => step.caller === caller) ||
        (own?.result?.isEmpty === true && own.access.writes.length > 0)
        ? 'retry'
        : 'process';
    };
    const lines = stage.lines.filter(({ app, gate }) => app === this.#last.app && gate.server === 'PostgreSQL');
    const busy = lines.filter(({ connection }) => connection.isHolding || connection.isWaiting);
    const holders = busy.filter(({ sent }) => sent === null).flatMap(({ user }) => stage.callers.get(user) ?? []);
    const processes = new Set(this.#calls.map(({ app }) => app)).size;
    // Sorts calls that have done a step first. They may hold a lock, while the others have only begun a transaction.
    const hasSteps = (caller: number): number => Number(stage.steps.some((step) => step.caller === caller));
    holders.sort((a, b) => hasSteps(b) - hasSteps(a));
    wait.state = {
      at: stage.steps.length,
      waits: new Map(this.#open.map((call) => [call.caller, waitOf(call)])),
      pool: { size: busy.length, library: busy[0]?.library ?? null, holders, processes },
    };
  }

  /** Advances virtual time to the next timer or timeout. Returns false if the calls count as hanging for ever. */
  async #passTime(): Promise<boolean> {
    const { stage } = this;
    const waitedMs = stage.storyMs - this.#wait.fromMs;
    const own = stage.nextTimer((owner) => this.#laneOf(owner) !== undefined);
    const isSpinning = this.#calls.some((call) => this.#isSpinning(call));
    const blockedMs = Math.min(stage.servers.redis?.nextTimeoutMs ?? Infinity, this.#nextStartMs);
    const isNear = isSpinning || Math.min(own?.inMs ?? Infinity, blockedMs) <= nearMs;
    if (!isNear && waitedMs < standstillMs) {
      const { requests, answers } = { requests: stage.requests, answers: stage.answers.size };
      await delay(patienceMs);
      await stage.rest();
      if (stage.requests > requests || stage.answers.size > answers || this.#oldest() !== null) return true;
    }
    // One timer in the background can renew the leases of all calls.
    const isTimed = this.story.arrivesMs !== undefined || this.story.findsLeases === true;
    const timer = isNear && waitedMs < longWaitMs && !isTimed ? own : stage.nextTimer(() => true);
    const nextMs = Math.max(0, Math.min(timer?.inMs ?? Infinity, blockedMs, isSpinning ? 1 : Infinity));
    if (waitedMs + nextMs > hangMs) return false;
    // In a long wait, timers fire a little late, which skips most polls of the app. The delay is limited to a quarter
    // of the shortest TTL, so that a lease is still renewed in time. A call that works wakes up on time.
    const workingMs =
      stage.nextTimer((owner) => (this.#laneOf(owner)?.polls ?? Infinity) < leastPolls)?.inMs ?? Infinity;
    const ms = Math.max(
      nextMs,
      waitedMs < standstillMs ? 0 : Math.min(waitedMs / 10, this.#nextExpiryMs() / 4, workingMs, this.#nextStartMs),
    );
    if (isTimed && ms > 0 && this.#calls[1]?.owner == null)
      this.expired.push(...(await leasesOf(stage)).filter(({ endMs }) => endMs < stage.storyMs + ms));
    if (waitedMs + ms >= standstillMs) {
      this.#noteStandstill();
      this.#wait.expired ??= this.#contestedKey(ms);
    }
    stage.skip(ms);
    for (const call of this.#calls) call.repeats.clear();
    await (timer !== null && timer.inMs <= ms ? this.#fire({ ...timer, inMs: 0 }) : stage.flow());
    return true;
  }

  /** Returns a key that expires within `ms`, and that two calls have tried to write. */
  #contestedKey(ms: number): string | null {
    const writersOf = (name: string): number =>
      new Set(this.stage.steps.filter(({ access }) => access.writes.includes(name)).map(({ caller }) => caller)).size;
    const keys = this.stage.servers.redis?.keys() ?? [];
    return (
      keys.find(({ name, expiresInMs }) => (expiresInMs ?? Infinity) <= ms + 1 && writersOf(name) > 1)?.name ?? null
    );
  }

  /** Injects the fault of the story if its moment has come. Returns true if it did. */
  async #injectFault(): Promise<boolean> {
    const { stage } = this;
    const { fault } = this.story;
    const first = this.#calls[0]!;
    const held = this.#heldOf(first);
    if (fault === null || this.fault !== null || first.steps !== fault.step || held === undefined) return false;
    const at = stage.steps.length;
    if (fault.kind === 'cut-replies' || fault.kind === 'error') {
      if (!('line' in held)) return false;
      held.line[fault.kind === 'error' ? 'failsNext' : 'isCut'] = true;
      this.fault = { kind: fault.kind, at, forMs: 0 };
      await this.#move(first);
      // An error that nobody handles ends the process.
      if (stage.crash?.app === first.app) await this.#stop(first, true);
      return true;
    }
    if (fault.kind === 'pause-holder' && (await this.#leaseMs(Math.min)) === 0) return false;
    this.fault = { kind: fault.kind, at, forMs: await this.#stop(first, fault.kind === 'crash-holder') };
    return true;
  }

  /** Returns the time in ms until the first or the last lease of the story has ended. 0 if there is none. */
  async #leaseMs(choose: typeof Math.min): Promise<number> {
    const ends = (await leasesOf(this.stage)).map(({ endMs }) => endMs - this.stage.storyMs + 1);
    return ends.length === 0 ? 0 : choose(...ends);
  }

  /** Freezes the process of a call, and advances the time until its lease has expired. Returns the skipped ms. */
  async #stop({ app }: Running, isDead: boolean): Promise<number> {
    const { stage } = this;
    const ms = await this.#leaseMs(Math.min);
    for (const job of stage.jobs.pending) job.lane = 1;
    app.isFrozen = true;
    this.#isDead = isDead;
    if (isDead) stage.disconnect(app);
    stage.skip(ms);
    this.#wait.fromMs = stage.storyMs;
    await stage.flow();
    return ms;
  }

  /**
   * Unfreezes the paused first call if the other call has ended, waits for a lock in PostgreSQL, or has waited for
   * longer than `standstillMs`. Returns true if the pause has ended.
   */
  #resume(): boolean {
    const { app } = this.#calls[0]!;
    const isBlocked = this.stage.lines.some(
      ({ sent, gate }) => sent?.isBlocked === true && gate.server === 'PostgreSQL',
    );
    const hasWaited = this.stage.storyMs - this.#wait.fromMs > standstillMs;
    if (!app.isFrozen || this.#isDead || (this.#open.length > 0 && !isBlocked && !hasWaited)) return false;
    app.isFrozen = false;
    return true;
  }

  /** A simulated crash only freezes a process. This finishes its call, so that the next story can reuse the process. */
  async revive(): Promise<string | null> {
    this.#calls[0]!.app.isFrozen = false;
    await this.stage.flow();
    return this.run();
  }
}
