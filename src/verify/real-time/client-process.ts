/**
 * Controls a child process that runs a user's lock. Where possible, the child connects through fault-injecting proxies.
 */
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { Child } from '../../user-code/child-process.js';
import { after } from '../../base/clock.js';
import { documentPath } from '../../base/documents.js';
import { marking } from '../../base/placeholders.js';
import { loadLimitMs } from '../../user-code/load-limit.js';
import type { LockError } from '../../user-code/user-code.js';
import { fromErrorData } from '../../contract/errors.js';
import { LockbenchError, type TestedLock } from '../../contract/index.js';
import type { CallEvent, CallOrder } from '../test-cases/call.js';
import type { StageListener } from '../test-cases/stage.js';
import type { FromClient, Opened, ToClient } from './protocol.js';
import { ProtocolProxy, type Role } from './protocol-proxy.js';
import { lockServersAt } from '../../backends/registry.js';

export interface ClientSetup {
  readonly strategy: TestedLock;
  readonly endpoints: readonly NodeEndpoint[];
  /** True if `endpoints` are servers of the user. Default: false */
  readonly isExternal?: boolean;
  /** Prefix of the lock names in all test cases. */
  readonly namePrefix: string;
  /** True if the process connects through proxies. False if it must connect to the servers directly. */
  readonly hasProxies: boolean;
  /** Called when the lock tries to connect to a server that it is not allowed to use. */
  onRefusal(error: LockbenchError): void;
}

/**
 * Assigns a client process to a test case. Several test cases can share a process if they inject no faults into it.
 */
export interface Part extends Role {
  readonly listener: StageListener;
}

/** Time limit in ms for the first lock call. It is added to the time limit for loading the lock file. */
const warmUpLimitMs = 15_000;
/** Time limit in ms for the child process to shut down. It includes time for a paused child to resume. */
const dieLimitMs = 5_000;

export class ClientProcess {
  readonly parts = new Set<Part>();
  /** Resolves when the lock is ready. Rejects if the user's lock file cannot be used. */
  readonly opened: Promise<Opened>;
  hasEnded = false;
  proxies: readonly ProtocolProxy[] = [];
  readonly #child: Child<ToClient, FromClient>;
  readonly #calls: ((event: CallEvent) => void)[] = [];
  #onOpened: (result: Opened | LockError) => void = () => {};

  /** @param clients Number of test cases that can use this process at the same time. */
  constructor(
    private readonly setup: ClientSetup,
    warmUpName: string,
    private readonly clients: number,
  ) {
    const main = new URL('./client-main.js', import.meta.url);
    this.#child = new Child<ToClient, FromClient>(main, (message) => this.#receive(message), {
      env: process.env,
      extraEnv: setup.strategy.envValues,
      quiet: true,
    });
    void this.#child.ended.then((text) => this.#crashed({ text, place: null }));
    this.opened = this.#open(warmUpName);
    this.opened.catch(() => {});
  }

  /** True if several test cases use this process. Faults are never injected into a shared process. */
  get isShared(): boolean {
    return this.clients > 1;
  }

  /** Matches requests to test cases by lock name, because timers from a finished test case can still send requests. */
  readonly #partIn = (words: string | null): Part | undefined =>
    [...this.parts].find(
      ({ name }) => words?.includes(name) || (!this.isShared && !words?.includes(this.setup.namePrefix)),
    );

  async #open(warmUpName: string): Promise<Opened> {
    const { strategy, endpoints, isExternal = false, hasProxies, namePrefix } = this.setup;
    const result = new Promise<Opened | LockError>((resolve) => (this.#onOpened = resolve));
    if (hasProxies)
      this.proxies = await Promise.all(
        endpoints.map((endpoint, server) => ProtocolProxy.open(strategy.backend, endpoint, server, this.#partIn)),
      );
    const servers = lockServersAt(
      hasProxies ? this.proxies.map(({ endpoint }) => endpoint) : endpoints,
      strategy.backend,
    );
    const naming = { namePrefix, warmUpName, markSecret: marking.secret };
    this.#child.send({ kind: 'open', strategy, servers, endpoints, isExternal, ...naming, clients: this.clients });
    const openLimitMs = loadLimitMs() + warmUpLimitMs;
    const stop = after(openLimitMs, () =>
      this.#onOpened({
        text: `the lock was not ready after ${openLimitMs / 1000} s. If it needs more time, set --load-timeout`,
        place: null,
      }),
    );
    const opened = await result.finally(stop);
    if ('kind' in opened) return opened;
    const where = opened.place === null ? strategy.file : `${opened.place.file}:${opened.place.line}`;
    throw new LockbenchError(
      'BAD_PLUGIN',
      `${where}: ${opened.text}`,
      `The file ${documentPath('own-lock.md')} describes what an adapter must export.`,
    );
  }

  call(order: CallOrder, report: (event: CallEvent) => void): void {
    this.#child.send({ kind: 'call', id: this.#calls.push(report) - 1, order });
  }

  pause(ms: number): void {
    this.#child.send({ kind: 'pause', ms });
    // Delay the server's replies too. Otherwise a reply could reach the child before the pause message.
    for (const proxy of this.proxies) proxy.holdAnswers(ms);
  }

  setClock(aheadMs: number): void {
    this.#child.send({ kind: 'set-clock', aheadMs });
  }

  async kill(): Promise<void> {
    this.hasEnded = true;
    this.#child.send({ kind: 'die' });
    const stop = after(this.#calls.length === 0 ? 200 : dieLimitMs, () => void this.#child.kill());
    await this.#child.ended.finally(stop);
    await this.opened.catch(() => {});
    for (const proxy of this.proxies) proxy.close();
  }

  #crashed(error: LockError): void {
    this.#onOpened(error);
    if (!this.hasEnded) for (const { listener, process } of this.parts) listener.crashed(process, error);
    this.hasEnded = true;
  }

  #receive(message: FromClient): void {
    switch (message.kind) {
      case 'opened':
        return this.#onOpened(message);
      case 'crashed':
        return this.#crashed(message.error);
      case 'refused':
        return this.setup.onRefusal(fromErrorData(message.error));
      case 'event':
        return this.#calls[message.id]!(message.event);
      case 'sends':
        for (const { places } of this.proxies) places.add(message.command, message.place);
        return;
      case 'exchanged': {
        const part = this.#partIn(message.text);
        return part?.listener.observed?.(part.process, message.atMs, message.text.replaceAll(part.name, ''));
      }
      case 'stalled':
        for (const { listener, process } of this.parts) listener.stalled(process, message.fromMs, message.untilMs);
    }
  }
}
