/**
 * Runs calls concurrently, one step (a request or an effect) at a time. A call continues until it ends, until it has to
 * wait, or until the test case switches to the other call. Virtual time advances only if no call can continue.
 */
import { delay } from '../../base/clock.js';
import type { Owner } from './app/protocol.js';
import { Undecided } from './gates/gate.js';
import { Lanes, type Actor, type Running } from './lanes.js';
import { leasesOf } from './leases.js';
import type { Fork, Lease, Run, Standstill } from './record.js';
import type { Stage } from './stage.js';
import { isCallBurst, type AppTestCase } from './test-case.js';

/**
 * Longest virtual time in ms for which one call may stay suspended while the other call waits for its timers.
 * `#canSleep` also makes sure that no lease expires in this time.
 */
export const mostHeldMs = 500;
/** A call that gets the same reply this many times, without sleeping in between, is in a busy loop. */
const spinLimit = 5;
/** If no call ends for this virtual time in ms, the wait is recorded as a standstill. */
const standstillMs = 1000;
/** Calls hang if none ends for this time in ms, plus the time that they need alone. */
const hangMs = 300_000;
/** The limit for a call or job that runs alone, as long as it sleeps or makes progress. */
const longestWorkMs = 6 * 3_600_000;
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

export class Scheduler {
  readonly expired: Lease[] = [];
  readonly forks: Fork[] = [];
  readonly switchedAt: number[] = [];
  readonly standstills: Standstill[] = [];
  fault: Run['fault'] = null;
  retriedAt: number | null = null;
  readonly #lanes: Lanes;
  readonly #calls: readonly Running[];
  #last: Running;
  /**
   * The call that was waiting for a timer when the test case switched to it. It keeps its turn during further sleeps.
   */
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
    private readonly testCase: Pick<AppTestCase, 'switches' | 'fault' | 'isTogether' | 'hasRetry' | 'arrivesMs'> & {
      readonly findsLeases?: boolean;
      readonly isTraced?: boolean;
    },
    private readonly slowMs = 0,
  ) {
    this.#lanes = new Lanes(stage, actors, testCase.arrivesMs ?? 0);
    this.#calls = this.#lanes.all;
    this.#last = this.#calls[0]!;
    this.#wait = { fromMs: stage.testCaseMs, at: stage.steps.length, state: null, expired: null };
  }

  get owners(): readonly (Owner | null)[] {
    return this.#calls.map(({ owner }) => owner);
  }

  /** Returns the name of a call that never ends. Null if all have ended. */
  async run(): Promise<string | null> {
    const { stage } = this;
    const isMany = isCallBurst({ calls: this.#calls }) || this.testCase.isTogether === true;
    if (isMany) for (const call of this.#calls) await this.#move(call);
    for (let lingerMs = afterMs; ;) {
      if (stage.steps.length > mostSteps) throw new Undecided(`the calls send more than ${mostSteps} requests`);
      this.#lanes.collectJobs(this.#mover);
      this.#noteEnds();
      this.#retry();
      if (await this.#injectFault()) continue;
      const next = isMany ? this.#oldest() : (this.#startOverlap() ?? this.#choose());
      if (next !== null) await this.#move(next);
      else if (this.#resume()) await stage.flow();
      else if (this.#lanes.open.length === 0 && this.#lanes.nextStartMs < Infinity) stage.skip(this.#lanes.nextStartMs);
      else if (this.#lanes.open.length > 0) {
        if (await this.#passTime()) continue;
        this.#endWait(null);
        const job = this.#lanes.runningJob(this.#lanes.open[0]!);
        return job === undefined ? this.#lanes.open[0]!.name : stage.jobs.handlers[job.handler]!.name;
      } else {
        await stage.rest();
        if (this.#calls.some((call) => this.#lanes.heldOf(call) !== undefined)) continue;
        const timer = stage.nextTimer((owner) => this.#lanes.laneOf(owner) !== undefined);
        // Each timer uses up at least 50 ms of `lingerMs`, because an interval timer never stops by itself.
        if (timer === null || (lingerMs -= Math.max(50, timer.inMs)) <= 0) return null;
        await this.#fire(timer);
      }
    }
  }

  #fire(timer: Parameters<Stage['fire']>[0], isLong = false): Promise<void> {
    const call = this.#lanes.laneOf(timer.owner);
    if (call !== undefined) [this.#mover, call.polls] = [timer.owner, call.polls + Number(!isLong)];
    return this.stage.fire(timer);
  }

  /** After the fault `error`, B repeats A, unless a switch has started B earlier. */
  #hasArrived({ caller }: Running): boolean {
    const { arrivesMs = 0, fault } = this.testCase;
    const mayStart = fault?.kind !== 'error' || this.#calls[0]!.isEnded || this.#isDead || this.switchedAt.length > 0;
    return caller !== 1 || (this.stage.testCaseMs >= arrivesMs && mayStart);
  }

  #isSpinning({ repeats }: Running): boolean {
    return [...repeats.values()].some((count) => count >= spinLimit);
  }

  #canGo(call: Running): boolean {
    if (call.app.isFrozen || this.#isSpinning(call)) return false;
    return this.#lanes.isCallNext(call)
      ? this.#hasArrived(call)
      : (this.#lanes.heldOf(call) ?? this.#lanes.nextJob(call)) !== undefined;
  }

  #oldest(): Running | null {
    const ready = this.stage.ready.map(({ owner }) => this.#lanes.laneOf(owner));
    return (
      this.#calls.find((call) => !ready.includes(call) && this.#lanes.nextJob(call)) ??
      ready.find((call) => call !== undefined && !this.#isSpinning(call)) ??
      null
    );
  }

  /** Returns whether time can skip to this call's next timer without a timeout of the other call or a key's expiry. */
  #canSleep(call: Running): boolean {
    const timer = call.isEnded ? null : this.stage.nextTimer((one) => this.#lanes.laneOf(one) !== undefined);
    if (timer === null || this.#lanes.laneOf(timer.owner) !== call || this.#heldMs + timer.inMs > mostHeldMs)
      return false;
    return 2 * timer.inMs < this.#nextExpiryMs();
  }

  #nextExpiryMs(): number {
    return Math.min(...(this.stage.servers.redis?.keys() ?? []).map(({ expiresInMs }) => expiresInMs ?? Infinity));
  }

  /** Switches to B if A has carried on after its error up to the step of the switch. Otherwise returns null. */
  #startOverlap(): Running | null {
    const wanted = this.testCase.switches[this.switchedAt.length];
    if (this.fault?.kind !== 'error' || wanted?.caller !== 0 || wanted.step !== this.#calls[0]!.steps) return null;
    this.switchedAt.push(this.stage.steps.length);
    return this.#calls[1]!;
  }

  #choose(): Running | null {
    const last = this.#last;
    const other = this.#calls.find((call) => call !== last);
    const goesOn =
      this.#canGo(last) ||
      (this.#sleeper === last && other !== undefined && this.#canGo(other) && this.#canSleep(last));
    const usual = goesOn ? last : other !== undefined && this.#canGo(other) ? other : null;
    const second = this.#calls.find((call) => call !== usual);
    if (usual === null || second === undefined || this.testCase.fault !== null) return usual;
    const isSleeping = !this.#canGo(second);
    if (isSleeping && (this.#isSpinning(second) || !this.#canSleep(second))) return usual;
    const wanted = this.testCase.switches[this.switchedAt.length];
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
    const held = this.#lanes.heldOf(call);
    this.#last = call;
    const job = held === undefined ? this.#lanes.nextJob(call) : undefined;
    if (job !== undefined) {
      if (job.dueMs > stage.testCaseMs) stage.skip(job.dueMs - stage.testCaseMs);
      if (this.#lanes.open.every(({ owner }) => owner === null)) this.#wait.fromMs = stage.testCaseMs;
      [job.isInCall, call.isEnded, call.jobs] = [!call.isEnded && !job.isEarly, false, [...call.jobs, job]];
      stage.jobs.prepare(job);
      this.#mover = await stage.start(
        app,
        {
          kind: 'job',
          handler: job.handler,
          seed: stage.seedOf(job.unit),
          isAwaited: job.isInCall && stage.jobs.awaiting.has(name),
        },
        caller,
        job,
      );
      return stage.flow();
    }
    if (this.#lanes.isCallNext(call)) {
      // A sender waits before it tries again.
      if (this.fault?.kind === 'error' && this.switchedAt.length === 0) stage.skip(await this.#leaseMs(Math.max));
      if (this.fault?.kind === 'error' || this.testCase.arrivesMs !== undefined)
        this.#wait = { ...this.#wait, fromMs: stage.testCaseMs, state: null, expired: null };
      this.#mover = call.owner = await stage.start(
        app,
        { kind: 'call', name, seed: stage.seedOf(caller), context: { id, caller, given: this.given } },
        caller,
      );
      return stage.flow();
    }
    if (held === undefined) {
      const timer = stage.nextTimer((owner) => this.#lanes.laneOf(owner) === call)!;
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
        !this.#lanes.runningJob(call)
      ) {
        this.#endWait(call.caller);
        call.isEnded = true;
      }
  }

  /** Makes B start again, once it has ended and its last requests are sent. Its old timers become background work. */
  #retry(): void {
    const second = this.#calls[1];
    if (
      !this.testCase.hasRetry ||
      this.retriedAt !== null ||
      !second?.isEnded ||
      second.jobs.length > 0 ||
      this.#lanes.heldOf(second)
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
    if (ended !== null && this.#calls.length === 1)
      stage.longestMs = Math.max(stage.longestMs, stage.testCaseMs - fromMs);
    if (state !== null) this.standstills.push({ ms: stage.testCaseMs - fromMs, ended, expired, ...state });
    this.#wait = { fromMs: stage.testCaseMs, at: stage.steps.length, state: null, expired: null };
  }

  #noteStandstill(): void {
    const { stage } = this;
    const wait = this.#wait;
    if (wait.state !== null || this.#lanes.open.length < 2) return;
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
      waits: new Map(this.#lanes.open.map((call) => [call.caller, waitOf(call)])),
      pool: { size: busy.length, library: busy[0]?.library ?? null, holders, processes },
    };
  }

  /** Advances virtual time to the next timer or timeout. Returns false if the calls count as hanging for ever. */
  async #passTime(): Promise<boolean> {
    const { stage } = this;
    const waitedMs = stage.testCaseMs - this.#wait.fromMs;
    const own = stage.nextTimer((owner) => this.#lanes.laneOf(owner) !== undefined);
    const isSpinning = this.#calls.some((call) => this.#isSpinning(call));
    const blockedMs = Math.min(stage.servers.redis?.nextTimeoutMs ?? Infinity, this.#lanes.nextStartMs);
    const isNear = isSpinning || Math.min(own?.inMs ?? Infinity, blockedMs) <= nearMs;
    if (!isNear && waitedMs < standstillMs) {
      const { requests, answers } = { requests: stage.requests, answers: stage.answers.size };
      await delay(patienceMs);
      await stage.rest();
      if (stage.requests > requests || stage.answers.size > answers || this.#oldest() !== null) return true;
    }
    // One timer in the background can renew the leases of all calls.
    const isTimed = this.testCase.arrivesMs !== undefined || this.testCase.findsLeases === true;
    const timer = isNear && waitedMs < longWaitMs && !isTimed ? own : stage.nextTimer(() => true);
    const nextMs = Math.max(0, Math.min(timer?.inMs ?? Infinity, blockedMs, isSpinning ? 1 : Infinity));
    // In a long wait, timers fire a little late, which skips most polls of the app. The delay is limited to a quarter
    // of the shortest TTL, so that a lease is still renewed in time. A call that works wakes up on time.
    const workingMs =
      stage.nextTimer((owner) => (this.#lanes.laneOf(owner)?.polls ?? Infinity) < leastPolls)?.inMs ?? Infinity;
    if (this.#hangs(waitedMs + nextMs, workingMs)) return false;
    const ms = Math.max(
      nextMs,
      waitedMs < standstillMs
        ? 0
        : Math.min(waitedMs / 10, this.#nextExpiryMs() / 4, workingMs, this.#lanes.nextStartMs),
    );
    if (ms > 0 && (this.testCase.isTraced || this.testCase.findsLeases))
      this.expired.push(
        ...(await leasesOf(stage, longestWorkMs)).filter(({ endMs }) => endMs <= stage.testCaseMs + ms),
      );
    if (waitedMs + ms >= standstillMs) {
      this.#noteStandstill();
      this.#wait.expired ??= this.#contestedKey(ms);
    }
    stage.skip(ms);
    for (const call of this.#calls) call.repeats.clear();
    await (timer !== null && timer.inMs <= ms
      ? this.#fire({ ...timer, inMs: 0 }, timer.inMs >= longWaitMs)
      : stage.flow());
    return true;
  }

  /** @param workingMs The time until a call wakes up that is not polling. */
  #hangs(waitedMs: number, workingMs: number): boolean {
    const isWorking = workingMs < Infinity && this.#calls.length === 1 && this.stage.crash === null;
    return waitedMs > (isWorking ? longestWorkMs : hangMs + Math.max(2, this.#calls.length) * this.stage.longestMs);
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

  /** Injects the fault of the test case if its moment has come. Returns true if it did. */
  async #injectFault(): Promise<boolean> {
    const { stage } = this;
    const { fault } = this.testCase;
    const first = this.#calls[0]!;
    const held = this.#lanes.heldOf(first);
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

  /** Returns the time in ms until the first or the last lease of the test case has ended. 0 if there is none. */
  async #leaseMs(choose: typeof Math.min): Promise<number> {
    const ends = (await leasesOf(this.stage)).map(({ endMs }) => endMs - this.stage.testCaseMs + 1);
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
    this.#wait.fromMs = stage.testCaseMs;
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
    const hasWaited = this.stage.testCaseMs - this.#wait.fromMs > standstillMs;
    if (!app.isFrozen || this.#isDead || (this.#lanes.open.length > 0 && !isBlocked && !hasWaited)) return false;
    app.isFrozen = false;
    return true;
  }

  /**
   * A simulated crash only freezes a process. This finishes its call, so that the next test case can reuse the process.
   */
  async revive(): Promise<string | null> {
    this.#calls[0]!.app.isFrozen = false;
    await this.stage.flow();
    return this.run();
  }
}
