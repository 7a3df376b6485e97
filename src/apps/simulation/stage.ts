/**
 * Connects the processes of the app with the gates in front of the servers. A request whose timing cannot matter is
 * forwarded immediately. The other requests and the effects of calls are steps, which wait for the scheduler.
 */
import { RequestChild } from '../../user-code/child-process.js';
import { nowMs, wallClock } from '../../base/clock.js';
import { loadLimitMs } from '../../user-code/load-limit.js';
import type { Place } from '../../user-code/user-code.js';
import { LockbenchError } from '../../contract/index.js';
import {
  background,
  type Answer,
  type AppAnswer,
  type AppEvent,
  type AppRequest,
  type Owner,
  type Stimulus,
  type Task,
} from './app/protocol.js';
import {
  noAccess,
  shortText,
  Undecided,
  type Access,
  type Connection,
  type Gate,
  type GateRequest,
} from './gates/gate.js';
import { JobBoard } from './job-board.js';
import type { Step, Trip } from './record.js';
import type { CallServers } from './servers.js';
import type { Thrown } from '../../user-code/app-errors.js';
import { stoppedText } from '../../user-code/guard/background-work.js';

/** One process of the app. */
export class App {
  readonly child: RequestChild<AppRequest, AppAnswer>;
  readonly lines = new Map<number, Line>();
  timers: AppAnswer['timers'] = new Map();
  isBusy = false;
  /** True while the process gets no replies and no timers, and its requests are not forwarded. */
  isFrozen = false;

  constructor(variables: Readonly<Record<string, string>>) {
    this.child = new RequestChild('the app', new URL('./app/app-main.js', import.meta.url), {
      // Loads no extra certificates, because they slow down the start, and the app never uses TLS in this test.
      env: { ...process.env, ...variables, NODE_EXTRA_CA_CERTS: '' },
      quiet: true,
      isApp: true,
      lostError: (reason) => new LockbenchError('WORKER_LOST', `a process of the app has failed: ${reason}`),
    });
  }
}

/** One connection of the app. */
export interface Line {
  readonly id: number;
  readonly app: App;
  readonly socket: number;
  readonly gate: Gate;
  readonly connection: Connection;
  readonly library: string | null;
  readonly queue: Held[];
  sent: { readonly held: Held; readonly step: Step | null; isBlocked: boolean } | null;
  /** The call or other task that sent the last request on this connection. */
  user: Owner;
  /** True if the connection must break before the app gets the next reply. */
  isCut: boolean;
  /** True if the next request must fail before it reaches the server. */
  failsNext?: boolean;
  /** A step that Redis has answered with NOSCRIPT. The next request of the same owner counts as the same step. */
  repeats: { readonly owner: Owner; readonly step: Step } | null;
}

/** A request that the app has sent, or an `effect()` that it has started, which still waits to be let through. */
export type Held = {
  readonly app: App;
  readonly owner: Owner;
  readonly order: number;
  /** The round trips that its owner had behind it. */
  readonly depth: number;
  readonly places: readonly Place[];
} & ({ readonly line: Line; readonly request: GateRequest } | { readonly effect: number; readonly name: string });

export class TimeUp extends Error {}

const mostPasses = 20_000;
const done = { text: '', error: null, isEmpty: false, row: new Map<string, string>() };

export class Stage {
  /** The first such event since this field was last cleared. */
  secondConnection: Extract<AppEvent, { kind: 'second-connection' }> | null = null;
  readonly apps: App[] = [];
  /** Virtual time. It never goes back. */
  nowMs = 0;
  /** Virtual time since the start of the test case. */
  testCaseMs = 0;
  /** Number of requests so far. */
  requests = 0;
  /**
   * Maps each call that the scheduler controls to its index in the test case. Requests of other work are not delayed.
   */
  readonly callers = new Map<Owner, number>();
  readonly answers = new Map<Owner, Answer>();
  readonly jobs = new JobBoard(() => this.servers.redis?.snapshot);
  steps: Step[] = [];
  trips: Trip[] = [];
  effects: string[] = [];
  /** The steps of work that no call has caused. */
  backgroundSteps: Step[] = [];
  crash: { readonly app: App; readonly error: string; readonly thrown: Thrown } | null = null;
  /** Addresses outside the test to which background work has tried to connect. */
  readonly keptAway = new Set<string>();
  /** The owners of the work that was kept from a file or a program in this test case. */
  stopped: Owner[] = [];
  /** The first such work outside a job, in words. */
  stoppedWork: string | null = null;
  /** The longest virtual time in ms that one lane has needed alone. */
  longestMs = 0;
  /** After this real time in ms, the next message to the app throws `TimeUp`. */
  endMs = Infinity;
  #seed: number | null = null;
  #startMs = 0;
  readonly #starts = new Map<number | string, number>();
  readonly #depths = new Map<Owner, number>();
  #heldEffects: Held[] = [];
  #count = 0;

  constructor(
    readonly servers: CallServers,
    private readonly signal: AbortSignal,
  ) {}

  get lines(): readonly Line[] {
    return this.apps.flatMap((app) => [...app.lines.values()]);
  }

  /** The time that the app's clock shows, in ms since 1970. */
  get clockMs(): number {
    return wallClock().getTime() + this.#startMs + this.testCaseMs;
  }

  /** Returns the seed for the next call of a caller, or for the unit of a job. */
  seedOf(caller: number | string): string | null {
    const count = this.#starts.set(caller, (this.#starts.get(caller) ?? 0) + 1).get(caller)!;
    return this.#seed === null ? null : `${this.#seed} ${caller} ${count}`;
  }

  /** Clears the last run's data, and sets all clocks to the real time plus `aheadMs`. */
  begin(seed: number | null = null, aheadMs = 0): void {
    [this.testCaseMs, this.#startMs, this.#seed] = [0, aheadMs, seed];
    this.#starts.clear();
    this.#depths.clear();
    [this.trips, this.stopped] = [[], []];
    this.servers.redis?.setClock(this.clockMs);
    this.callers.clear();
    [this.steps, this.effects, this.backgroundSteps, this.crash] = [[], [], [], null];
  }

  /** Runs work that must end although the time is up, because a suspected bug would otherwise count as a pass. */
  withoutTimeLimit<T>(work: () => Promise<T>): Promise<T> {
    const { endMs } = this;
    this.endMs = Infinity;
    return work().finally(() => (this.endMs = endMs));
  }

  skip(ms: number): void {
    this.nowMs += ms;
    this.testCaseMs += ms;
    this.servers.redis?.skip(ms);
  }

  /** Starts a task. If `caller` is given, each step of the task waits until the scheduler lets it through. */
  async start(app: App, task: Task, caller?: number, job?: { owner: Owner | null }): Promise<Owner> {
    const owner = (this.#count += 1);
    if (job !== undefined) job.owner = owner;
    if (caller !== undefined) this.callers.set(owner, caller);
    await this.stimulate(app, task, owner);
    return owner;
  }

  async stimulate(app: App, stimulus: Stimulus, owner: Owner = background): Promise<void> {
    this.signal.throwIfAborted();
    if (nowMs() > this.endMs) throw new TimeUp();
    const request = {
      kind: 'run',
      stimulus,
      owner,
      nowMs: this.nowMs,
      aheadMs: this.#startMs + this.testCaseMs,
    } as const;
    const answer = await app.child.ask(request, loadLimitMs(), 'ran');
    [app.timers, app.isBusy] = [answer.timers, answer.isBusy];
    for (const event of answer.events) this.#absorb(app, event);
  }

  #absorb(app: App, event: AppEvent): void {
    const { owner } = event;
    const depth = this.#depths.get(owner) ?? 0;
    switch (event.kind) {
      case 'second-connection':
        this.secondConnection ??= event;
        return;
      case 'open': {
        const { socket, library } = event;
        const gate = this.servers.gates.get(event.address)!;
        const line = { id: (this.#count += 1), app, socket, gate, connection: gate.connect(), library };
        return void app.lines.set(socket, { ...line, queue: [], sent: null, user: owner, isCut: false, repeats: null });
      }
      case 'write': {
        const line = app.lines.get(event.socket);
        for (const request of line?.connection.split(event.bytes) ?? [])
          line!.queue.push({
            app,
            owner,
            depth,
            order: (this.#count += 1),
            places: event.places,
            line: line!,
            request,
          });
        return;
      }
      case 'close': {
        // Requests that are still queued must reach the server first. So the close is queued too, as an empty request.
        const line = app.lines.get(event.socket);
        if (line?.queue.length === 0) return this.#drop(line);
        return void line?.queue.push({
          app,
          owner,
          depth,
          order: 0,
          places: [],
          line,
          request: { bytes: '', commands: [] },
        });
      }
      case 'effect':
        return void this.#heldEffects.push({ ...event, app, depth, order: (this.#count += 1) });
      case 'end':
        return void this.answers.set(owner, event.answer);
      case 'kept-away':
        return void this.keptAway.add(event.address);
      case 'stopped': {
        const job = this.jobs.of(owner);
        if (job === undefined) this.stoppedWork ??= stoppedText(event.what);
        else if (!this.jobs.stopped.has(job.handler))
          this.jobs.stopped.set(job.handler, `it was about to ${event.what}`);
        return void this.stopped.push(owner);
      }
      case 'crash':
        this.crash ??= { app, error: event.error, thrown: event.thrown };
    }
  }

  #drop(line: Line): void {
    line.app.lines.delete(line.socket);
    line.connection.close();
  }

  /**
   * Lets the servers treat a frozen process as dead: it loses its locks, and takes no job from a queue. Its blocked commands
   * are sent again when it is reused.
   */
  disconnect({ lines }: App): void {
    for (const line of lines.values()) {
      line.connection.release();
      if (line.sent?.isBlocked !== true || line.connection.withdraw === undefined) continue;
      line.connection.withdraw();
      line.queue.unshift(line.sent.held);
      line.sent = null;
    }
  }

  /** Returns the requests and effects that can be let through now, oldest first, with at most one per connection. */
  get ready(): readonly Held[] {
    const requests = this.lines.flatMap(({ queue, sent, connection }) =>
      sent === null && !connection.isWaiting ? queue.slice(0, 1) : [],
    );
    return [...requests, ...this.#heldEffects].filter(({ app }) => !app.isFrozen).sort((a, b) => a.order - b.order);
  }

  #accessOf(held: Held): Access | null {
    if ('effect' in held) return { verb: 'effect', target: held.name, ...noAccess };
    const access = held.line.connection.accessOf(held.request);
    // The requests with which a worker fetches and finishes its jobs are no steps.
    const isOfWorker = !this.callers.has(held.owner) || this.jobs.of(held.owner)?.entry != null;
    return isOfWorker && access?.reads.some((name) => this.jobs.isQueueKey(name)) ? null : access;
  }

  /** Lets one request or effect through, and returns it as a step. Returns null if its timing cannot matter. */
  async #release(held: Held, access: Access | null): Promise<Step | null> {
    const { app, owner, places } = held;
    const line = 'line' in held ? held.line : null;
    const { postgres } = this.servers;
    if (line?.gate === postgres) await postgres?.snapshot.setClockAhead(this.#startMs + this.testCaseMs);
    const caller = this.callers.get(owner);
    const job = this.jobs.of(owner)?.unit;
    const repeated = line?.repeats?.owner === owner && access !== null ? line.repeats.step : null;
    const step: Step | null =
      repeated ??
      (access && {
        caller: caller ?? -1,
        ...(job !== undefined && { job }),
        access,
        server: line?.gate.server ?? null,
        connection: line?.id ?? 0,
        commands: 'line' in held ? held.request.commands : [],
        text: 'line' in held ? shortText(held.request.commands.flat().join(' '), 2000) : held.name,
        places,
        atMs: this.testCaseMs,
        result: line === null ? done : null,
      });
    if (step !== null && repeated === null) (caller === undefined ? this.backgroundSteps : this.steps).push(step);
    this.requests += 1;
    const commands = 'line' in held ? held.request.commands : [];
    // The messages of a handshake have no command, and take no time.
    const depth = held.depth + Number(commands.length > 0 && repeated === null);
    const isOfQueue = job !== undefined && step === null && line?.gate !== postgres;
    if (caller !== undefined && !isOfQueue && (line === null || depth > held.depth)) {
      this.trips.push({
        ...(job !== undefined && { job }),
        server: line?.gate.server ?? null,
        connection: line?.id ?? 0,
        commands,
        places,
        atMs: this.testCaseMs,
        step,
        depth,
      });
      this.#depths.set(owner, Math.max(depth, this.#depths.get(owner) ?? 0));
    }
    if ('effect' in held) {
      this.#heldEffects = this.#heldEffects.filter((one) => one !== held);
      this.effects.push(held.name);
      await this.stimulate(app, { kind: 'effect', effect: held.effect }, owner);
    } else if (held.line.queue.shift() && held.request.bytes === '') this.#drop(held.line);
    else {
      if (repeated !== null) held.line.repeats = null;
      held.line.user = owner;
      held.line.sent = { held, step, isBlocked: false };
      held.line.connection[held.line.failsNext ? 'fail' : 'send'](held.request);
      held.line.failsNext = false;
    }
    return step;
  }

  /** Lets a step through, and runs the app until it waits again. */
  async step(held: Held): Promise<Step> {
    const step = await this.#release(held, this.#accessOf(held));
    await this.flow();
    return step!;
  }

  /**
   * Delivers replies and forwards requests, until the only ones left are steps that wait for the scheduler.
   * @param task A task such as `setup`, which may send any number of requests. While it runs, this method can return early.
   */
  async flow(task?: Owner): Promise<void> {
    const known = new Set<Held>();
    for (let [passes, hasMoved] = [0, true]; hasMoved; passes += 1) {
      if (passes > mostPasses / 10 && task !== undefined && !this.answers.has(task)) return;
      if (passes > mostPasses) throw new Undecided('background work in the app never becomes idle');
      hasMoved = false;
      for (const gate of this.servers.gates.values()) await gate.settle();
      const orderOf = ({ sent }: Line): number => sent?.held.order ?? 0;
      for (const line of this.lines.toSorted((a, b) => orderOf(a) - orderOf(b)))
        if (!line.app.isFrozen && (await this.#deliver(line))) hasMoved = true;
      for (const held of this.ready.filter((one) => !known.has(one))) {
        const access = this.#accessOf(held);
        const isRepeat = 'line' in held && held.line.repeats?.owner === held.owner;
        if (access !== null && this.callers.has(held.owner) && !isRepeat) known.add(held);
        else [hasMoved] = [true, await this.#release(held, access)];
      }
      // Checks again after any change on PostgreSQL, because a connection that the app has closed may have freed a
      // lock.
      hasMoved ||= this.servers.postgres?.isChanged === true;
    }
  }

  async #deliver(line: Line): Promise<boolean> {
    const { app, socket, sent, connection } = line;
    if (!app.lines.has(socket)) return false;
    if (sent !== null && connection.isWaiting) return !(sent.isBlocked = true);
    const bytes = connection.take();
    // Bytes that answer no request, such as a Pub/Sub message, are assigned to a call that waits in this process.
    const waiter = [...this.callers.keys()].find((owner) => app.timers.has(owner) && !this.answers.has(owner));
    const owner = sent?.held.owner ?? waiter ?? background;
    line.sent = null;
    if (sent?.step != null && 'request' in sent.held) {
      sent.step.result = connection.resultOf(sent.held.request, bytes);
      if (sent.isBlocked) sent.step.answeredAt = this.steps.length;
      if (sent.step.result.error === 'NOSCRIPT') line.repeats = { owner, step: sent.step };
    }
    const isReset = line.isCut && sent !== null;
    if (bytes !== '' && !isReset) await this.stimulate(app, { kind: 'data', socket, bytes }, owner);
    if (!isReset && !connection.isClosed) return bytes !== '' || sent !== null;
    this.#drop(line);
    await this.stimulate(app, { kind: 'close', socket, isReset }, owner);
    return true;
  }

  /** Returns the next timer of the given owners, in all processes that are not frozen. */
  nextTimer(
    isOf: (owner: Owner) => boolean,
  ): { readonly app: App; readonly owner: Owner; readonly inMs: number } | null {
    const timers = this.apps
      .filter(({ isFrozen }) => !isFrozen)
      .flatMap((app) => [...app.timers].map(([owner, atMs]) => ({ app, owner, inMs: atMs - this.nowMs })))
      .filter(({ owner }) => isOf(owner));
    return timers.sort((a, b) => a.inMs - b.inMs || a.owner - b.owner)[0] ?? null;
  }

  /** Lets time pass until a timer is due, and fires it. */
  async fire({ app, owner, inMs }: NonNullable<ReturnType<Stage['nextTimer']>>): Promise<void> {
    if (inMs > 0) this.skip(inMs);
    await this.stimulate(app, { kind: 'timer' }, owner);
    await this.flow();
  }

  /** Waits for the threads of all processes. */
  async rest(): Promise<void> {
    await Promise.all(this.apps.flatMap((app) => (app.isFrozen ? [] : this.stimulate(app, { kind: 'wait' }))));
    await this.flow();
  }

  async endApps(): Promise<void> {
    for (const line of this.lines) this.#drop(line);
    this.#heldEffects = [];
    await Promise.all(this.apps.splice(0).map(({ child }) => child.kill()));
  }
}
