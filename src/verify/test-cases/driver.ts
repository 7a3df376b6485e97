/**
 * Runs one test case against a lock and records the events. There are three kinds of clients:
 * - Planned clients start at fixed times and retry until they get the lock.
 * - Rivals try to take the lock at risky moments, such as the start of a fault.
 * - Final clients run after the last fault and check that the lock still works.
 */
import { seededRandom, type Random } from '../../base/random.js';
import type { LockError } from '../../user-code/user-code.js';
import type { CallEvent } from './call.js';
import { lastMomentMs } from './faults.js';
import { FaultRunner } from './fault-runner.js';
import {
  knowsWriters,
  type Call,
  type Fate,
  type TestCaseHistory,
  type Job,
  type LockProfile,
  type Request,
  type Sender,
} from './history.js';
import { areFollowers } from './election.js';
import { patienceOf } from './progress.js';
import { KeyRecorder, signatureOf } from './recorder.js';
import type { Stage, StageListener } from './stage.js';
import type { ClientPlan, TestCase } from './test-case.js';
import { isUnexpectedError } from './error-reply.js';

interface Client {
  /** A letter, given at the first call of the client. */
  name: string | null;
  readonly role: 'planned' | 'rival' | 'last';
  plan: ClientPlan;
  /** `new`: the client's start time has not come yet. `idle`: a rival that is not needed at the moment. */
  state: 'new' | 'idle' | 'calling' | 'sleeping' | 'done';
  call: Call | null;
  sinceMs: number;
  refusals: number;
  jobs: number;
  stopSleep: () => void;
}

/** Time in ms that a new process gets to connect before its clients request the lock. */
const warmUpMs = 30;
const rivalJobMs = 600;
const mostRivalJobs = 2;
const lastJobMs = 50;
/** After this many failed attempts to get the lock, a client doubles its retry delay each time. */
const quickRefusals = 12;

export class TestCaseDriver implements StageListener {
  readonly history: TestCaseHistory;
  isOver = false;
  onEnd: () => void = () => {};
  /** Called when the first client has acquired the lock (`held`), and when it has finished its work (`left`). */
  onFirstJob: (moment: 'held' | 'left') => void = () => {};
  readonly #clients: Client[];
  readonly #faults: FaultRunner;
  readonly #keys: KeyRecorder;
  readonly #random: Random;
  /** Callbacks that wait for a process to start, by process number. The value is null once the process runs. */
  readonly #starting = new Map<number, (() => void)[] | null>();
  readonly #dead = new Set<number>();
  readonly #steps = new Map<number, number>();
  readonly #working = new Set<Job>();
  /** Functions that cancel the expiry timer of each lock. */
  readonly #stopExpiry: (() => void)[] = [];
  #stopWatch: () => void = () => {};
  #hasLastClients: boolean;
  #hasCalled = false;
  /** Time of the last activity, such as a job event or the end of a fault. The idle timeout counts from here. */
  #busyMs: number;
  #extendedMs = -Infinity;

  /** @param isProbe True to only observe the lock, and skip the final check that it still works. */
  constructor(
    private readonly testCase: TestCase,
    facts: LockProfile,
    private readonly stage: Stage,
    isProbe = false,
  ) {
    const startMs = stage.nowMs();
    const lists = {
      calls: [],
      jobs: [],
      requests: [],
      observed: [],
      keys: [],
      writes: [],
      seenTakenMs: [],
      starts: new Map(),
      impairments: [],
      deaths: [],
      waiters: [],
      steps: [],
      agings: [],
      leftKeys: [],
      faults: [],
    };
    this.history = {
      facts,
      ttlMs: testCase.ttlMs,
      isVirtual: stage.isVirtual,
      startMs,
      endMs: Infinity,
      isCutShort: false,
      ...lists,
    };
    const rivals = testCase.rivals.map((process) => ({ process, atMs: 0, jobMs: rivalJobMs }));
    this.#clients = [...testCase.clients, ...rivals].map((plan, at) =>
      clientOf(at < testCase.clients.length ? 'planned' : 'rival', plan),
    );
    this.#hasLastClients = isProbe;
    this.#busyMs = startMs;
    this.#random = seededRandom(testCase.seed, 'clients');
    this.#keys = new KeyRecorder(this.history);
    this.#faults = new FaultRunner(testCase.faults, processesOf(testCase), this.history, stage, {
      began: ({ rival }) => {
        // A lock that ends with its connection can be free while its job still runs.
        const isForced = rival === 'always' || this.history.facts.endsWithConnection === true;
        if (rival !== 'never') this.#after(1, () => this.#wakeRival(0, isForced));
      },
      ended: () => this.#review(true),
      die: (process) => this.#after(0, () => this.#die(process, null)),
    });
  }

  /** Time in ms since the last activity. Zero while a client works or a fault blocks the lock. */
  get idleMs(): number {
    const isBusy =
      [...this.#working].some(({ leftMs }) => leftMs === Infinity) ||
      this.#faults.isBlocking ||
      this.#clients.some(({ role, state }) => role === 'planned' && state === 'new');
    return isBusy ? 0 : this.stage.nowMs() - this.#busyMs;
  }

  /** True if a client has waited long for an unused lock. False again once the lock's timestamps are backdated. */
  get isStalled(): boolean {
    const { idleMs, history } = this;
    const isAged = (history.agings.at(-1)?.atMs ?? -Infinity) > this.#busyMs;
    const isWaiting = this.#clients.some(({ state, call }) => /calling|sleeping/.test(state) && call?.hasJob === false);
    return isWaiting && !isAged && idleMs > 0.35 * patienceOf(history);
  }

  /** Wakes the waiting clients and resets their retry backoff. */
  askAgain(): void {
    for (const client of this.#clients.filter(({ call }) => call !== null)) {
      client.refusals = 0;
      if (client.state === 'sleeping') this.#sleep(client, 0);
    }
  }

  begin(): void {
    this.#faults.beginAt('load');
    const rivals = this.#clients.filter(({ role }) => role === 'rival');
    // Start only one rival's process in advance. Starting is slow, and the other rivals are rarely needed.
    if (rivals.length > 0) this.#inProcess(rivals[0]!.plan.process, () => {});
    for (const client of this.#clients.filter(({ role }) => role === 'planned'))
      this.#after(client.plan.atMs, () => {
        if (client.state === 'done') return;
        client.state = 'sleeping';
        this.#busyMs = this.stage.nowMs();
        const isRunning = this.#starting.get(client.plan.process) === null && client.plan.atMs > 0;
        this.#inProcess(client.plan.process, () => this.#after(isRunning ? 0 : warmUpMs, () => this.#ask(client)));
        this.#review();
      });
  }

  end(isCutShort = false): void {
    if (this.isOver) return;
    this.isOver = true;
    Object.assign(this.history, { endMs: this.stage.nowMs(), isCutShort });
    for (const { state, call, sinceMs, plan } of this.#clients)
      if (state !== 'done' && state !== 'idle' && call?.hasJob === false && plan.once !== true)
        this.history.waiters.push({ call, sinceMs });
    this.onEnd();
  }

  opened(process: number): void {
    const waiting = this.#starting.get(process) ?? [];
    this.#starting.set(process, null);
    for (const run of waiting) this.#after(0, run);
  }

  crashed(process: number, error: LockError): void {
    if (!this.isOver) this.#die(process, error);
  }

  connects(process: number, server: number): boolean {
    return this.#faults.connects(process, server);
  }

  greeted(reply: string): void {
    if (isUnexpectedError(reply)) this.history.handshakeError = reply;
  }

  stalled(process: number, fromMs: number, untilMs: number): void {
    if (!this.isOver) this.history.impairments.push({ process, fromMs, untilMs, kind: 'pause' });
  }

  observed(process: number, atMs: number, text: string): void {
    if (!this.isOver) this.history.observed.push({ process, atMs, text });
  }

  arrives(
    process: number,
    server: number,
    commands: Request['commands'],
    sender: Sender,
    known?: Fate,
  ): { request: Request; forMs: number } {
    const atMs = this.stage.nowMs();
    const signature = signatureOf(commands);
    const request: Request = {
      atMs,
      process,
      server,
      commands,
      signature,
      sender,
      fate: known ?? null,
      answers: [],
      executedMs: Infinity,
    };
    if (this.isOver) return { request, forMs: 0 };
    this.history.requests.push(request);
    if (known !== undefined || !this.#steps.has(process) || this.#dead.has(process)) return { request, forMs: 0 };
    const { fate, forMs } = this.#step(process, request);
    request.fate = fate;
    return { request, forMs };
  }

  sawKey(lock: number, server: number, value: string | null, endMs: number, request: Request | null): void {
    if (this.isOver) return;
    const nowMs = this.stage.nowMs();
    const wasTaken = this.#keys.freeMs(lock) > nowMs;
    const state = this.#keys.saw(nowMs, lock, server, value, endMs, request);
    if (!this.stage.isVirtual && value !== null && this.#keys.freeMs(lock) > nowMs)
      this.history.seenTakenMs.push(nowMs);
    if (state === null) return;
    if (state.change === 'extended') this.#extendedMs = nowMs;
    const leftMs = this.#keys.freeMs(lock) - nowMs;
    this.#stopExpiry[lock]?.();
    // Wait 2 ms longer, because Redis deletes a key only in the millisecond after its expiry.
    if (leftMs < Infinity && (leftMs > 0 || wasTaken))
      this.#stopExpiry[lock] = this.#after(leftMs > 0 ? leftMs + 2 : 0, () => this.#freed(lock));
  }

  #after(ms: number, run: () => void): () => void {
    return this.stage.after(ms, () => {
      if (!this.isOver) run();
    });
  }

  #inProcess(process: number, run: () => void): void {
    const waiting = this.#starting.get(process);
    if (waiting === null) return run();
    if (waiting !== undefined) return void waiting.push(run);
    this.#starting.set(process, [run]);
    this.history.starts.set(process, this.stage.nowMs());
    this.stage.start(process);
  }

  #step(process: number, request: Request | null): ReturnType<FaultRunner['step']> {
    const number = (this.#steps.get(process) ?? 0) + 1;
    const atMs = this.stage.nowMs();
    this.#steps.set(process, number);
    const owner = this.#keys.owner(0, request?.server ?? 0, atMs);
    let situation = owner === null ? 'free' : owner === process ? 'own' : 'other';
    for (const { plan, state, call } of this.#clients)
      if (plan.process === process && state === 'calling')
        situation += !call!.hasJob
          ? ' asks'
          : [...this.#working].some((job) => job.call === call)
            ? ' works'
            : ' releases';
    this.history.steps.push({ process, number, atMs, request, situation });
    return this.#faults.step(process, number, request?.server ?? null);
  }

  #isFree(lock: number): boolean {
    return !knowsWriters(this.history, lock) || this.#keys.freeMs(lock) <= this.stage.nowMs();
  }

  #isWorking(lock: number, role?: Client['role']): boolean {
    const isOf = ({ call }: Job): boolean => this.#clients.some((one) => one.call === call && one.role === role);
    return [...this.#working].some((job) => job.call.lock === lock && (role === undefined || isOf(job)));
  }

  #freed(lock: number): void {
    for (const client of this.#clients)
      if (client.state === 'sleeping' && client.call?.lock === lock && this.stage.nowMs() - client.call.returnedMs > 10)
        this.#sleep(client, 5 * this.#random());
    const isReleasing = this.#clients.some(
      ({ role, state, call }) => role === 'rival' && state === 'calling' && call!.hasJob,
    );
    const isAtRisk = this.#isWorking(lock) || (this.#faults.isRunning && !this.#isQuiet);
    if (this.#isWorking(lock, 'rival') || (isAtRisk && !isReleasing)) this.#wakeRival(lock, false);
  }

  /** True if the only faults so far are `slow-answer`. Base cases use this fault only to control the timing. */
  get #isQuiet(): boolean {
    return this.history.faults.every(({ kind }) => kind === 'slow-answer');
  }

  #wakeRival(lock: number, isForced: boolean): void {
    if (!isForced && !this.#isFree(lock)) return;
    const nowMs = this.stage.nowMs();
    const rivals = this.#clients.filter(({ role }) => role === 'rival');
    // Wakes no rival if another one has requested the lock in the last 5 ms.
    if (rivals.some(({ state, call, sinceMs }) => state !== 'idle' && call?.hasJob !== true && sinceMs > nowMs - 5))
      return;
    const rival = rivals.find(({ state }) => state === 'idle');
    if (rival === undefined) return;
    Object.assign(rival, { plan: { ...rival.plan, lock }, state: 'sleeping', call: null, sinceMs: nowMs, refusals: 0 });
    this.#inProcess(rival.plan.process, () => this.#ask(rival));
  }

  #sleep(client: Client, ms: number): void {
    client.stopSleep();
    client.state = 'sleeping';
    client.stopSleep = this.#after(ms, () => this.#ask(client));
  }

  #ask(client: Client): void {
    if (client.state === 'done') return;
    if (!this.#hasCalled) this.#faults.beginAt('start');
    this.#hasCalled = true;
    const name = (client.name ??= String.fromCharCode(65 + this.#clients.filter((one) => one.name !== null).length));
    const { role, plan } = client;
    const { process, lock = 0, jobMs, end } = plan;
    const { leaseMs } = this.history.facts;
    const call: Call = {
      client: name,
      process,
      lock,
      isLast: role === 'last',
      calledMs: this.stage.nowMs(),
      returnedMs: Infinity,
      hasJob: false,
      error: null,
    };
    if (client.call === null) client.sinceMs = call.calledMs;
    Object.assign(client, { state: 'calling', call });
    this.history.calls.push(call);
    // Start counting commands at the first lock call. Commands before it only set up the connection.
    if (!this.#steps.has(process)) this.#steps.set(process, 0);
    const jobs: Job[] = [];
    const order = {
      ttlMs: this.testCase.ttlMs,
      waitMs: role === 'planned' && plan.once !== true ? 2 * leaseMs : 0,
      // Make the job longer if its process will be killed, so that the job cannot finish first.
      jobMs: end === 'dies' ? jobMs + leaseMs : jobMs,
      fails: end === 'fails',
      extendAfterMs: plan.extendEveryMs ?? extendIntervalMs(plan, this.testCase.ttlMs),
    };
    this.stage.call(process, name, lock, order, (event) => {
      if (!this.isOver && !this.#dead.has(process)) this.#heard(client, call, jobs, event);
    });
  }

  #heard(client: Client, call: Call, jobs: Job[], event: CallEvent): void {
    const { atMs } = event;
    if (event.kind === 'failed') return void (jobs[event.job].failure ??= event.failure);
    if (event.kind === 'returned') {
      Object.assign(call, { returnedMs: atMs, error: event.error });
      // Remove stopped jobs here, because a job sends no `left` event after a failed `extend`.
      for (const job of jobs) if (job.leftMs < Infinity) this.#working.delete(job);
      if (client.call === call) this.#returned(client, call);
    } else if (event.kind === 'entered') {
      const job = {
        call,
        enteredMs: atMs,
        leftMs: Infinity,
        hasFailed: false,
        isAborted: false,
        fence: event.fence,
        doubtful: event.doubtful,
        reportedMs: event.reportedMs,
        extensions: [],
        failure: null,
      };
      jobs[event.job] = job;
      this.#entered(client, job);
    } else {
      const job = jobs[event.job]!;
      if (event.kind === 'extended')
        job.extensions.push({ calledMs: job.leftMs, returnedMs: atMs, reportedMs: event.reportedMs });
      job.leftMs = event.kind === 'extended' ? Infinity : atMs;
      if (event.kind === 'left') {
        job.hasFailed = event.hasFailed;
        job.isAborted = event.isAborted;
        if (job === this.history.jobs[0]) this.onFirstJob('left');
        this.#working.delete(job);
      }
    }
    this.#review(event.kind !== 'returned');
  }

  #entered(client: Client, job: Job): void {
    const { call } = job;
    call.hasJob = true;
    client.jobs += 1;
    if (this.history.jobs.push(job) === 1) this.onFirstJob('held');
    this.#working.add(job);
    if (client.plan.end === 'dies') this.#after(client.plan.jobMs, () => this.#die(call.process, null));
    this.#step(call.process, null);
    // Wait briefly, because with several servers some of the holder's writes may not have arrived yet.
    this.#after(3, () => {
      if (this.#working.has(job)) this.#wakeRival(call.lock, false);
    });
  }

  #returned(client: Client, { hasJob, lock }: Call): void {
    const { leaseMs } = this.history.facts;
    const refusals = (client.refusals += 1);
    const backOff = (firstMs: number): number =>
      Math.min(firstMs * 2 ** Math.max(0, refusals - quickRefusals), patienceOf(this.history) / 4);
    if (client.role !== 'rival') {
      if (hasJob || client.plan.once === true) client.state = 'done';
      // Some buggy locks extend the lease on every failed acquire. Retry without backoff to expose this bug.
      else if (this.#isExtended && this.#working.size === 0) this.#sleep(client, 0.6 * leaseMs);
      else this.#sleep(client, backOff((knowsWriters(this.history, lock) ? 0.3 : 0.1) * leaseMs));
    } else if (hasJob) client.state = client.jobs < mostRivalJobs ? 'idle' : 'done';
    else if (knowsWriters(this.history, lock))
      // Retry, because the first attempts can fail while the client is still connecting.
      if (this.#isFree(lock) && refusals < 7) this.#sleep(client, 5 * 2 ** refusals);
      else client.state = 'idle';
    else if (this.#isWorking(lock) || this.#faults.isBlocking)
      this.#sleep(client, refusals < 40 ? 100 + 0.01 * leaseMs : leaseMs);
    else client.state = 'idle';
  }

  #die(process: number, error: LockError | null): void {
    if (this.#dead.has(process)) return;
    const atMs = this.stage.nowMs();
    this.#dead.add(process);
    this.history.deaths.push({ process, atMs, error });
    for (const job of this.#working)
      if (job.call.process === process) {
        job.leftMs = Math.min(job.leftMs, atMs);
        this.#working.delete(job);
      }
    for (const client of this.#clients) if (client.plan.process === process) client.state = 'done';
    this.stage.kill(process);
    this.#review(true);
  }

  get #isExtended(): boolean {
    return this.#extendedMs > Math.max(this.#busyMs, this.stage.nowMs() - 2 * this.history.facts.leaseMs);
  }

  /**
   * Updates the test after an event. May end faults and start the final clients. Restarts the idle timer.
   * @param isProgress True to reset the idle time to zero.
   */
  #review(isProgress = false): void {
    if (isProgress) this.#busyMs = this.stage.nowMs();
    const isDone = (process: number | null): boolean =>
      this.#clients.every(
        ({ role, state, plan }) => role !== 'planned' || state === 'done' || (process ?? plan.process) !== plan.process,
      );
    this.#faults.review(isDone);
    if (!this.#hasLastClients && isDone(null) && !this.#faults.isRunning) this.#addLastClients();
    this.#watchFrom(this.stage.nowMs());
  }

  /**
   * Adds the clients that check at the end whether the lock still works. The first process and each process that had a
   * fault get one client. At least two processes are used if possible.
   */
  #addLastClients(): void {
    this.#hasLastClients = true;
    const { testCase, history } = this;
    const alive = processesOf(testCase).filter((process) => !this.#dead.has(process));
    const involved = [...history.faults, testCase.clients[0]!]
      .map(({ process }) => process)
      .filter((one) => alive.includes(one));
    const chosen = new Set(involved);
    for (const process of alive) if (chosen.size < 2) chosen.add(process);
    for (const [at, process] of [...chosen].entries()) {
      const client = clientOf('last', { process, atMs: 0, jobMs: lastJobMs });
      this.#clients.push(client);
      const askWhenFree = (): void => {
        const leftMs = this.#keys.freeMs(0) - this.stage.nowMs();
        // Wait until the lock is free. Otherwise the client could poll the server thousands of times.
        const waits = !this.#isFree(0) && leftMs < Infinity && !(at === 0 && this.#isWorking(0));
        if (waits) this.#after(Math.min(leftMs + 2, Math.max(rivalJobMs, leftMs / 8)), askWhenFree);
        else this.#inProcess(process, () => this.#ask(client));
      };
      this.#after(lastJobMs + 8 * lastJobMs * at, askWhenFree);
    }
  }

  /** True if only the followers of an idle leader wait. They may do so forever, so a longer test would show nothing. */
  get #hasOnlyFollowers(): boolean {
    const { history, stage } = this;
    if (history.facts.isLeaderElection !== true || this.idleMs < 3 * history.facts.leaseMs) return false;
    const open = this.#clients.filter(({ state }) => state !== 'done' && state !== 'idle');
    const processes = open.map(({ plan }) => plan.process);
    return areFollowers(history, processes, stage.nowMs());
  }

  /** Starts the idle timer that ends the test when all clients are done or have waited too long. */
  #watchFrom(eventMs: number): void {
    const { history, stage } = this;
    const { leaseMs } = history.facts;
    // Time to wait after the last client, so that any timers the lock has left running can still fire.
    const tailMs = stage.isVirtual ? 1.5 * leaseMs : 400;
    const check = (): void => {
      const { idleMs } = this;
      const nowMs = stage.nowMs();
      const open = this.#clients.filter(({ state }) => state !== 'done' && state !== 'idle');
      if (this.#hasOnlyFollowers) {
        for (const client of open.filter(({ call }) => call?.hasJob === false)) client.state = 'done';
        return this.end();
      }
      const patienceMs = patienceOf(history);
      const isAsking = (history.requests.at(-2)?.atMs ?? 0) > nowMs - patienceMs / 2;
      const isImpaired = ({ plan }: Client): boolean =>
        history.impairments.some(
          ({ process, untilMs, kind }) => process === plan.process && untilMs > nowMs && kind !== 'minority',
        );
      // Allow more time after a long wait, because a lock with retry backoff sleeps longer and longer.
      const waitedMs = this.#busyMs - Math.min(this.#busyMs, ...open.map(({ sinceMs }) => sinceMs));
      const isHopeless =
        isAsking || open.every(isImpaired) || !stage.isVirtual || idleMs >= 6 * patienceMs + 3 * waitedMs;
      if (open.length === 0 && !this.#isExtended ? idleMs >= tailMs : idleMs >= patienceMs && isHopeless)
        return this.end();
      this.#stopWatch = this.#after(stage.isVirtual ? Math.max(tailMs, (nowMs - eventMs) / 8) : 100, check);
    };
    this.#stopWatch();
    // After the idle timeout, run the check without delay. Otherwise each retry would postpone the end of the test.
    const isDue = this.idleMs >= patienceOf(history) || this.#hasOnlyFollowers;
    this.#stopWatch = this.#after(isDue ? 0 : tailMs, check);
  }
}

/** Returns null if the client never extends. No `early` call coincides with the expiry of the first lease. */
function extendIntervalMs(plan: ClientPlan, ttlMs: number): number | null {
  if (plan.extends === undefined) return null;
  return plan.extends === 'early' ? 0.4 * ttlMs : ttlMs - lastMomentMs;
}

function clientOf(role: Client['role'], plan: ClientPlan): Client {
  const state = role === 'rival' ? 'idle' : 'new';
  return { name: null, role, plan, state, call: null, sinceMs: Infinity, refusals: 0, jobs: 0, stopSleep() {} };
}

/** Returns the process numbers of a test case. Includes one spare process, in case all the others crash. */
export function processesOf({ clients, rivals }: TestCase): readonly number[] {
  const named = [...new Set([...clients.map(({ process }) => process), ...rivals])];
  const hasSpare = rivals.some((process) => clients.every((client) => client.process !== process));
  return hasSpare ? named : [...named, Math.max(...named) + 1];
}
