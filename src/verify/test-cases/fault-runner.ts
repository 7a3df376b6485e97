/** Starts and ends the injected faults of one test case, and records when each process was affected. */
import { faultKinds, type FaultKind, type Hit } from './faults.js';
import { majorityOf, type Fate, type TestCaseHistory, type Impairment } from './history.js';
import type { Stage } from './stage.js';
import type { TestCaseFault } from './test-case.js';

interface RunningFault {
  readonly plan: TestCaseFault;
  readonly kind: FaultKind;
  readonly fromMs: number;
  readonly ends: (() => void)[];
  /** True if the fault takes down only a minority of the servers, so the lock should keep working. */
  isMinor: boolean;
}

/** Tracks a disconnected process, which counts as affected by the fault until it has reopened its connections. */
interface Reconnection {
  readonly server: number;
  readonly impairment: Impairment;
  missing: number;
}

/** Time in ms allowed for the handshake on a new connection. */
const greetingMs = 30;
/**
 * Timeout in ms for a process to reopen all its connections, counted from its next command. After the timeout, the
 * process counts as recovered.
 */
const restMs = 10_000;
/** A permanent fault ends after this many lock calls. Some bugs appear only after several failed calls. */
const mostCalls = 8;

export interface FaultListener {
  began(kind: FaultKind): void;
  ended(): void;
  die(process: number): void;
}

export class FaultRunner {
  readonly #running = new Set<RunningFault>();
  readonly #cuts = new Set<{ readonly processes: readonly number[]; readonly servers: readonly number[] }>();
  readonly #refused = new Set<{ readonly process: number }>();
  readonly #reconnections = new Map<number, Set<Reconnection>>();

  constructor(
    private readonly plans: readonly TestCaseFault[],
    private readonly processes: readonly number[],
    private readonly history: TestCaseHistory,
    private readonly stage: Stage,
    private readonly listener: FaultListener,
  ) {}

  get isRunning(): boolean {
    return this.#running.size > 0;
  }

  /** True while a fault is active that could stop even a correct lock from working. */
  get isBlocking(): boolean {
    return [...this.#running].some(({ isMinor }) => !isMinor);
  }

  /** Starts the faults that are scheduled before the lock is loaded (`load`) or before its first call (`start`). */
  beginAt(moment: 'load' | 'start'): void {
    for (const plan of this.plans)
      if (plan.step === 0 && faultKinds[plan.kind]!.at.includes(moment)) this.#begin(plan, null);
  }

  /**
   * Injects the fault that is scheduled for this step, if any. Returns its effect on the command, such as a lost reply.
   * @param server The server that receives the command. Null if the step is the start of a job.
   */
  step(process: number, step: number, server: number | null): { readonly fate: Fate | null; readonly forMs: number } {
    const plan = this.plans.find((one) => one.process === process && one.step === step);
    const isPossible = plan !== undefined && faultKinds[plan.kind]!.at.includes(server === null ? 'job' : 'command');
    const fate = isPossible ? this.#begin(plan, server) : null;
    if (server === null || fate !== null) return { fate, forMs: plan?.forMs ?? 0 };
    if (this.#isCut(process, server)) return { fate: 'lose-command', forMs: 0 };
    for (const one of this.#reconnections.get(process) ?? [])
      if (one.server === server) one.impairment.untilMs = Math.min(one.impairment.untilMs, this.stage.nowMs() + restMs);
    return { fate: [...this.#refused].some((one) => one.process === process) ? 'refuse' : null, forMs: 0 };
  }

  /** Handles a connection attempt. Returns false if a fault blocks the network between the process and the server. */
  connects(process: number, server: number): boolean {
    if (this.#isCut(process, server)) return false;
    const waiting = this.#reconnections.get(process);
    for (const one of waiting ?? []) {
      if (one.server !== server || (one.missing -= 1) > 0) continue;
      one.impairment.untilMs = Math.min(one.impairment.untilMs, this.stage.nowMs() + greetingMs);
      waiting!.delete(one);
    }
    return true;
  }

  /**
   * Ends long faults early when the affected clients have finished or given up.
   * @param isDone Returns whether all clients of a process have finished. Pass null to check all processes.
   */
  review(isDone: (process: number | null) => boolean): void {
    for (const fault of this.#running) {
      const { process } = fault.plan;
      const hasGivenUp = (): boolean =>
        isDone(process) ||
        this.history.calls.filter((call) => call.process === process && call.calledMs > fault.fromMs).length >
          mostCalls;
      if (fault.kind.isForGood === true ? hasGivenUp() : fault.isMinor && isDone(null)) this.#end(fault);
    }
  }

  #isCut(process: number, server: number): boolean {
    for (const { processes, servers } of this.#cuts)
      if (processes.includes(process) && servers.includes(server)) return true;
    return false;
  }

  #begin(plan: TestCaseFault, at: number | null): Fate | null {
    const { history, stage, listener } = this;
    const { facts } = history;
    const kind = faultKinds[plan.kind]!;
    // Default to the middle server, such as the third of five. Both sides of a `bare-majority` partition can reach it.
    const middle = majorityOf(facts.servers) - 1;
    const shard = facts.isSharded && history.requests.findLast(({ process }) => process === plan.process);
    const server = at ?? (shard ? shard.server : middle);
    const fault: RunningFault = { plan, kind, fromMs: stage.nowMs(), ends: [], isMinor: false };
    history.faults.push({ ...plan, atMs: fault.fromMs, server });
    this.#running.add(fault);
    const fate = kind.begin(this.#hitOf(fault, server)) ?? null;
    // Clock faults need no timer, because their `forMs` is a clock offset and not a duration.
    if (kind.at.includes('load')) this.#end(fault);
    else stage.after(plan.forMs, () => this.#end(fault));
    if (plan.step > 0) listener.began(kind);
    return fate;
  }

  #end(fault: RunningFault): void {
    if (!this.#running.delete(fault)) return;
    // A cleanup function may append more functions to the array, and this loop runs those too.
    for (const run of fault.ends) run();
    this.listener.ended();
  }

  #hitOf(fault: RunningFault, server: number): Hit {
    const { history, stage } = this;
    const { process, forMs } = fault.plan;
    const atEnd = (run: () => void): void => void fault.ends.push(run);
    const record = (one: number, kind: Impairment['kind']): Impairment => {
      const impairment = { process: one, kind, fromMs: stage.nowMs(), untilMs: Infinity };
      history.impairments.push(impairment);
      return impairment;
    };
    const impair: Hit['impair'] = (kind, processes = [process]) => {
      for (const impairment of processes.map((one) => record(one, kind)))
        atEnd(() => (impairment.untilMs = stage.nowMs()));
    };
    const awaitConnections = (impairment: Impairment, to: number, missing: number): void => {
      this.#reconnections.getOrInsert(impairment.process, new Set()).add({ server: to, impairment, missing });
    };
    return {
      process,
      server,
      forMs,
      stage,
      facts: history.facts,
      everyProcess: this.processes,
      everyServer: Array.from({ length: history.facts.servers }, (_, at) => at),
      atEnd,
      impair,
      die: () => this.listener.die(process),
      breaks(kind) {
        if (kind !== undefined) impair(kind);
        awaitConnections(record(process, 'connection'), server, 1);
      },
      cut: (processes, servers, kind) => {
        const cut = { processes, servers };
        fault.isMinor = kind === 'minority';
        this.#cuts.add(cut);
        atEnd(() => this.#cuts.delete(cut));
        for (const one of processes)
          for (const to of servers) awaitConnections(record(one, kind ?? 'connection'), to, stage.disconnect(one, to));
      },
      refuseAll: () => {
        const refused = { process };
        impair('server');
        this.#refused.add(refused);
        atEnd(() => this.#refused.delete(refused));
      },
    };
  }
}
