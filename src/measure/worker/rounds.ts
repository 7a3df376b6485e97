import { guardConnections } from '../../backends/other-servers.js';
import { guardStartup, type StartupGuard } from '../../backends/startup-writes.js';
import { interceptWallClock } from '../../base/client-clock.js';
import { noCancel } from '../../base/cancel.js';
import { backgroundDelay } from '../../base/clock.js';
import { LockbenchError, type AdapterSession } from '../../contract/index.js';
import { loadPlugin, loadStrategy } from '../../user-code/plugins.js';
import { loadBackend } from '../../backends/open-client.js';
import { shortenClientWarnings } from './client-warnings.js';
import { connect, type Connection } from './connection.js';
import type { Contender } from './contender.js';
import type { Port, WorkerPlugins, ToWorker, WorkerTask } from './protocol.js';
import { WorkerRound } from './work.js';
import { rememberPasswords } from '../../servers/endpoint.js';

const firstCallLimitMs = 5000;

export class RoundRunner {
  #connecting: Promise<Connection> | null = null;
  #connection: Connection | null = null;
  #work: WorkerRound | null = null;
  readonly #waiting = new Set<Contender>();
  #task: WorkerTask | null = null;
  #startup: StartupGuard | null = null;

  constructor(
    private readonly onError: (error: unknown) => void,
    private readonly endWorker: () => void,
  ) {}

  begin(task: WorkerTask, port: Port): void {
    this.#task = task;
    rememberPasswords(task.endpoints);
    this.#connecting ??= this.#connect(task);
    this.#work = new WorkerRound(task, port, this.#waiting);
    this.#work.run(this.#connecting).catch(this.onError);
  }

  tell(message: Exclude<ToWorker, { kind: 'task' }>): void {
    if (message.kind === 'end') void this.#end();
    else this.#work?.tell(message);
  }

  /**
   * Returns true if the worker should survive this uncaught exception, and records it for the report. PostgreSQL
   * clients throw such exceptions when a connection breaks.
   */
  survives(error: unknown): boolean {
    const isOfApp = this.#task?.strategy.calls !== undefined && !(error instanceof LockbenchError);
    const isOfLock = this.#task?.strategy.calls === undefined && this.#task?.strategy.backend === 'postgres';
    if (!(isOfApp || isOfLock) || this.#connection?.hasJustBroken() !== true) return false;
    this.#work?.notHandled(error, false);
    return true;
  }

  async #connect(task: WorkerTask): Promise<Connection> {
    if (task.strategy.file !== null) shortenClientWarnings();
    if (task.strategy.file !== null && task.strategy.calls === undefined) await this.#guard(task);
    const connection = await connect(task);
    // Catch failed commands that the lock library does not handle. Otherwise, Node.js would end this worker and its
    // results would be lost.
    process.on('unhandledRejection', (error) => {
      if (connection.isFailedCommand(error)) return this.#work?.notHandled(error, true);
      this.#work?.reportFatal(error);
      throw error;
    });
    this.#connection = connection;
    if (this.#startup !== null) await callOnce(connection.session, task).then(() => this.#startup?.afterFirstCall());
    return connection;
  }

  async #guard({ plan, strategy, endpoints }: WorkerTask): Promise<void> {
    const isExternal = plan.external[strategy.backend] !== undefined;
    const { keyPrefix } = plan;
    this.#startup = await guardStartup({ lock: strategy, endpoints, isExternal, keyPrefix, refuse: this.onError });
    guardConnections({
      lock: strategy,
      topology: strategy.topology,
      named: () => {
        const { endpoints = [], resource } = this.#task ?? {};
        return [...endpoints, ...(endpoints[0]?.sentinel?.sentinels ?? []), ...(resource ? [resource] : [])];
      },
      isExternal,
      refuse: this.onError,
    });
  }

  async #end(): Promise<void> {
    this.#startup?.beforeClose();
    await this.#connecting?.then((connection) => connection.close()).catch(() => {});
    this.endWorker();
  }
}

/** Makes the lock's first call, which often sets the lock up, before any timing. The rounds report its errors. */
async function callOnce(session: AdapterSession, { plan, index }: WorkerTask): Promise<void> {
  const { keyPrefix, ttlMs, givenTtlMs } = plan;
  const request = { ttlMs, waitMs: 0, cancel: noCancel, ...(givenTtlMs !== undefined && { givenTtlMs }) };
  const call = async (): Promise<void> => {
    const outcome = await session.acquire(`${keyPrefix}first-call-${index}`, request);
    if (outcome.kind === 'granted') await session.release(outcome.grant);
  };
  await Promise.race([call().catch(() => {}), backgroundDelay(firstCallLimitMs)]);
}

export async function preloadPlugins({ strategy, load, workload }: WorkerPlugins): Promise<void> {
  // A thread has its own copy of the environment, so the values reach neither the main thread nor other workers.
  Object.assign(process.env, strategy.envValues);
  if (strategy.file !== null) interceptWallClock();
  await Promise.allSettled([
    ...(strategy.calls === undefined ? [loadBackend(strategy)] : []),
    // A user's file is imported later, because it can connect as soon as it is imported, and the servers are not known yet.
    ...(strategy.file === null || strategy.env !== undefined ? [loadStrategy(strategy)] : []),
    loadPlugin('load shape', load),
    loadPlugin('workload', workload),
  ]);
}
