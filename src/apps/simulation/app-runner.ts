/** Starts the app, and runs test cases on it. Before each one, restores the rows and keys of `setup`. */
import { delay, nowMs, wallClock } from '../../base/clock.js';
import { documentPath } from '../../base/documents.js';
import { loadLimitMs, whileLoading } from '../../user-code/load-limit.js';
import { slowLoadHint } from '../../user-code/lock-file.js';
import { LockbenchError, type CallPlan } from '../../contract/index.js';
import {
  background,
  type Answer,
  type HandlerFacts,
  type Loaded,
  type Owner,
  type PendingTimer,
  type Task,
} from './app/protocol.js';
import { Undecided, Untestable } from './gates/gate.js';
import { failureOf, type LaterCall, type Run, type Step, type UnitState } from './record.js';
import type { Actor } from './lanes.js';
import { Scheduler } from './scheduler.js';
import type { CallServers, CallsPlan } from './servers.js';
import { App, Stage } from './stage.js';
import { appCallsIn, ids as usualIds, isCallBurst, letterOf, type AppTestCase } from './test-case.js';
import { StartState } from './start-state.js';
import { setupError, thrownText, withOutput } from '../../user-code/app-errors.js';
import { placeText } from '../../user-code/user-code.js';
import { unmatched } from './rule/difference.js';

export interface TestCaseOptions {
  /** True if the file's `check` must not run. Default: false */
  readonly skipsCheck?: boolean;
  /** Runs only these callers, one after the other. Default: all calls at once */
  readonly order?: readonly number[];
  /** With `order`: runs single calls and jobs. Of those that can start, the first one in this list comes next. */
  readonly units?: readonly string[];
  /** With `units`: those that do not run. */
  readonly skipped?: readonly string[];
  /** With `units`: true to record the state before each unit. Default: false */
  readonly recordsStates?: boolean;
  /** True to record the leases that end while a call works. Default: false */
  readonly findsLeases?: boolean;
  /** Extra calls to run after the test case, to reveal what it has left behind. Default: none */
  readonly later?: readonly CallPlan[];
  /** True to find the source line of each step. Default: false */
  readonly isTraced?: boolean;
  /** A key to delete before the later calls. */
  readonly deleted?: string;
  /** True to record the rows and keys after the later calls. Default: before them */
  readonly seesLater?: boolean;
  /** Sets the clocks ahead by this time in ms, and lets each step take a few ms. This reveals which values depend on time. */
  readonly aheadMs?: number;
  /** Chooses the random numbers of the calls. Default: 0 */
  readonly seed?: number;
  /** True to start the sequences of PostgreSQL at other values. This reveals which values come from them. */
  readonly shiftsSequences?: boolean;
}

const lateStartMs = 3000;
const slowStepMs = 3;
const backgroundMs = 65_000;
const mostBackgroundTimers = 150;

/** A job of a queue was kept from a file or a program. Earlier runs cannot be compared with those that lack such jobs. */
export class JobStopped extends Error {}

/** Repeats `work` until it meets no further job that must be left out. */
export const withoutStoppedJobs = <T>(work: () => Promise<T>): Promise<T> =>
  work().catch((error: unknown) =>
    error instanceof JobStopped ? withoutStoppedJobs(work) : Promise.reject(error as Error),
  );

export class AppRunner {
  loaded: Loaded = { names: [], hasCheck: false, ignore: [] };
  /** True if a call has never ended, so that the processes must be replaced. */
  isSpoiled = false;
  /** Names of the calls that have ended without an error or a status of 500 in some test case. */
  readonly succeeded = new Set<string>();
  /** The tables and keys whose content a call has asked for in some test case, as in `Redis cart:1`. */
  readonly queried = new Set<string>();
  readonly stage: Stage;
  #given: unknown;
  /** The virtual time that `setup` took. Test cases begin after it, so that its rows are not from the future. */
  #setupMs = 0;
  #startState: StartState | null = null;

  constructor(
    private readonly plan: CallsPlan,
    private readonly servers: CallServers,
    signal: AbortSignal,
  ) {
    this.stage = new Stage(servers, signal);
  }

  async open(ids: readonly number[] = usualIds, { isLoadTest = false } = {}): Promise<void> {
    await this.#startApps(async (first) => {
      const loadMs = this.stage.testCaseMs;
      this.stage.begin(null, loadMs);
      const { value, thrown } = await this.#finish(
        first,
        await this.stage.start(first, { kind: 'setup', ids, isLoadTest }),
        'setup',
      );
      if (thrown !== undefined) {
        // The errors of many clients have no frame of the user's code, but the failed request has its line.
        const failed = this.stage.backgroundSteps.findLast(
          ({ result }) => result?.error != null && thrown.text.includes(result.text.slice(0, -1)),
        );
        throw setupError(this.plan.label, {
          ...thrown,
          place: thrown.place ?? failed?.places.map(placeText)[0] ?? null,
        });
      }
      [this.#given, this.#setupMs] = [value, loadMs + this.stage.testCaseMs];
      await this.servers.save();
    });
    if (this.loaded.names.length === 0 && this.stage.jobs.handlers.every(({ kind }) => kind === 'queue'))
      throw new LockbenchError(
        'BAD_PLUGIN',
        `${this.plan.label} has no calls, and lockbench found no cron job or timer in it`,
        `Export calls, as in { calls: { pay: ({ id }) => pay(id) } }, or jobs, as in { jobs: { mailer: () => sendNextMail() } }. See ${documentPath('calls-file.md')}.`,
      );
    const snapshot = this.servers.postgres?.snapshot;
    if (snapshot === undefined) return;
    this.#startState = new StartState(snapshot);
    // Only new sessions get the role that `setup` has chosen.
    this.isSpoiled = await snapshot.hasDefaultRole();
  }

  /**
   * Starts both processes of the app. The second one loads its code immediately, but reaches the servers only after
   * `between` has run, as if it were deployed later.
   */
  async #startApps(between: (first: App) => Promise<void>): Promise<void> {
    const { stage, servers } = this;
    const variables = { ...this.plan.env, ...servers.variables };
    const apps = [new App(variables), new App(variables)] as const;
    const load: Task = {
      kind: 'load',
      file: this.plan.file,
      folder: this.plan.folder,
      servers: [...servers.gates.keys()],
    };
    stage.apps.push(...apps);
    stage.begin();
    apps[1].isFrozen = true;
    const second = stage.start(apps[1], load);
    second.catch(() => {});
    const starting = async (): Promise<void> => {
      this.loaded = (await this.#finish(apps[0], await stage.start(apps[0], load), 'loading the file')).value as Loaded;
      await between(apps[0]);
      const owner = await second;
      apps[1].isFrozen = false;
      await this.#finish(apps[1], owner, 'loading the file');
      await this.#findHandlers(apps);
    };
    await whileLoading(this.plan.label, starting()).catch(async (error: unknown) => {
      // The output is complete only when the process has ended.
      await stage.endApps();
      throw withOutput(error, apps[apps[1].isFrozen ? 0 : 1].child.output);
    });
    for (const connection of servers.postgres?.connections ?? []) connection.keepLocks();
    servers.bypasses = 0;
  }

  /** Chooses the handlers that both processes have. An app can go on starting after its file has loaded, as Nest does. */
  async #findHandlers(apps: readonly App[]): Promise<void> {
    const { stage } = this;
    const ask = async (app: App, names?: readonly string[]): Promise<readonly HandlerFacts[]> => {
      const owner = await stage.start(app, { kind: 'handlers', ...(names && { names }) });
      const { value, error } = await this.#finish(app, owner, 'looking for jobs');
      stage.jobs.whyUnfit ??= error;
      return (value ?? []) as readonly HandlerFacts[];
    };
    const isFirst = stage.jobs.epochMs === 0;
    let names = (isFirst ? await ask(apps[0]!) : stage.jobs.handlers).map(({ name }) => name);
    for (const app of apps)
      for (const untilMs = nowMs() + lateStartMs; ; await delay(20).then(() => stage.rest())) {
        const { extra } = unmatched(
          names,
          (await ask(app)).map(({ name }) => name),
        );
        if (extra.length > 0 && nowMs() < untilMs) continue;
        if (extra.length > 0 && !isFirst) throw new Untestable(`after a new start, the app lacks ${extra[0]}`);
        for (const name of extra) stage.jobs.leftOut.add(`${name}, which starts only in setup`);
        names = [...unmatched(names, extra).extra];
        break;
      }
    const [handlers] = [await ask(apps[0]!, names), await ask(apps[1]!, names)];
    if (isFirst) [stage.jobs.handlers, stage.jobs.epochMs] = [handlers, stage.clockMs];
  }

  /**
   * Runs a task to its end. Before it fires a timer, it waits for a tenth of the timer's delay in real time, because
   * the app may be waiting for something that lockbench cannot see.
   */
  async #finish(app: App, owner: Owner, what: string): Promise<Answer> {
    const { stage } = this;
    const untilMs = nowMs() + loadLimitMs();
    for (let [quietMs, requests] = [nowMs(), stage.requests]; ;) {
      await stage.flow(owner);
      if (stage.answers.has(owner)) return stage.answers.get(owner)!;
      if (stage.crash?.app === app)
        throw new LockbenchError(
          'BAD_PLUGIN',
          `${this.plan.label}: ${what} has ended the process${thrownText(stage.crash.thrown)}`,
        );
      if (nowMs() > untilMs)
        throw new LockbenchError(
          'BAD_PLUGIN',
          `${this.plan.label}: ${what} took longer than ${loadLimitMs() / 1000} s`,
          slowLoadHint,
        );
      if (app.isBusy || stage.requests > requests) [quietMs, requests] = [nowMs(), stage.requests];
      const timer = stage.nextTimer((one) => one !== background || nowMs() > quietMs + 100);
      if (timer !== null && nowMs() - quietMs >= timer.inMs / 10) {
        await stage.fire(timer);
        if (timer.owner !== background) quietMs = nowMs();
      } else {
        await delay(2);
        await stage.stimulate(app, { kind: 'wait' }, owner);
      }
    }
  }

  async #reset(
    { isTraced = false, shiftsSequences = false, seed = 0, aheadMs = 0 }: TestCaseOptions,
    { tick, early }: AppTestCase,
  ): Promise<void> {
    const { stage, servers } = this;
    if (this.isSpoiled) {
      await stage.endApps();
      await servers.postgres?.snapshot.endSessions();
      stage.begin();
      await servers.restore(false);
      await this.#startApps(() => Promise.resolve());
    }
    // Stays true if the test case throws or hangs, so that the next test case gets new processes.
    this.isSpoiled = true;
    stage.callers.clear();
    stage.answers.clear();
    for (const { connection } of stage.lines) connection.release();
    await Promise.all(stage.apps.map((app) => stage.stimulate(app, { kind: 'story', isTraced, tick })));
    await stage.flow();
    const shiftMs = (): number =>
      stage.jobs.handlers[tick ?? -1]?.kind === 'cron'
        ? stage.jobs.epochMs - wallClock().getTime()
        : this.#setupMs + aheadMs;
    const earlyMs = early === undefined ? 0 : stage.jobs.dueMsOf(tick!);
    stage.begin(null, shiftMs() + earlyMs);
    await servers.restore(shiftsSequences);
    stage.begin(seed, shiftMs() + earlyMs);
  }

  /** @param firstProcess The process of the first call. */
  async runTestCase(testCase: AppTestCase, options: TestCaseOptions = {}, firstProcess = 0): Promise<Run> {
    const { stage, servers } = this;
    const { order, aheadMs } = options;
    await this.#reset(options, testCase);
    stage.jobs.begin(testCase, order === undefined && testCase.isCrossed === true);
    const stoppedBefore = stage.jobs.stopped.size;
    // A function or a view can still read the real clock.
    const fromMs = stage.clockMs - (aheadMs ?? 0);
    const actors = testCase.calls.map((call, caller) => ({
      ...call,
      caller,
      // The jobs of a burst of calls have too many orders to be compared.
      ...(isCallBurst(testCase) && { unit: 'call' as const }),
      app: stage.apps[testCase.isOneProcess ? firstProcess : caller]!,
    }));
    const choices: string[][] = [];
    const groups: Iterable<readonly Actor[]> =
      options.units !== undefined
        ? this.#unitsOf(actors, options, choices)
        : (order?.map((caller) => [actors[caller]!]) ?? [actors]);
    const answers: (Answer | null)[] = actors.map(() => null);
    let scheduler = new Scheduler(stage, actors, this.#given, calm);
    let hanging: string | null = null;
    const states: UnitState[] = [];
    for (const group of groups) {
      if (options.recordsStates) states.push(await this.#stateOf(choices.at(-1)!, answers));
      scheduler = new Scheduler(
        stage,
        group,
        this.#given,
        order === undefined
          ? { ...testCase, isTraced: options.isTraced === true }
          : { ...calm, findsLeases: options.findsLeases === true },
        aheadMs === undefined ? 0 : slowStepMs,
      );
      hanging = await scheduler.run();
      for (const [at, owner] of scheduler.owners.entries())
        if (owner !== null) answers[group[at]!.caller] = stage.answers.get(owner) ?? null;
      if (hanging !== null) break;
    }
    if (hanging === null && stage.jobs.stopped.size > stoppedBefore)
      stage.jobs.endedAfterStop.add(testCase.calls[0]!.name);
    this.#noteJobs(stoppedBefore);
    for (const { name, caller } of actors)
      if (answers[caller] != null && failureOf(answers[caller]) === null) this.succeeded.add(name);
    if (servers.bypasses > 0) throw bypassError();
    const { forks, standstills, fault, switchedAt, retriedAt } = scheduler;
    const hasBackground = stage.backgroundSteps.some(
      ({ access }) => access.writes.length > 0 || access.verb === 'effect',
    );
    const seen = {
      states,
      isCutShort: stage.stopped.some((owner) => hasBackground || stage.callers.has(owner)),
      calls: testCase.calls,
      answers,
      choices,
      skipped: options.skipped ?? [],
      expired: scheduler.expired,
      jobs: stage.jobs.all.flatMap(({ unit, handler, lane, owner, isInCall = false }) => {
        const { error = null, value } = stage.answers.get(owner ?? -1) ?? {};
        return owner === null
          ? []
          : { unit, name: stage.jobs.handlers[handler]!.name, lane, error, isJob: value !== false, isInCall };
      }),
      forks: [...forks],
      standstills: [...standstills],
      fault,
      switchedAt,
      retriedAt,
      steps: [...stage.steps],
      trips: [...stage.trips],
      effects: [...stage.effects],
      crash: stage.crash?.error ?? null,
      hasBackground,
      isHolding: stage.lines.some(({ connection }) => connection.isHolding),
      connections: Math.max(
        ...stage.apps.map(({ lines }) => [...lines.values()].filter(({ gate }) => gate === servers.postgres).length),
      ),
      ms: stage.testCaseMs,
    };
    const rows = hanging === null ? await this.#rows() : [];
    const usesSequences = servers.postgres?.snapshot.hasUsedSequences === true;
    if (hanging === null && options.shiftsSequences !== true && options.seed === undefined)
      this.#startState?.check(
        { ...seen, rows },
        order === undefined
          ? null
          : JSON.stringify([
              testCase.calls,
              order,
              testCase.tick,
              testCase.early,
              choices,
              [...stage.jobs.independent],
              stoppedBefore,
              stage.jobs.awaiting.size,
            ]),
      );
    const keys = this.#keys();
    const isWhole = hanging === null && answers.every((one) => one !== null);
    const failedCheck = isWhole ? await this.#check(seen, options) : null;
    const later: LaterCall[] = [];
    if (options.deleted !== undefined) servers.redis?.snapshot.delete(options.deleted);
    for (const call of options.later ?? [])
      if (hanging === null) hanging = await this.#runLater(call, actors.length, later);
    for (const { server, access } of stage.steps)
      for (const name of access.queries) this.queried.add(`${server} ${name}`);
    const data =
      options.seesLater && hanging === null ? { rows: await this.#rows(), keys: this.#keys() } : { rows, keys };
    const clock = [fromMs, stage.clockMs] as const;
    this.isSpoiled = hanging !== null || (stage.apps[0]!.isFrozen && (await scheduler.revive()) !== null);
    return {
      ...seen,
      ...data,
      later,
      failedCheck,
      hanging,
      clock,
      usesSequences: usesSequences || (later.length > 0 && servers.postgres?.snapshot.hasSequences === true),
    };
  }

  async #stateOf(ready: readonly string[], answers: Run['answers']): Promise<UnitState> {
    const { jobs, effects, testCaseMs } = this.stage;
    const contents = new Map(jobs.pending.map((job) => [job.unit, jobs.contentOf(job)]));
    const data = { rows: await this.#rows(), keys: this.#keys(), effects: [...effects], answers: [...answers] };
    return { ...data, ms: testCaseMs, contents: ready.map((unit) => contents.get(unit) ?? unit) };
  }

  /** Records the jobs that have run to their end. Throws if one was stopped. */
  #noteJobs(stoppedBefore: number): void {
    const { jobs, answers, stopped } = this.stage;
    const cut = jobs.all.filter(({ owner }) => stopped.includes(owner!));
    if (jobs.stopped.size > stoppedBefore && cut.some(({ entry }) => entry !== null)) throw new JobStopped();
    if (cut.length > 0) throw new Undecided(jobs.stopped.get(cut[0]!.handler));
    for (const { owner, handler } of jobs.all) {
      const answer = answers.get(owner ?? -1);
      if (answer !== undefined && jobs.ended.get(handler) !== null) jobs.ended.set(handler, answer.error);
    }
  }

  async pendingTimers(): Promise<readonly PendingTimer[]> {
    const app = this.stage.apps[0]!;
    return (await this.#finish(app, await this.stage.start(app, { kind: 'timers' }), 'looking for timers'))
      .value as PendingTimer[];
  }

  /** Yields one call or job after the other, and adds to `choices` which ones could have come instead. */
  *#unitsOf(
    actors: readonly Actor[],
    { units = [], skipped = [] }: TestCaseOptions,
    choices: string[][],
  ): Iterable<readonly Actor[]> {
    const rankOf = (unit: string): number =>
      units.includes(unit) ? units.indexOf(unit) : units.length + Number(unit.endsWith('.tick'));
    for (;;) {
      const all = new Map<string, Actor>([
        ...actors.map((actor) => [letterOf(actor.caller), { ...actor, unit: 'call' }] as const),
        ...this.stage.jobs.pending.map((job) => [job.unit, { ...actors[job.lane]!, unit: job }] as const),
      ]);
      const ready = [...all.keys()].filter(
        (unit) => !skipped.includes(unit) && choices.every(([done]) => done !== unit),
      );
      if (ready.length === 0) return;
      choices.push(ready.sort((a, b) => rankOf(a) - rankOf(b)));
      yield [all.get(ready[0]!)!];
    }
  }

  #keys(): Run['keys'] {
    const [{ jobs }, keys] = [this.stage, this.servers.redis?.snapshot.changes() ?? []];
    for (const { name } of keys.filter(({ isNew, value }) => isNew && Object(value).data !== undefined))
      jobs.fed.add(jobs.handlers.findIndex((one) => one.kind === 'queue' && name.startsWith(one.prefix)));
    jobs.fed.delete(-1);
    return keys.filter(({ name }) => !jobs.isQueueKey(name));
  }

  async #rows(): Promise<Run['rows']> {
    return (
      (await this.servers.postgres?.snapshot.changes().catch((error: unknown) => {
        if ((error as { code?: string }).code !== '55P03') throw error;
        throw new Undecided('a transaction of the app keeps a table locked after its call has ended');
      })) ?? []
    );
  }

  async #check(
    { calls, answers, effects }: Pick<Run, 'calls' | 'answers' | 'effects'>,
    { skipsCheck }: TestCaseOptions,
  ): Promise<string | null> {
    if (!this.loaded.hasCheck || skipsCheck === true) return null;
    const values = answers.map((one) => (one?.error == null ? (one?.value ?? null) : { error: one.error }));
    const app = this.stage.apps.find(({ isFrozen }) => !isFrozen)!;
    const own = appCallsIn({ calls });
    const context = { calls: own, effects, answers: values.slice(0, own.length), given: this.#given };
    return (await this.#finish(app, await this.stage.start(app, { kind: 'check', context }), 'check')).error;
  }

  async #runLater(call: CallPlan, firstCaller: number, later: LaterCall[]): Promise<string | null> {
    const { stage } = this;
    const [effects, steps] = [stage.effects.length, stage.steps.length];
    const answers: Answer[] = [];
    for (const turn of [0, 1]) {
      const actor: Actor = { ...call, caller: firstCaller + turn, app: stage.apps.find(({ isFrozen }) => !isFrozen)! };
      const scheduler = new Scheduler(stage, [actor], this.#given, calm);
      if ((await scheduler.run()) !== null) return call.name;
      answers.push(stage.answers.get(scheduler.owners[0]!)!);
    }
    later.push({ ...call, answers, effects: stage.effects.slice(effects), steps: stage.steps.slice(steps) });
    return null;
  }

  /** Runs a call, then fires background timers for about a virtual minute. Returns the steps of the background work. */
  async watchBackground(call: CallPlan): Promise<readonly Step[]> {
    const { stage } = this;
    // The queries of `check` belong to no call, so they would count as background work.
    await this.runTestCase({ ...calm, calls: [call], isOneProcess: true }, { skipsCheck: true });
    const first = [...stage.backgroundSteps];
    stage.callers.clear();
    await Promise.all(stage.apps.map((app) => stage.stimulate(app, { kind: 'story', isTraced: false })));
    for (
      let left = mostBackgroundTimers;
      left > 0 && stage.testCaseMs < backgroundMs && stage.backgroundSteps.length < 20;
      left -= 1
    ) {
      const timer = stage.nextTimer(() => true);
      if (timer === null || timer.inMs > backgroundMs) break;
      await stage.fire(timer);
    }
    return [...new Set([...first, ...stage.backgroundSteps])];
  }
}

const calm = { switches: [], fault: null } as const;

function bypassError(): LockbenchError {
  return new LockbenchError(
    'BAD_PLAN',
    'a call reaches its server through a native add-on or another program, which lockbench cannot control',
    `Use a client in JavaScript. For Prisma, this is @prisma/adapter-pg. See ${documentPath('calls-rules.md')}.`,
  );
}
