/**
 * A demonstration story: two workers try to charge the same bill, and a lock should prevent a double charge. The
 * faults are fixed instead of random, so that the recorded timeline is easy to follow.
 */
import type { HandleLock, ModuleLock, SceneTone } from '../../src/contract/index.js';
import { billDollars, type PaymentChoice, type ServerTrouble } from './payment-choice.js';
import { fenceOf } from '../../src/verify/test-cases/call.js';
import { serversText } from '../../src/verify/test-cases/faults.js';
import { freeMsOf, majorityOf } from '../../src/verify/test-cases/history.js';
import { lockNames } from '../../src/verify/test-cases/test-case.js';
import type { Network } from '../../src/verify/virtual-time/network.js';
import { SceneRecorder } from './scene-recorder.js';
import type { SimProcess, VirtualTime } from '../../src/verify/virtual-time/virtual-time.js';

const ttlMs = 1_000;
/** A time at which both workers are connected, but have not used the lock yet. */
const connectedMs = 60;
/** Times at which worker A and worker B first ask for the lock. */
const beginMs = [100, 190] as const;
const checkMs = 60;
const prepareMs = 520;
const chargeMs = 20;
const pauseMs = 1.5 * ttlMs;
/** Time at which the server fault is injected. Worker A holds the lock at this time. */
const hitMs = 330;
const restartMs = 40;
/** Downtime of a failed server. It is longer than the lease, so all locks expire before the server returns. */
const awayMs = 1.1 * ttlMs;
const leastRetryMs = 140;
/** Padding after the last event in the timeline chart, in ms. */
const afterMs = 60;
const limitMs = 10_000;

export interface PaymentSetup {
  readonly choice: PaymentChoice;
  readonly time: VirtualTime;
  readonly servers: readonly Network[];
  readonly hasReplicas: boolean;
  readonly processes: readonly [SimProcess, SimProcess];
  readonly lockKey: string | null;
  readonly random: () => number;
  open(process: SimProcess): ModuleLock | Promise<ModuleLock>;
}

interface Worker {
  readonly lane: number;
  readonly name: string;
  readonly process: SimProcess;
}

interface Hit {
  readonly mark: string;
  readonly text: string;
  run(server: Network): void;
}

export class Payment {
  paid = 0;
  hasRefusal = false;
  readonly scene: SceneRecorder;
  readonly #workers: readonly Worker[];
  /** The servers that grant the lock. Replicas are not included. */
  readonly #servers: readonly Network[];
  readonly #bankLane: number;
  readonly #refused = new Set<Worker>();
  #newestToken = -1n;
  #newestHolder: Worker | null = null;
  #hasPaused = false;
  /** Number of running workers plus number of servers that are down. The story ends when this count is 0. */
  #awaited = 2;
  #hasEnded = false;

  constructor(private readonly setup: PaymentSetup) {
    const { time, servers, hasReplicas, processes, lockKey } = setup;
    this.#workers = processes.map((process, lane) => ({ lane, name: `worker ${'AB'[lane]}`, process }));
    this.#servers = hasReplicas ? servers.slice(0, 1) : servers;
    this.#bankLane = this.#workers.length + this.#servers.length;
    const lanes = [
      ...this.#workers.map(({ name }) => ({ name, kind: 'client' as const })),
      ...this.#servers.map((server) => ({ name: this.#nameOf(server), kind: 'server' as const })),
      { name: 'the bank', kind: 'storage' as const },
    ];
    this.scene = new SceneRecorder(time, lanes, lockKey);
    for (const server of this.#servers)
      server.onCommand = ({ process }) => this.scene.look(server, this.#laneOf(server), processes.indexOf(process));
  }

  get isOver(): boolean {
    return this.#hasEnded || this.setup.time.nowMs > limitMs;
  }

  begin(): void {
    const { time, choice } = this.setup;
    for (const worker of this.#workers)
      time.schedule(0, worker.process, () => void this.#live(worker, beginMs[worker.lane]!));
    if (choice.server === 'none') return;
    // Let worker A reach only a minimal majority of the servers. One server failure is then enough to lose the lock.
    if (this.#servers.length > 1) time.schedule(connectedMs, null, () => this.#cut(this.#workers[0]!));
    time.schedule(hitMs, null, () => this.#hit(this.#servers[majorityOf(this.#servers.length) - 1]!));
  }

  #nameOf({ number }: Network): string {
    return this.#servers.length > 1 ? `server ${number}` : this.setup.hasReplicas ? 'the primary' : 'the server';
  }

  #laneOf({ number }: Network): number {
    return this.#workers.length + number - 1;
  }

  #tell(text: string, tone: SceneTone = 'plain'): void {
    this.scene.step(
      text.replace(/^./, (letter) => letter.toUpperCase()),
      tone,
    );
  }

  #cut({ process, name }: Worker): void {
    const reached = majorityOf(this.#servers.length);
    const lost = this.#servers.slice(reached);
    for (const server of lost) {
      server.refused.add(process);
      server.disconnect(process);
    }
    this.#tell(
      `${name} cannot reach ${serversText(lost.map(({ number }) => number))}. It needs only ${reached} of ${this.#servers.length}`,
    );
  }

  #hit(server: Network): void {
    const { time, servers, choice } = this.setup;
    const name = this.#nameOf(server);
    const lane = this.#laneOf(server);
    const hits: Readonly<Record<Exclude<ServerTrouble, 'none'>, Hit>> = {
      clock: {
        mark: 'clock jumps',
        text: `the clock of ${name} jumps ahead, so the server thinks that the lock has expired`,
        run: () => (server.aheadMs = 2 * ttlMs),
      },
      restart: {
        mark: 'restarts',
        text: `${name} restarts, and has forgotten the lock`,
        run: () => server.restart(restartMs, false),
      },
      away: {
        mark: 'fails',
        text: `${name} fails, and forgets the lock. This time, it stays away for a while`,
        run: () => server.restart(awayMs, false),
      },
      replica: {
        mark: 'replica takes over',
        text: `${name} fails. Its replica takes over, but has not heard of the lock yet`,
        run: () => server.replaceBy(servers[1]!, connectedMs),
      },
    };
    const { mark, text, run } = hits[choice.server as keyof typeof hits];
    run(server);
    this.scene.mark(lane, mark, 'trouble');
    this.#tell(text, 'trouble');
    this.scene.look(server, lane, 0);
    if (choice.server !== 'away') return;
    this.#awaited += 1;
    time.schedule(awayMs, null, () => {
      this.scene.mark(lane, 'is back', 'plain');
      this.#tell(`${name} is back. Every lock that it has forgotten has expired`);
      this.#finish();
    });
  }

  async #live(worker: Worker, startMs: number): Promise<void> {
    const { time, random, open } = this.setup;
    const lock = (await open(worker.process)) as HandleLock;
    await this.setup.time.sleep(startMs - time.nowMs);
    for (;;) {
      const held = await this.#ask(worker, lock);
      if (held !== null) {
        await this.#useLock(worker, fenceOf(held));
        await lock.release(held);
        break;
      }
      await this.setup.time.sleep(leastRetryMs + 40 * random());
    }
    this.#finish();
  }

  #finish(): void {
    this.#awaited -= 1;
    if (this.#awaited === 0) this.setup.time.schedule(afterMs, null, () => (this.#hasEnded = true));
  }

  /** Tries once to acquire the lock. Returns the lock handle, or null if the attempt fails. */
  async #ask(worker: Worker, lock: HandleLock): Promise<unknown> {
    const { name, lane } = worker;
    const { time, choice } = this.setup;
    const bar = this.scene.begin('asks', lane);
    const isPaused = choice.worker === 'before-answer' && lane === 0 && !this.#hasPaused;
    if (isPaused) {
      this.#tell(`${name} requests the lock`);
      this.#pause(worker);
    }
    const held = await lock.acquire(lockNames[0], ttlMs, 0);
    bar.untilMs = time.nowMs;
    if (held) return held;
    if (isPaused) this.#tell(`${name} reads the replies, sees that it is too late, and gives up the lock`, 'good');
    else if (!this.#refused.has(worker)) this.#tell(`${name} wants the lock, too, and must wait`);
    this.#refused.add(worker);
    return null;
  }

  #pause({ lane, process, name }: Worker): void {
    const { time } = this.setup;
    const endMs = time.nowMs + pauseMs;
    this.#hasPaused = true;
    process.pauseUntil(endMs);
    this.scene.begin('pause', lane, endMs);
    this.#tell(`${name} stalls for ${pauseMs / 1000} seconds, as programs sometimes do`, 'trouble');
  }

  async #useLock(worker: Worker, token: bigint | null): Promise<void> {
    const { lane, name } = worker;
    const { time } = this.setup;
    const count = this.#servers.length;
    const places = count === 1 ? '' : `: ${this.scene.countStoredBy(lane)} of ${count} servers agree`;
    this.#tell(`${name} acquires the lock${token === null ? '' : ` with number ${token}`}${places}`);
    const endMs = time.nowMs + freeMsOf(this.#servers.map((server) => server.leftMs(this.setup.lockKey)));
    const valid = this.scene.begin('holds', lane, endMs);
    const late = this.scene.begin('late', lane);
    late.fromMs = endMs;
    this.#newestHolder = worker;
    const expiry = time.schedule(endMs - time.nowMs, null, () => {
      if (this.#newestHolder === worker)
        this.#tell(`${name}'s lock expires, as every lock does after ${ttlMs / 1000} second`, 'trouble');
    });
    await this.#collect(worker, token);
    expiry.isCancelled = true;
    valid.untilMs = Math.min(endMs, time.nowMs);
    late.untilMs = Math.max(endMs, time.nowMs);
  }

  async #collect(worker: Worker, token: bigint | null): Promise<void> {
    const { lane, name } = worker;
    await this.setup.time.sleep(checkMs);
    if (!this.#isAccepted(worker, token)) return;
    const asks = `${name} asks the bank${this.#shown(token)}`;
    if (this.paid > 0) return this.#tell(`${asks}: the customer has already paid`, 'good');
    this.#tell(`${asks}: the customer has not paid yet`);
    await this.setup.time.sleep(prepareMs);
    if (lane === 0 && this.setup.choice.worker === 'before-charge') {
      this.#pause(worker);
      // A pause only delays timers. This 1 ms sleep therefore returns when the pause ends.
      await this.setup.time.sleep(1);
      this.#tell(`${name} goes on, and does not notice how late it is`, 'trouble');
      await this.setup.time.sleep(1);
    }
    if (!this.#isAccepted(worker, token)) return;
    const isAgain = this.paid > 0;
    this.paid += billDollars;
    this.scene.mark(this.#bankLane, `$${billDollars}`, isAgain ? 'bad' : 'plain', lane);
    this.#tell(`${name} charges the customer${isAgain ? ' again' : ''}`, isAgain ? 'bad' : 'plain');
    await this.setup.time.sleep(chargeMs);
  }

  #shown(token: bigint | null): string {
    return this.setup.choice.checksTokens && token !== null ? `, and shows number ${token}` : '';
  }

  /**
   * Returns whether the simulated bank accepts a fencing token. The bank remembers the highest token of all reads and
   * writes, and refuses lower ones.
   */
  #isAccepted({ name, lane }: Worker, token: bigint | null): boolean {
    if (!this.setup.choice.checksTokens || token === null) return true;
    if (token >= this.#newestToken) {
      this.#newestToken = token;
      return true;
    }
    this.hasRefusal = true;
    this.scene.mark(this.#bankLane, 'no', 'good', lane);
    this.#tell(
      `the bank refuses ${name}: it has already seen number ${this.#newestToken}, and ${token} is lower`,
      'good',
    );
    return false;
  }
}
