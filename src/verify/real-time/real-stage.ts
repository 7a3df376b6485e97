/**
 * Runs one test case with real processes. Each test case has unique lock names, so several can share the servers.
 */
import { after, delay, nowMs } from '../../base/clock.js';
import type { TestCaseDriver } from '../test-cases/driver.js';
import type { Aging, LockProfile } from '../test-cases/history.js';
import type { Stage } from '../test-cases/stage.js';
import { lockNames } from '../test-cases/test-case.js';
import type { ClientProcess, Part } from './client-process.js';
import type { StoredLocks } from './stored-locks.js';

const lookEveryMs = 50;
/** Maximum time in ms for reading a key's TTL. Slower reads are too imprecise and are discarded. */
const slowestLookMs = 40;

export class RealStage implements Stage {
  readonly isVirtual = false;
  readonly servers = null;
  readonly nowMs = nowMs;
  readonly after = after;
  #driver!: TestCaseDriver;

  /** @param prefix Prefix of all lock names in this test case. */
  constructor(
    private readonly processes: ReadonlyMap<number, ClientProcess>,
    private readonly prefix: string,
  ) {}

  /** Runs the test case to its end, and polls the lock's key in the meantime. */
  async runTestCase(driver: TestCaseDriver, facts: LockProfile, stored: StoredLocks): Promise<void> {
    this.#driver = driver;
    const parts = [...this.processes].map(([process, client]): [ClientProcess, Part] => [
      client,
      { process, listener: driver, name: this.prefix },
    ]);
    for (const [client, part] of parts) client.parts.add(part);
    driver.begin();
    while (!driver.isOver) {
      await Promise.all([delay(lookEveryMs), this.#look(facts, stored)]);
      if (driver.isStalled && !driver.isOver) await this.#age(stored);
    }
    for (const [client, part] of parts) client.parts.delete(part);
  }

  async #age(stored: StoredLocks): Promise<void> {
    if (stored.age === undefined) return;
    const { agings, requests } = this.#driver.history;
    const aging: Aging = { atMs: nowMs(), row: null };
    agings.push(aging);
    aging.row = await stored.age(
      this.prefix + lockNames[0],
      requests.flatMap(({ commands }) => commands.map(([first]) => first)).join(' '),
    );
    this.#driver.askAgain();
  }

  async #look({ keys: [key] }: LockProfile, stored: StoredLocks): Promise<void> {
    if (key == null) return;
    const askedMs = nowMs();
    const contents = await stored.contentsOf!(key.replace(lockNames[0], () => this.prefix + lockNames[0]));
    if (nowMs() > askedMs + slowestLookMs) return;
    for (const [server, { value, leftMs }] of contents.entries())
      this.#driver.sawKey(0, server, value, askedMs + leftMs, null);
  }

  start(process: number): void {
    this.#driver.opened(process);
  }

  call: Stage['call'] = (process, _, lock, order, report) =>
    this.processes.get(process)!.call({ ...order, name: this.prefix + lockNames[lock] }, report);

  pause(process: number, ms: number): void {
    this.processes.get(process)!.pause(ms);
  }

  kill(process: number): void {
    void this.processes.get(process)!.kill();
  }

  setClock(process: number, aheadMs: number): void {
    this.processes.get(process)!.setClock(aheadMs);
  }

  disconnect(process: number, server: number): number {
    return this.#own(process)?.proxies[server]?.disconnect() ?? 0;
  }

  forgetScripts(server: number): void {
    for (const process of this.processes.keys()) this.#own(process)?.proxies[server]?.forgetScripts();
  }

  /** Returns the client process with this number, or undefined if it is shared with other test cases. */
  #own(process: number): ClientProcess | undefined {
    const client = this.processes.get(process);
    return client?.isShared === false ? client : undefined;
  }
}
