/** Tells a lock on all its servers, such as a Redlock, from one that uses the first server or picks one for each key. */
import type { LockServers } from '../../contract/index.js';
import { isListVariable, serverVariables } from '../../user-code/server-variables.js';

const writeCommand = /^(P?SET(NX|EX)?|MSETNX|GETSET|HSET(NX)?|ZADD|INCR|EVAL(SHA)?|FCALL)$/;

/** Records which stub servers a lock has used. */
export class LockSpread {
  readonly #contacted = new Set<number>();
  readonly #written = new Set<number>();
  readonly #withKey = new Set<number>();
  #hasStarted = false;

  constructor(
    private readonly servers: number,
    private readonly key: string,
  ) {}

  /** Marks the start of the first acquire. Earlier writes, such as a health check, do not take the lock. */
  start(): void {
    this.#hasStarted = true;
  }

  record(server: number, commands: readonly string[], text: string): void {
    this.#contacted.add(server);
    if (!this.#hasStarted || !commands.some((name) => writeCommand.test(name))) return;
    this.#written.add(server);
    if (text.includes(this.key)) this.#withKey.add(server);
  }

  get isOnAll(): boolean {
    // A lock can hash the name of its key. Then every write counts.
    return (this.#withKey.size > 0 ? this.#withKey : this.#written).size === this.servers;
  }

  /** False while another acquire could reach more servers, for example because a client was still connecting. */
  get isSettled(): boolean {
    return this.isOnAll || (this.#contacted.size === 1 && this.#written.size === 1);
  }
}

/** Returns the variables of `--env`, with all servers in the lists such as `REDIS_URLS`, and the first in the others. */
export function offeredVariables(env: readonly string[], { urls }: LockServers): Readonly<Record<string, string>> {
  return {
    ...serverVariables(env, { kind: 'single' }, { urls: urls.slice(0, 1) }),
    ...serverVariables(env.filter(isListVariable), { kind: 'quorum' }, { urls }),
  };
}
