/** Identifies the requests of a lock, and records the changes of its Redis keys during a test run. */
import { createHash } from 'node:crypto';
import { copiesOf, freeMsOf, type TestCaseHistory, type KeyState, type Request } from './history.js';

/** Cache of SHA-1 hashes by Lua script text, because a lock sends the same few scripts hundreds of times. */
const hashes = new Map<string, string>();
const mostHashes = 1000;
const scripts = new Map<string, string>();

export function hashOf(script: string): string {
  let hash = hashes.get(script);
  if (hash !== undefined) return hash;
  if (hashes.size > mostHashes) for (const known of [hashes, scripts]) known.clear();
  hash = createHash('sha1').update(script, 'latin1').digest('hex');
  hashes.set(script, hash);
  scripts.set(hash, script);
  return hash;
}

/** Returns the name of a command, or the hash of its script. */
function nameOf([name = '', first = '', second = '']: readonly string[]): string {
  const upper = name.toUpperCase();
  // Replace the literal values in an SQL statement with `?`, so that equal statements get the same name.
  if (upper.includes(' ')) return upper.replaceAll(/'[^']*'|(?<![\w$])-?\d+/g, '?');
  if (upper === 'SCRIPT' && second !== '') hashOf(second);
  if (!upper.startsWith('EVAL')) return upper;
  return upper.startsWith('EVALSHA') ? first.toLowerCase() : hashOf(first);
}

export function signatureOf(commands: Request['commands']): string {
  return commands.length === 1 ? nameOf(commands[0]!) : commands.map(nameOf).join(' ');
}

/** Returns the command names of a request, with each script hash replaced by the script's text if that is known. */
export function codeOf({ signature }: Request): string {
  return signature.replace(/[\da-f]{40}/g, (hash) => scripts.get(hash) ?? '');
}

/** Returns the arguments of a request that are stored in `value` and long enough to identify an owner. */
function tokensOf({ commands }: Request, value: string): readonly string[] {
  return commands.flatMap((words) => words.slice(1).filter((word) => word.length >= 4 && value.includes(word)));
}

interface LastSeen {
  state: KeyState | null;
  value: string | null;
  /** The expiry time that was last read, even if it changed too little to create a new state. */
  endMs: number;
  /** The write that has taken the key. Null if the owner of the key is not certain. */
  take: KeyState | null;
}

export class KeyRecorder {
  /** The last state and value of each lock on each server. */
  readonly #last: LastSeen[][];

  constructor(private readonly history: TestCaseHistory) {
    const { keys, servers } = history.facts;
    this.#last = keys.map(() =>
      Array.from({ length: servers }, () => ({ state: null, value: null, endMs: 0, take: null })),
    );
  }

  /** Returns the time at which the lock's key has expired on a majority of the servers. */
  freeMs(lock: number): number {
    return freeMsOf(
      this.#last[lock]?.map(({ state }) => state?.endMs ?? -Infinity) ?? [-Infinity],
      this.history.facts.isSharded,
    );
  }

  /** Returns the process that owns the lock's key on a server. Null if there is no key, or if the owner is unknown. */
  owner(lock: number, server: number, atMs: number): number | null {
    const state = this.#last[lock]?.[server]?.state;
    return state != null && state.endMs > atMs ? state.owner : null;
  }

  /**
   * Records the current value of the lock's key. Returns the new state, or null if nothing changed. Always returns null
   * if `facts.showsLease` is false.
   */
  saw(
    atMs: number,
    lock: number,
    server: number,
    value: string | null,
    endMs: number,
    lastRequest: Request | null,
  ): KeyState | null {
    const last = this.#last[lock]![server]!;
    const { state: before, value: oldValue } = last;
    // Ignore small differences in expiry. Redis counts in whole ms, and in real time its reply is also delayed.
    const toleranceMs = this.history.isVirtual ? 1.5 : 80;
    const leftMs = (before?.endMs ?? -Infinity) - atMs;
    const isSame =
      value === oldValue && (endMs === before?.endMs || Math.abs(endMs - (before?.endMs ?? 0)) <= toleranceMs);
    // Small differences can add up to more than the tolerance. Such a change is not attributed to the last request.
    const request =
      value === oldValue && leftMs > 0 && Math.abs(endMs - last.endMs) <= toleranceMs ? null : lastRequest;
    last.endMs = endMs;
    if (value === null ? leftMs <= toleranceMs : isSame) return null;
    const hasExisted = leftMs > (value === oldValue ? 0 : toleranceMs);
    const isOwnValue =
      value === oldValue ||
      (request !== null && request.process === before?.owner && endMs > before.endMs + toleranceMs);
    const change =
      value === null
        ? 'deleted'
        : !hasExisted
          ? 'taken'
          : !isOwnValue
            ? 'overwritten'
            : endMs > before!.endMs
              ? 'extended'
              : 'shortened';
    const owner = change === 'taken' || change === 'overwritten' ? (request?.process ?? null) : before!.owner;
    const tokens = request === null || value === null ? [] : tokensOf(request, value);
    const hasToken = last.take?.tokens.some((token) => value?.includes(token)) === true;
    // A new value that keeps the owner's token, such as a hash with one more waiter, shows that others share the key.
    const isShared = change === 'overwritten' && (hasToken || !last.take?.tokens.length);
    const takenBy = hasExisted && !isShared ? last.take : null;
    last.value = value;
    const untilMs = value === null ? atMs : endMs;
    last.state = { atMs, lock, server, endMs: untilMs, value, change, request, owner, takenBy, tokens };
    if (change !== 'extended' && change !== 'shortened') {
      // Decides whether the sender owns the key. If the value has no token from the request, the sender may have handed
      // the lock over to another client. With several servers, such a hand-over can even create the key.
      const isCertain = tokens.length > 0 ? !isShared : change === 'taken' && copiesOf(this.history.facts) === 1;
      last.take = isCertain && request !== null ? last.state : null;
    } else if (value !== oldValue && !hasToken) last.take = null;
    this.history.writes.push(last.state);
    if (!this.history.facts.showsLease) return null;
    this.history.keys.push(last.state);
    return last.state;
  }
}
