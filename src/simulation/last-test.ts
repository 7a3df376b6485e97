/** The end of a story: one client uses the lock alone, and what the trouble has left behind is judged. */
import type { ModuleLock, StoryMistake } from '../contract/index.js';
import { isSetup } from './command-kinds.js';
import type { Holders } from './holders.js';
import type { IdleLock } from './idle-lock.js';
import { keysOn, type LockState } from './lock-state.js';
import type { Client, Narrator } from './narrator.js';
import type { SentCommand } from './network.js';
import { RenewalTest } from './renewal-test.js';
import { ttlMs, type Troubles } from './troubles.js';
import type { SimProcess, VirtualTime } from './virtual-time.js';

/** Time without any job, after which counters with an expiry and locks of dead clients should be gone. */
const quietMs = 65_000;
/** Pauses before the attempts of a client that may never get the lock again. */
const pausesMs = [2 * ttlMs, 100, quietMs, 10 * quietMs];
const longestWatchMs = 3 * quietMs;

export interface LastTestSetup {
  readonly time: VirtualTime;
  readonly state: LockState;
  readonly holders: Holders;
  readonly troubles: Troubles;
  readonly idle: IdleLock;
  readonly narrator: Narrator | null;
  readonly lockName: string;
  /** Waits, and then asks for the lock once. Returns whether the client has got it. */
  tryAfter(pauseMs: number, lock: ModuleLock, client: Client): Promise<boolean>;
  blame(mistake: StoryMistake, text: string): void;
}

export class LastTest {
  /** Processes that have not got the lock since they were refused a free one, or since one of their calls failed. */
  readonly suspects = new Set<SimProcess>();
  /** Null if the renewal is not being tested. */
  renewal: RenewalTest | null = null;
  /** Number of grants before this test. Null if it has not begun. */
  #grantsBefore: number | null = null;
  /** The suspect whose attempts were all refused. Null if there is none. */
  #lockedOut: Client | null = null;
  /** True if the last answer of a server says that it does not know a script. */
  #missesScript = false;

  constructor(private readonly setup: LastTestSetup) {}

  get hasBegun(): boolean {
    return this.#grantsBefore !== null;
  }

  /** Returns the client that must call `run`. */
  begin(survivors: readonly Client[]): Client {
    this.#grantsBefore = this.setup.holders.grants;
    this.setup.troubles.end();
    return survivors.find(({ process }) => this.suspects.has(process)) ?? survivors[0]!;
  }

  sent({ words, answer }: SentCommand): void {
    if (!isSetup(words)) this.#missesScript = answer.startsWith('-NOSCRIPT');
    this.renewal?.sent();
  }

  async run(lock: ModuleLock, client: Client): Promise<void> {
    const { time, state, holders, troubles, idle, narrator, lockName, blame } = this.setup;
    if (troubles.kind === 'failed-jobs') await Promise.race([idle.watchRenewal(), time.sleep(longestWatchMs)]);
    const isSuspect = this.suspects.has(client.process) && troubles.heals;
    const hasFences = troubles.kind === 'none' && holders.highestFence !== null;
    const isInDoubt = isSuspect || hasFences || this.#missesScript || state.endMs() === Infinity;
    if (isInDoubt && !(await this.#getsLock(lock, client, hasFences ? pausesMs.slice(-2) : pausesMs))) {
      if (isSuspect) this.#lockedOut = client;
    } else if (troubles.kind === 'long-jobs' && 'withLock' in lock && state.key !== null) {
      narrator?.tell(`${client.name} begins a long job`);
      this.renewal = new RenewalTest({ time, state, process: client.process, lockName });
      const found = await this.renewal.run(lock);
      if (found !== null) blame(found.mistake, found.text);
    }
  }

  /** There are several attempts, because some locks give a key without an expiry one when they find it. */
  async #getsLock(lock: ModuleLock, client: Client, pauses: readonly number[]): Promise<boolean> {
    for (const pauseMs of pauses) if (await this.setup.tryAfter(pauseMs, lock, client)) return true;
    return false;
  }

  /** Judges what is left after the last event. `stuck`: a client whose call has not returned. */
  judge(stuck: Client | undefined, hasCrashed: boolean): void {
    const { time, state, holders, troubles, blame } = this.setup;
    const isRefused = stuck !== undefined || holders.grants === this.#grantsBefore;
    const isForEver = state.endMs() === Infinity;
    const isFree = state.endMs() <= time.nowMs;
    // A client with a silent connection would not get a free lock either.
    if (isRefused && isForEver && troubles.kind !== 'silent-connection')
      return blame('never-expires', 'Nobody has the lock, but it stays taken for ever');
    if (hasCrashed) return blame('crashes', 'In production, the program would have to be started again');
    if (isRefused && isFree && this.#missesScript)
      return blame('lost-script', 'The lock is free, but nobody loads its script again');
    const refused = troubles.kind === 'dead-process' ? (stuck ?? this.#lockedOut) : this.#lockedOut;
    if (refused !== null && isFree && this.#staysRefused(refused))
      return blame('locked-out', `${refused.name} is still refused, although the lock is free`);
    // A lock with a long lease of its own can still be taken at the end of the story.
    if (stuck === undefined || !(isFree || isForEver)) return;
    // Without a broken connection, a timeout would not help.
    if (troubles.keepsConnections && isFree)
      blame('never-granted', `${stuck.name} still waits, although the lock is free`);
    else if (troubles.kind !== 'dead-process')
      blame('stuck', `${stuck.name} still waits${time.isIdle ? ', and no timeout will end this' : ''}`);
  }

  /** Returns false if something else than a mistake of the lock can explain the refusals. */
  #staysRefused({ process }: Client): boolean {
    const { time, state, troubles } = this.setup;
    // The processes of a story share packages, so a dead one can leave something there. Real processes cannot.
    if (troubles.kind === 'dead-process' && troubles.lastCommandMs(process) < time.nowMs - quietMs) return false;
    const isConnected = state.servers.every(({ sockets }) => [...sockets].some(({ owner }) => owner === process));
    return isConnected && keysOn(state.servers).every(({ expiresInMs }) => expiresInMs === null);
  }
}
