/**
 * Injects faults when a client reaches a given event, for example when it gets a lock. While no fault is scheduled,
 * clients only read the flag `active`, so the overhead is small.
 */
import type { ContenderAction, FaultEvent, Grant, Resource } from '../../contract/index.js';
import { nowMs, nowNs } from '../../base/clock.js';
import { afterTurnEnd } from '../../base/event-loop-turn.js';
import type { LeaseGuard } from './guard.js';
import type { TraceRecorder } from './trace-recorder.js';
import type { Port, FaultTarget, ToWorker, WorkerTask } from './protocol.js';
import { takeTicket, takeWakeUp } from './ticket.js';

type ArmMessage = Extract<ToWorker, { kind: 'arm' }>;

interface ArmedFault extends ArmMessage {
  /** Number of matching events left until the fault is injected. 1 means that the next event triggers it. */
  left: number;
}

export interface Subject {
  readonly contender: number;
  readonly key: number;
  /** The lock that the client holds. Null while the client is waiting for the lock. */
  readonly grant: Grant | null;
  /** Token that the client has sent to request the lock. Null if the token is not known. */
  readonly asked?: string | null;
  /** Only at the event `acquire-sent`. */
  readonly attempt?: Attempt;
}

interface Attempt {
  readonly isRetry: boolean;
  /** True if a client is inside the lock. A worker process knows only its own clients. */
  readonly isHeld: boolean;
  /** True if this client's previous attempt has failed. */
  readonly wasRefused: boolean;
}

/** For this many ms after a release, a worker process assumes that no other process has acquired the lock yet. */
const justReleasedMs = 50;

export interface FaultActions {
  /** Stalls this worker, until `isWoken` returns true at the latest. */
  block(ms: number, isWoken: () => boolean): void;
  /** Simulates a crash: saves all records, and then kills this process. */
  crash(id: number, hit: FaultTarget): void;
}

interface FiredFault {
  readonly id: number;
  readonly contender: number;
  /**
   * When the fault ends:
   * - `acquire`: when the client's acquire call returns
   * - `grant`: when the client has released the lock
   */
  readonly ends: 'acquire' | 'grant';
  /** How long the fault paused the client, in ms. Null until the pause has ended. */
  stoodStillMs: number | null;
  outcome: string | null;
  readonly guard: LeaseGuard | null;
}

export class Triggers {
  active = false;
  #armed: ArmedFault[] = [];
  #fired: FiredFault[] = [];
  #releasedMs = -Infinity;

  constructor(
    private readonly worker: Pick<WorkerTask, 'index' | 'plan' | 'strategy'>,
    private readonly port: Pick<Port, 'sendNow'>,
    private readonly recorder: TraceRecorder | null,
    private readonly actions: FaultActions,
  ) {}

  arm(message: ArmMessage): void {
    this.#armed.push({ ...message, left: message.nth });
    this.active = true;
  }

  /** Cancels a scheduled fault injection. Does nothing if the fault has already been injected. */
  disarm(id: number): void {
    const armed = this.#armed.find((one) => one.id === id);
    if (armed === undefined) return;
    this.#armed = this.#armed.filter((one) => one !== armed);
    this.port.sendNow({ kind: 'disarmed', id });
    this.#updateActive();
  }

  get waitsForFreeKey(): boolean {
    return this.#armed.some(({ action }) => needsFreeKey(action));
  }

  letGo(id: number): void {
    this.#fired.find((fired) => fired.id === id)?.guard?.letGo();
  }

  disarmAll(): void {
    for (const { id } of this.#armed) this.disarm(id);
  }

  /** Injects the faults that are scheduled for the moment between sending a command and reading its reply. */
  sent(event: 'acquire-sent' | 'extend-sent', subject: Subject): void {
    for (const armed of this.#takeMatching(event, subject.attempt)) {
      const fired = this.#addFired(armed.id, subject, event === 'acquire-sent' ? 'acquire' : 'grant', null);
      // Read the lock token now, before another client sends a command and replaces it.
      const asked = this.recorder?.latestToken(String(subject.key)) ?? null;
      const fire = (): void => {
        // On a busy machine, the answer can arrive within this turn of the event loop.
        if (event === 'acquire-sent' && fired.outcome !== null) this.#skip(subject, fired);
        else this.#fire(armed, { ...subject, asked }, fired);
      };
      if (sendsAtOnce(this.worker.strategy)) queueMicrotask(() => process.nextTick(fire));
      else afterTurnEnd(fire);
    }
  }

  /**
   * Injects the faults that are scheduled for the moment at which a client gets a lock. Returns a promise if a fault
   * pauses the client, otherwise null.
   */
  granted(subject: Subject, guard: LeaseGuard): Promise<void> | null {
    return this.#fireAll(this.#takeMatching('granted'), subject, guard);
  }

  /** Wraps the protected data, so that scheduled faults are injected just before a client writes to it. */
  watch(resource: Resource, subject: Subject): Resource {
    return {
      read: (item) => resource.read(item),
      write: (item, value) => {
        const pause = this.#fireAll(this.#takeMatching('checked'), subject, null);
        return pause === null ? resource.write(item, value) : pause.then(() => resource.write(item, value));
      },
    };
  }

  ended(what: FiredFault['ends'], contender: number, outcome: string): void {
    if (what === 'grant') this.#releasedMs = nowMs();
    for (const fired of this.#fired) {
      if (fired.contender !== contender || fired.ends !== what || fired.outcome !== null) continue;
      fired.outcome = outcome;
      this.#reportIfOver(fired);
    }
  }

  /**
   * Injects the given faults. A fault that pauses the worker waits for the end of the event loop iteration. Other
   * clients may have just got a lock, and they should begin their work before the pause.
   */
  #fireAll(matching: readonly ArmedFault[], subject: Subject, guard: LeaseGuard | null): Promise<void> | null {
    let pause: Promise<void> | null = null;
    for (const armed of matching) {
      const fired = this.#addFired(armed.id, subject, 'grant', guard);
      const fire = (): void => this.#fire(armed, subject, fired, guard);
      if (armed.action.kind !== 'stand-still') fire();
      else pause = new Promise((resolve) => afterTurnEnd(() => resolve(fire())));
    }
    return pause;
  }

  #accepts({ action }: ArmedFault, attempt: Attempt | undefined): boolean {
    if (attempt === undefined) return true;
    if (!needsFreeKey(action)) return !attempt.isRetry;
    const seesAllHolders = this.worker.plan.isolate === 'thread';
    return !attempt.isHeld && (seesAllHolders || !attempt.wasRefused || nowMs() < this.#releasedMs + justReleasedMs);
  }

  #takeMatching(event: FaultEvent, attempt?: Attempt): ArmedFault[] {
    const matching: ArmedFault[] = [];
    for (const armed of this.#armed) {
      if (armed.event !== event || !this.#accepts(armed, attempt)) continue;
      armed.left -= 1;
      if (armed.left > 0) continue;
      if (takeTicket(armed.ticket)) matching.push(armed);
      else this.disarm(armed.id);
    }
    if (matching.length > 0) this.#armed = this.#armed.filter((armed) => armed.left > 0);
    return matching;
  }

  #addFired(id: number, { contender }: Subject, ends: FiredFault['ends'], guard: LeaseGuard | null): FiredFault {
    const fired: FiredFault = { id, contender, ends, stoodStillMs: null, outcome: null, guard };
    this.#fired.push(fired);
    return fired;
  }

  #fire(armed: ArmedFault, subject: Subject, fired: FiredFault, guard: LeaseGuard | null = null): void {
    const { id, action } = armed;
    const hit = this.#describe(subject);
    this.port.sendNow({ kind: 'caught', id, hit });
    this.#trace(hit, traceWords[action.kind]);
    fired.stoodStillMs = this.#act(armed, hit, guard);
    if (action.kind === 'stand-still') this.#trace(hit, 'continues');
    this.#reportIfOver(fired);
  }

  /** Reports a stall that would come too late to test anything, without stalling the worker. */
  #skip(subject: Subject, fired: FiredFault): void {
    this.port.sendNow({ kind: 'caught', id: fired.id, hit: this.#describe(subject) });
    fired.outcome = 'answered';
    fired.stoodStillMs = 0;
    this.#reportIfOver(fired);
  }

  #act({ id, action, ticket }: ArmedFault, hit: FaultTarget, guard: LeaseGuard | null): number {
    const startNs = nowNs();
    switch (action.kind) {
      case 'stand-still':
        this.actions.block(action.ms, () => takeWakeUp(ticket));
        return (nowNs() - startNs) / 1e6;
      case 'crash':
        this.actions.crash(id, hit);
        return 0;
      case 'keep-inside': {
        const now = nowMs();
        const leaseMs = Math.min(action.mostMs, Math.max(0, hit.validUntilMs! - now));
        guard?.keepUntil(now + action.share * leaseMs);
        return 0;
      }
    }
  }

  #describe({ contender, key, grant, asked = null }: Subject): FaultTarget {
    const { index, plan } = this.worker;
    return {
      contender,
      name: `w${index}.${contender % plan.contenders}`,
      key: String(key),
      token: grant?.token ?? asked,
      validUntilMs: grant?.validUntilMs ?? null,
      atMs: nowMs(),
    };
  }

  #trace({ key, token }: FaultTarget, what: string): void {
    this.recorder?.step(nowNs(), key, token ?? '', what);
  }

  #reportIfOver(fired: FiredFault): void {
    const { id, stoodStillMs, outcome } = fired;
    if (stoodStillMs === null || outcome === null) return;
    this.#fired = this.#fired.filter((one) => one !== fired);
    this.port.sendNow({ kind: 'over', id, stoodStillMs, outcome });
    this.#updateActive();
  }

  #updateActive(): void {
    this.active = this.#armed.length > 0 || this.#fired.length > 0;
  }
}

const needsFreeKey = (action: ContenderAction): boolean =>
  action.kind === 'stand-still' && action.needsFreeKey === true;

const traceWords: Readonly<Record<ContenderAction['kind'], string>> = {
  'stand-still': 'stalls',
  crash: 'is killed',
  'keep-inside': 'must keep the lock for this test',
};

/**
 * Returns true if the lock sends each command immediately. Third-party libraries that use ioredis do this. Most other
 * locks batch their commands until the end of the event loop iteration.
 */
function sendsAtOnce({ client, options: { profile } }: WorkerTask['strategy']): boolean {
  return client === 'ioredis' && (profile === 'tuned' || profile === 'default');
}
