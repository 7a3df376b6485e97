/** Knows which clients of a story are working, and until when their leases are valid. Judges each new grant. */
import type { StoryMistake } from '../contract/index.js';
import { marginMs, type LockState } from './lock-state.js';
import type { Client, Narrator } from './narrator.js';
import type { Network, SentCommand } from './network.js';
import { QuorumRenewal } from './quorum-renewal.js';
import type { OpenBar } from './scene-recorder.js';
import { ttlMs, type Troubles } from './troubles.js';
import type { SimProcess, VirtualTime } from './virtual-time.js';

export interface Work {
  readonly client: Client;
  readonly enteredMs: number;
  /** End of the lease, in virtual time. */
  leaseEndMs: number;
  isRenewed: boolean;
  /** Null if the lock has one server. */
  readonly quorumRenewal: QuorumRenewal | null;
  /** True if another client has got the lock after the end of this lease. */
  isOvertaken: boolean;
  /** The clients that have got the lock during a call of `extend`, before the end of the lease. Null if there is no such call. */
  intruders: string[] | null;
  /** Another process that has extended this lease. Null if there is none. */
  extendedBy: SimProcess | null;
  /** Fencing token of the lock. Null if it has none. */
  readonly fence: bigint | null;
  /** Shows how long the client has the lock, and then how long it goes on without it. Null if nobody reads the story. */
  readonly bars: readonly [valid: OpenBar, late: OpenBar] | null;
}

export interface HoldersSetup {
  readonly time: VirtualTime;
  readonly state: LockState;
  /** Time in ms by which the key of the lock lives longer than the TTL. No client can rely on this time. */
  readonly spareMs: number;
  /** True if the lock extends the lease of a long job when nothing disturbs it. */
  readonly renews: boolean;
  readonly troubles: Troubles;
  readonly narrator: Narrator | null;
  blame(mistake: StoryMistake, text: string): void;
}

export class Holders {
  grants = 0;
  refusedWrites = 0;
  /** Null if the lock has no fencing tokens. */
  highestFence: bigint | null = null;
  readonly #working = new Set<Work>();

  constructor(private readonly setup: HoldersSetup) {}

  get isAnyoneWorking(): boolean {
    return this.#working.size > 0;
  }

  /** The work whose lease is valid. Null if there is none. */
  get current(): Work | null {
    const { nowMs } = this.setup.time;
    for (const work of this.#working) if (!work.isOvertaken && nowMs < work.leaseEndMs) return work;
    return null;
  }

  /** `calledMs`: the start of the call that has got the lock. */
  enter(client: Client, calledMs: number, fence: bigint | null): Work {
    const { time, state, troubles, narrator, blame } = this.setup;
    const { nowMs } = time;
    const bars = narrator && ([narrator.bar('holds', client), narrator.bar('late', client)] as const);
    const work: Work = {
      client,
      enteredMs: nowMs,
      leaseEndMs: 0,
      isRenewed: false,
      quorumRenewal: QuorumRenewal.of(time, state),
      isOvertaken: false,
      intruders: null,
      extendedBy: null,
      fence,
      bars,
    };
    setLeaseEnd(work, Math.max(nowMs, this.#leaseEndMs(client, calledMs)));
    narrator?.granted(client, fence, this.current?.client ?? null);
    if (nowMs < work.leaseEndMs) {
      for (const other of this.#working) if (!other.isOvertaken) this.#overtake(other, client);
      if (fence !== null) this.#checkFence(client, fence);
    } else if (troubles.kind === 'pause-acquire' && state.key !== null && state.endMs() <= nowMs)
      blame('granted-late', `The lease of ${client.name} has already ended`);
    this.grants += 1;
    this.#working.add(work);
    return work;
  }

  /** Judges a job that has come to its end. */
  finish(work: Work): void {
    const { time, state, renews, troubles, blame } = this.setup;
    const isLate = time.nowMs > work.leaseEndMs + marginMs && !work.isOvertaken;
    if (renews && isLate && !troubles.hasBegun && state.endMs() <= time.nowMs)
      blame('renewal-stops', `${work.client.name} still works, but its lease was not extended`);
    this.#leave(work);
  }

  #leave(work: Work): void {
    const { nowMs } = this.setup.time;
    this.#working.delete(work);
    if (work.bars === null) return;
    work.bars[0].untilMs = Math.min(work.leaseEndMs, nowMs);
    work.bars[1].untilMs = Math.max(work.leaseEndMs, nowMs);
  }

  died(process: SimProcess): void {
    for (const work of this.#working) if (work.client.process === process) this.#leave(work);
  }

  /** Notices when a command of a process has extended the lease of its holder. */
  sent({ process, hasEffect }: SentCommand, server: Network): void {
    const work = this.current;
    if (work === null) return;
    const { time, state, spareMs } = this.setup;
    const isOfHolder = work.client.process === process;
    work.quorumRenewal?.see(server, isOfHolder);
    const endMs = (work.quorumRenewal?.endMs ?? (hasEffect ? state.endMs() : 0)) - spareMs;
    if (endMs === Infinity || endMs <= work.leaseEndMs + marginMs) return;
    if (!isOfHolder) {
      work.extendedBy = process;
      return;
    }
    setLeaseEnd(work, endMs);
    work.isRenewed = true;
    this.checkUnit(endMs + spareMs - time.nowMs);
  }

  /** Blames a lock that uses its TTL in ms as a number of seconds. */
  checkUnit(leaseMs: number): void {
    if (Math.round(leaseMs / 1000) === ttlMs)
      this.setup.blame('wrong-unit', `The lock expires after ${ttlMs} s, and not after ${ttlMs} ms`);
  }

  /** Judges a call of the method `extend`. Returns whether the lock says that the client still has it. */
  async extend(work: Work, call: () => Promise<unknown>): Promise<boolean> {
    const { time, state, blame } = this.setup;
    const calledMs = time.nowMs;
    setLeaseEnd(work, Math.min(work.leaseEndMs, calledMs + ttlMs));
    // The job waits for the answer. So a lock may give up its lease meanwhile, if the answer then says so.
    const intruders: string[] = [];
    work.intruders = intruders;
    const isExtended = Boolean(await call());
    work.intruders = null;
    const other = this.current;
    if (isExtended && intruders.length > 0)
      blame('overlap', `${work.client.name} has extended the lock, although ${intruders[0]} got it during its lease`);
    if (!isExtended || other === null) return isExtended;
    // As in real runs, a client relies on the lease that `extend` has confirmed in time.
    if (other === work) setLeaseEnd(work, Math.max(work.leaseEndMs, calledMs + ttlMs - marginMs));
    else if (other.enteredMs < calledMs || (other.extendedBy === work.client.process && state.servers.length === 1))
      blame('overlap', `${work.client.name} has extended the lock, although ${other.client.name} has it`);
    return true;
  }

  /** Storage that checks fencing tokens refuses a late write if it knows a newer token. */
  write({ client, fence, isOvertaken }: Work): void {
    if (!isOvertaken) return;
    if (fence === null)
      return this.setup.blame('late-write', `${client.name} writes its result, although its lease has ended`);
    this.refusedWrites += 1;
    this.setup.narrator?.tell(
      `The storage refuses the write of ${client.name}, because token ${fence} is older than token ${this.highestFence}`,
      'refusal',
    );
  }

  /**
   * Takes the end of a new lease from the servers. As in real runs, the lease counts from the call if the servers show no
   * expiry, or if the answer may be so late that their key already belongs to the next client.
   */
  #leaseEndMs({ process }: Client, calledMs: number): number {
    const { time, state, troubles, spareMs } = this.setup;
    const promisedMs = calledMs + ttlMs - marginMs;
    if (time.nowMs >= promisedMs && troubles.mayHaveDelayed(process, calledMs)) return promisedMs;
    const storedMs = state.endMs() - spareMs;
    // A lock that computes its expiry with a slow clock gets a shorter lease than its client expects.
    const isShortened =
      process.clockAheadMs < -10 * marginMs && Math.abs(storedMs - process.clockAheadMs - promisedMs) < 3 * marginMs;
    if (storedMs <= time.nowMs || storedMs === Infinity || isShortened) return promisedMs;
    // With several servers, some keys may belong to other clients. The holder's own ones live at least as long as the oldest.
    return Math.min(storedMs, Math.max(promisedMs, state.firstEndMs() - spareMs));
  }

  #overtake(other: Work, { name }: Client): void {
    const { time, renews, troubles, narrator, blame } = this.setup;
    other.isOvertaken = true;
    const both = other.client.name === name ? `Two jobs of ${name}` : `${name} and ${other.client.name}`;
    const isValid = time.nowMs < other.leaseEndMs - marginMs;
    if (isValid && other.intruders !== null) other.intruders.push(name);
    else if (isValid) blame('overlap', `${both} work at the same time`);
    else if ((renews || other.isRenewed) && !troubles.hasBegun)
      blame('renewal-stops', `${other.client.name} still works, but its lease was not extended`);
    else narrator?.tell(`${other.client.name} still works, although its lease has ended`);
  }

  #checkFence({ name }: Client, fence: bigint): void {
    const { highestFence } = this;
    if (highestFence !== null && fence <= highestFence)
      this.setup.blame('fence-not-growing', `${name} has the token ${fence}, but there was already ${highestFence}`);
    this.highestFence = fence;
  }
}

function setLeaseEnd(work: Work, endMs: number): void {
  work.leaseEndMs = endMs;
  if (work.bars !== null) work.bars[0].untilMs = work.bars[1].fromMs = endMs;
}

/** Returns the fencing token of a lock. Null if it has none. */
export function fenceOf(held: unknown): bigint | null {
  const { fence } = held as { readonly fence?: unknown };
  return /^\d+$/.test(String(fence)) ? BigInt(String(fence)) : null;
}
