/**
 * Releases locks on Redis servers. If a server does not answer, the lock may still exist there, so the release is sent
 * again after the next reconnection.
 */
import type { Backlog, Command, Failure, RedisNode, Reply, StrategyEnv } from '../../src/contract/index.js';
import { checksOwner } from './owner-commands.js';
import { UnconfirmedReleases, type Attempt } from './unconfirmed-releases.js';
import { send, sendToAll } from './send.js';

export interface Release {
  readonly command: Command;
  /**
   * Time at which the client sent its first command for the lock. A server that has been down since then cannot have
   * the lock, and needs no release.
   */
  readonly sinceMs: number;
  /**
   * Time at which the lock expires. After that, a plain DEL is not sent again, because it could delete the lock of
   * another client.
   */
  readonly untilMs: number;
  /** True if the command checks the owner. Default: true for a script or a conditional delete */
  readonly isRepeatable?: boolean | undefined;
}

const canRepeat = ({ command, isRepeatable }: Release): boolean => isRepeatable ?? checksOwner(command);

/** Called with the reply of a server, or with undefined and the failure if the release was not confirmed. */
export type OnAnswer = (reply: Reply | undefined, failure?: Failure | null) => void;

export class Releases {
  readonly #unconfirmed = new UnconfirmedReleases();
  readonly #downSinceMs = new Map<RedisNode, number>();
  readonly #stopListening: (() => void)[];

  constructor(
    private readonly nodes: readonly RedisNode[],
    private readonly env: StrategyEnv,
    private readonly timeoutMs: number,
  ) {
    for (const node of nodes) if (!node.shared.up) this.#downSinceMs.set(node, env.nowMs());
    this.#stopListening = nodes.map((node) =>
      node.onIncarnation((_, up) => {
        if (up) {
          this.#downSinceMs.delete(node);
          this.#unconfirmed.retry(node);
        } else if (!this.#downSinceMs.has(node)) this.#downSinceMs.set(node, this.env.nowMs());
      }),
    );
  }

  /** Sends a release to all nodes and returns immediately. Calls `onAnswer` once for each node. */
  sendAll(nodes: readonly RedisNode[], release: Release, onAnswer: OnAnswer = () => {}): void {
    this.#unconfirmed.begin(nodes.length);
    const incarnations = nodes.map((node) => node.shared.connectionNumber);
    sendToAll(nodes, release.command, this.timeoutMs, (index, failure, reply) => {
      onAnswer(failure === null ? reply : undefined, failure);
      if (failure === null) this.#unconfirmed.end();
      else
        void this.#unconfirmed.finish(
          this.#createRetry(release, nodes[index], failure, incarnations[index]),
          nodes[index],
        );
    });
  }

  backlog(): Backlog {
    return this.#unconfirmed.backlog();
  }

  /** Resolves when all reachable nodes have confirmed their releases. */
  async quiesce(): Promise<void> {
    await this.#unconfirmed.quiesce();
    await Promise.all(this.nodes.map((node) => node.shared.settled()));
  }

  close(): void {
    for (const stop of this.#stopListening) stop();
    this.#unconfirmed.close();
  }

  #createRetry(release: Release, node: RedisNode, failed: Failure, incarnation: number): Attempt {
    const connection = node.shared;
    const { command, untilMs } = release;
    let failure: Failure | null = failed;
    let isRepeated = false;
    return async () => {
      while (failure !== null) {
        if (!this.#isDue(release, node, failure)) return 'settled';
        if (failure.code === 'TIMEOUT') {
          if (this.#unconfirmed.isFull) return 'dropped';
          await connection.settled();
        }
        if (!connection.up) return 'unreachable';
        if (connection.connectionNumber === incarnation) {
          if (failure.code !== 'TIMEOUT') return 'unreachable';
          // Resends the release once after a timeout. The late reply was discarded, and it may have been a NOSCRIPT
          // error.
          if (isRepeated) return 'settled';
          isRepeated = true;
        }
        if (!canRepeat(release) && untilMs <= this.env.nowMs()) return 'settled';
        incarnation = connection.connectionNumber;
        failure = await new Promise((resolve) => send(connection, command, this.timeoutMs, resolve));
      }
      return 'settled';
    };
  }

  /**
   * Returns true if a failed release must be sent again. A plain DEL is sent again only if the server has certainly not
   * executed it, because a second DEL could delete the lock of another client.
   */
  #isDue(release: Release, node: RedisNode, failure: Failure): boolean {
    if (failure.code === 'DOWN' && (this.#downSinceMs.get(node) ?? Infinity) <= release.sinceMs) return false;
    return canRepeat(release) || failure.fate === 'not-executed';
  }
}
