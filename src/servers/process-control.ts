import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { delay, nowMs } from '../base/clock.js';
import type { NodeEndpoint } from './endpoint.js';
import { LockbenchError, type Reply, type RestartData } from '../contract/index.js';
import { clockAheadMs, type ServerControl } from './host.js';
import type { Fleet, Member } from './fleet.js';
import { logName, type Exit, type ServerProcess } from './server-process.js';
import { signalTo, startTimeOf } from '../base/process-identity.js';
import type { ClockFile } from './preload/clock.js';
import type { Shims } from './preload/preload.js';

export interface ServerSlot {
  readonly name: string;
  readonly folder: string;
  readonly shims: Shims;
  readonly persistent: boolean;
  readonly identityFile: string | null;
  start(port: number | null): Promise<ServerProcess>;
}

const stopLimitMs = 2_000;
const stopPollMs = 1;
/** Time in ms until a server notices a changed clock. Valkey 9 reads the system clock at most once per ms. */
const clockRefreshMs = 2;

export class ProcessControl implements ServerControl {
  readonly name: string;
  readonly endpoint: NodeEndpoint;
  #process: ServerProcess;
  #isRunning = true;
  #shouldRun = true;
  #clockSetMs = -Infinity;
  #starting: Promise<unknown> = Promise.resolve();

  constructor(
    readonly index: number,
    private readonly slot: ServerSlot,
    private readonly fleet: Fleet,
    private readonly member: Member,
    first: ServerProcess,
  ) {
    this.name = slot.name;
    this.endpoint = first.endpoint;
    this.#process = this.#observe(first);
  }

  get pid(): number {
    return this.#process.pid;
  }

  get clockFile(): ClockFile | null {
    return this.slot.shims.clock?.file ?? null;
  }

  family(): readonly number[] {
    return this.#isRunning ? this.#process.family() : [this.pid];
  }

  call(name: string, ...args: readonly (string | number)[]): Promise<Reply> {
    return this.fleet.call(this.member, name, ...args);
  }

  callSeparately(limitMs: number, name: string, ...args: readonly (string | number)[]): Promise<Reply> {
    return this.fleet.callSeparately(this.member, limitMs, name, ...args);
  }

  isAlive(): Promise<boolean> {
    return this.fleet.isAlive(this.member);
  }

  storesLock(name: string, token: string | null): Promise<boolean> {
    return this.fleet.storesLock(this.member, name, token);
  }

  async freeze(): Promise<void> {
    if (!this.#isRunning) throw invalidCall(`${this.name} cannot be frozen, because it is not running`);
    // Freezes the server before its child processes, because the server could otherwise start new ones.
    for (const pid of [this.pid, ...this.#process.family()]) await this.#freezeProcess(pid);
  }

  async #freezeProcess(pid: number): Promise<void> {
    signalTo(pid, 'SIGSTOP');
    const limitMs = nowMs() + stopLimitMs;
    // SIGSTOP takes effect after a short delay, in which the server could still execute a command. So wait until the
    // process is really frozen.
    while (!isStopped(pid)) {
      if (pid !== this.pid && !exists(pid)) return;
      if (!this.#isRunning || nowMs() > limitMs)
        throw new LockbenchError(
          'SERVER_FAILED',
          `${this.name} could not be frozen: it is still running after the signal SIGSTOP`,
        );
      await delay(stopPollMs);
    }
  }

  thaw(): Promise<void> {
    if (this.#isRunning) for (const pid of this.#process.family()) signalTo(pid, 'SIGCONT');
    return Promise.resolve();
  }

  async kill(): Promise<void> {
    await this.#starting;
    this.#shouldRun = false;
    // Also kills the child processes, because they could still write to the data folder of the server.
    await this.#process.crash();
    this.fleet.disconnect(this.member);
  }

  async start(data: RestartData): Promise<{ readonly lostBytes: number }> {
    if (this.#isRunning || this.#shouldRun)
      throw invalidCall(`${this.name} cannot be started, because it is still running. Kill it first`);
    this.#shouldRun = true;
    try {
      const lostBytes = this.#prepareFolder(data);
      const starting = this.slot.start(this.endpoint.port);
      this.#starting = starting.catch(() => {});
      this.#process = this.#observe(await starting);
      this.fleet.disconnect(this.member);
      return { lostBytes };
    } catch (error) {
      this.#shouldRun = false;
      throw error;
    }
  }

  setClock(clock: { readonly stepMs: number; readonly rate: number }): void {
    const { shims } = this.slot;
    if (shims.clock === null)
      throw invalidCall(`to change the clock of ${this.name}, a fault must set needs.clockShim to true`);
    shims.clock.set(clock);
    this.#clockSetMs = nowMs();
  }

  async clockAheadMs(): Promise<number> {
    // One timer is not enough: a timer of Node can fire more than 1 ms too early.
    while (nowMs() < this.#clockSetMs + clockRefreshMs) await delay(1);
    return clockAheadMs(() => this.call('TIME'));
  }

  delayFsync(ms: number): number {
    const { syncs } = this.slot.shims;
    if (syncs === null)
      throw invalidCall(`to slow down the disk of ${this.name}, a fault must set needs.fsyncShim to true`);
    return syncs.delay(ms);
  }

  /** Stops the server, without reporting its end as a crash. */
  async stop(): Promise<void> {
    this.#shouldRun = false;
    await this.#starting;
    await this.#process.stop();
  }

  #observe(server: ServerProcess): ServerProcess {
    this.#isRunning = true;
    void server.exited.then((exit) => {
      this.#isRunning = false;
      if (this.#shouldRun) this.fleet.reportDeath(`${this.name} exited (${exitText(exit)})`);
      this.#shouldRun = false;
    });
    return server;
  }

  #prepareFolder(data: RestartData): number {
    const { folder, shims, persistent, identityFile } = this.slot;
    if (data === 'kept') return 0;
    if (data === 'empty') {
      for (const name of readdirSync(folder))
        if (name !== logName && name !== identityFile) rmSync(join(folder, name), { recursive: true });
      shims.syncs?.forget();
      return 0;
    }
    if (shims.syncs === null)
      throw invalidCall(`to simulate a power failure of ${this.name}, a fault must set needs.fsyncShim to true`);
    const problem = persistent ? shims.syncs.incompleteReason() : null;
    if (problem === null) return shims.syncs.discardUnsyncedData(folder);
    throw new LockbenchError(
      'SERVER_FAILED',
      `lockbench does not know which data of ${this.name} was already saved to disk: ${problem}`,
    );
  }
}

function invalidCall(text: string): LockbenchError {
  return new LockbenchError('INTERNAL', text);
}

function exitText({ code, signal }: Exit): string {
  return signal ?? `exit code ${code}`;
}

function exists(pid: number): boolean {
  return startTimeOf(pid) !== null;
}

/**
 * Returns whether SIGSTOP has frozen the process. This can be checked only on Linux, so the result is always true on
 * other systems.
 */
function isStopped(pid: number): boolean {
  if (process.platform !== 'linux') return true;
  try {
    const tasks = `/proc/${pid}/task`;
    return readdirSync(tasks).every((id) => /\) [Tt] /.test(readFileSync(join(tasks, id, 'stat'), 'utf8')));
  } catch {
    // Reading the state fails if the process or one of its threads ends at this moment.
    return false;
  }
}
