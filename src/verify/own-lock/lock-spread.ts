/** Tells a lock on all its servers, such as a Redlock, from one that picks a server for each key, or uses only one. */
import type { LockServers } from '../../contract/index.js';
import { isListVariable, serverVariables } from '../../user-code/server-variables.js';

const writeCommand = /^(P?SET(NX|EX)?|MSETNX|GETSET|HSET(NX)?|ZADD|INCR|EVAL(SHA)?|FCALL)$/;

/** `all`: each lock is taken on all servers. `sharded`: each lock is taken on one, but not always on the same. */
export type Spread = 'all' | 'sharded';

/** Records which stub servers a lock has used. */
export class LockSpread {
  readonly #contacted = new Set<number>();
  readonly #written = new Set<number>();
  readonly #withKey = new Set<number>();
  /** For each acquire, the servers to which it has written. */
  readonly #acquires: Set<number>[] = [];
  /** False between two acquires, as during a release. */
  isAcquiring = false;

  constructor(
    private readonly servers: number,
    private readonly key: string,
  ) {}

  /** Marks the start of an acquire. Writes before the first one, such as a health check, do not take the lock. */
  start(): void {
    this.#acquires.push(new Set());
    this.isAcquiring = true;
  }

  record(server: number, commands: readonly string[], text: string): void {
    this.#contacted.add(server);
    if (this.#acquires.length === 0 || !commands.some((name) => writeCommand.test(name))) return;
    this.#written.add(server);
    if (text.includes(this.key)) this.#withKey.add(server);
    else if (this.#withKey.size > 0) return;
    if (this.isAcquiring) this.#acquires.at(-1)?.add(server);
  }

  get hasOneCopy(): boolean {
    return Math.max(...this.#acquires.map(({ size }) => size)) === 1;
  }

  get kind(): Spread | undefined {
    // A lock can hash the name of its key. Then every write counts.
    const { size } = this.#withKey.size > 0 ? this.#withKey : this.#written;
    if (this.hasOneCopy) return size > 1 ? 'sharded' : undefined;
    return size === this.servers ? 'all' : undefined;
  }

  /** False while another acquire could reach more servers, for example because a client was still connecting. */
  get isSettled(): boolean {
    return this.kind === 'all' || (this.#contacted.size === 1 && this.#written.size === 1);
  }
}

/** Returns the variables of `--env`, with all servers in the lists such as `REDIS_URLS`, and the first in the others. */
export function offeredVariables(env: readonly string[], { urls }: LockServers): Readonly<Record<string, string>> {
  return {
    ...serverVariables(env, { kind: 'single' }, { urls: urls.slice(0, 1) }),
    ...serverVariables(env.filter(isListVariable), { kind: 'quorum' }, { urls }),
  };
}
