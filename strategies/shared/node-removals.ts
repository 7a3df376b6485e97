/**
 * Deletes ZooKeeper nodes of released locks and of clients that no longer wait. If ZooKeeper does not answer, the
 * request is sent again after the next reconnection. This is safe, because the name of a node is never used again.
 */
import type { Backlog, ZookeeperAnswer, ZookeeperSession } from '../../src/contract/index.js';
import { UnconfirmedReleases, type Attempt } from './unconfirmed-releases.js';

export class NodeRemovals {
  readonly #releases = new UnconfirmedReleases();

  constructor(
    private readonly session: ZookeeperSession,
    private readonly timeoutMs: number,
  ) {
    session.onEvent((event) => {
      if (event === 'expired') this.#releases.clear();
      if (event === 'connected') this.#releases.retry();
    });
  }

  remove(path: string): void {
    void this.#releases.send(this.#attempt(() => this.session.delete(path, this.timeoutMs)));
  }

  /**
   * Deletes the node of a released lock. If the connection breaks, waits for a new connection and tries again. If the
   * node is then missing, the first attempt was successful.
   */
  async release(path: string, isBack: () => Promise<boolean>): Promise<ZookeeperAnswer<null>> {
    const remove = (): Promise<ZookeeperAnswer<null>> => this.session.delete(path, this.timeoutMs);
    let mayBeRemoved = false;
    this.#releases.begin(1);
    for (;;) {
      const answer = await remove();
      const { failure } = answer;
      if (failure === null || failure.refusal !== null) {
        this.#releases.end();
        return failure?.refusal === 'no-node' && mayBeRemoved ? { failure: null, value: null } : answer;
      }
      mayBeRemoved ||= failure.fate === 'maybe-executed';
      if (failure.code !== 'TIMEOUT' && (await isBack())) continue;
      void this.#releases.finish(this.#attempt(remove));
      return answer;
    }
  }

  /** Cleans up after a create request that ZooKeeper did not answer: deletes the node if it was created. */
  undo(parent: string, prefix: string): void {
    const remove = async (): Promise<ZookeeperAnswer<null>> => {
      const found = await this.find(parent, prefix);
      if (found.failure !== null) return found;
      return found.value === null ? { failure: null, value: null } : this.session.delete(found.value, this.timeoutMs);
    };
    void this.#releases.send(this.#attempt(remove));
  }

  /**
   * Returns the path of the node whose name starts with `prefix`, or null if there is none. Calls `sync` first, because
   * the server may have old data.
   */
  async find(parent: string, prefix: string): Promise<ZookeeperAnswer<string | null>> {
    const synced = await this.session.sync(parent, this.timeoutMs);
    if (synced.failure !== null) return synced;
    const { failure, value } = await this.session.children(parent, this.timeoutMs);
    if (failure?.refusal === 'no-node') return { failure: null, value: null };
    if (failure !== null) return { failure, value };
    const name = value.find((one) => one.startsWith(prefix));
    return { failure: null, value: name === undefined ? null : `${parent}/${name}` };
  }

  backlog(): Backlog {
    return this.#releases.backlog();
  }

  quiesce(): Promise<void> {
    return this.#releases.quiesce();
  }

  #attempt(remove: () => Promise<ZookeeperAnswer<null>>): Attempt {
    return async () => {
      do {
        const { failure } = await remove();
        if (failure === null || failure.refusal === 'no-node' || failure.refusal === 'expired') return 'settled';
        if (failure.refusal !== null) return 'dropped';
      } while (this.session.state === 'connected');
      return this.session.state === 'expired' ? 'settled' : 'unreachable';
    };
  }
}
