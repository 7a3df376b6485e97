/**
 * Finds the writes of one worker since its last acquire that no later command has undone. A command whose effect is
 * unknown counts as undoing them, so that a write is named only if the traffic proves that it was left.
 */
import { replyText, wordsOf, type Exchange } from './exchanges.js';
import { escapeRegExp } from '../record/error-kinds.js';

/** Stands for the key of a command that can have changed any key. */
export const anyKey = '*';

type EffectKind =
  /** The write succeeds only on a free key, so it cannot belong to a release or a renewal. */
  | 'creates'
  | 'overwrites'
  | 'adds'
  | 'removes one'
  | 'increments'
  | 'decrements'
  | 'script succeeds'
  | 'script refuses'
  | 'changes';

interface Effect {
  readonly kind: EffectKind;
  readonly key: string;
}

const redisReads =
  /^(M?GET|EXISTS|P?TTL|TYPE|KEYS|[HSZ]?SCAN|H(GET(ALL)?|EXISTS|LEN)|L(INDEX|RANGE|LEN|POS)|S(CARD|MEMBERS|ISMEMBER)|Z(RANK|RANGE\w*|CARD|SCORE|COUNT)|P?EXPIRE(AT)?|(UN)?WATCH|MULTI|EXEC|DISCARD|WAIT(AOF)?|PING|INFO|TIME|ROLE|HELLO|AUTH|CLIENT|SELECT|SCRIPT|CLUSTER|PUBLISH|QUIT)$/;
const redisWrites: readonly (readonly [RegExp, EffectKind])[] = [
  [/^H?SETNX$/, 'creates'],
  [/^(P?SETEX|HSET)$/, 'overwrites'],
  [/^([SZ]ADD|[LR]PUSH)$/, 'adds'],
  [/^([SZL]REM|[LR]POP)$/, 'removes one'],
  [/^INCR$/, 'increments'],
  [/^DECR$/, 'decrements'],
];

const scriptCommand = /^(EVAL|FCALL)/;
const isRefusal = (reply: string): boolean => reply === 'nil' || reply === '0';

function redisKeys(name: string, args: readonly string[]): readonly string[] {
  if (scriptCommand.test(name)) return args.slice(2, 2 + Number(args[1]));
  return /^(DEL|UNLINK)$/.test(name) ? args : args.slice(0, 1);
}

function effectOfSet(args: readonly string[], reply: string): EffectKind | null {
  const options = args.slice(2).map((word) => word.toUpperCase());
  const hasGet = options.includes('GET');
  // With GET, the reply is the old value, so nil means that the key was free.
  if (options.includes('NX')) return (reply === 'nil') === hasGet ? 'creates' : null;
  if (hasGet) return 'changes';
  return reply === 'nil' ? null : 'overwrites';
}

/** Returns null if the command changed nothing. */
function redisEffect(name: string, args: readonly string[], reply: string): EffectKind | null {
  if (reply === 'QUEUED') return 'changes';
  if (name === 'SET') return effectOfSet(args, reply);
  if (scriptCommand.test(name)) {
    if (isRefusal(reply)) return 'script refuses';
    return reply === 'OK' || reply === '1' ? 'script succeeds' : 'changes';
  }
  const kind = redisWrites.find(([names]) => names.test(name))?.[1] ?? 'changes';
  const repliesWithCounter = /^(IN|DE)CR|^HINCR/.test(name);
  return isRefusal(reply) && !repliesWithCounter ? null : kind;
}

function redisEffects(exchange: Exchange): readonly Effect[] {
  const [command = '', ...args] = wordsOf(exchange);
  const name = command.toUpperCase();
  if (redisReads.test(name) || exchange.reply?.startsWith('-') === true) return [];
  const kind = exchange.reply === null ? 'changes' : redisEffect(name, args, replyText(exchange));
  if (kind === null) return [];
  const keys = redisKeys(name, args);
  return (keys.length === 0 ? [anyKey] : keys).map((key) => ({ kind, key }));
}

const isSessionLock = (exchange: Exchange): boolean => /pg_(try_)?advisory_lock\s*\(/i.test(wordsOf(exchange)[0] ?? '');

function postgresEffects(exchange: Exchange, lockName: RegExp): readonly Effect[] {
  const words = wordsOf(exchange);
  const text = replyText(exchange);
  const key = lockName.exec(words.join(' '))?.[0] ?? anyKey;
  if (/^(f|ERROR: .*|BEGIN|COMMIT|ROLLBACK|SET|(INSERT 0|UPDATE|DELETE) 0)$/.test(text)) return [];
  // The last byte of a reply is I if no transaction is open, so that the write is committed.
  const isInserted = text === 'INSERT 0 1' && exchange.reply?.endsWith('I') === true;
  if (isInserted || (isSessionLock(exchange) && exchange.reply !== null)) return [{ kind: 'creates', key }];
  const isPlainRead = /^\s*select\b(?!\s+[\w.]+\s*\()/i.test(words[0] ?? '');
  return isPlainRead ? [] : [{ kind: 'changes', key }];
}

export interface LeftWrite {
  readonly key: string;
  readonly exchange: Exchange;
  /** True if the write succeeds only on a free key. */
  readonly needsFreeKey: boolean;
}

interface KeyWrites {
  /** The writes that have not been undone, the oldest first. */
  writes: { readonly kind: EffectKind; readonly exchange: Exchange }[];
  /** True once an entry was removed or a counter was decremented, so acquires are meant to undo their writes. */
  isUndoneByLock: boolean;
  /** The script that most recently replied with nil or 0. */
  refusingScript?: string | undefined;
}

/** Exchanges are decoded in batches of this size. A lock that makes progress rarely fills one. */
const batchSize = 512;
/** Limits the memory for a lock that writes without ever being acquired. */
const mostEntries = 1000;

export class LeftWrites {
  readonly #undecoded: Exchange[] = [];
  readonly #keys = new Map<string, KeyWrites>();
  readonly #changedNs = new Map<string, number>();
  /** Matches the locks of the clients, but not those of lockbench's probes. */
  readonly #lockName: RegExp;

  constructor(keyPrefix: string) {
    this.#lockName = new RegExp(`${escapeRegExp(keyPrefix)}\\d+`);
  }

  add(exchange: Exchange): void {
    if (this.#undecoded.push(exchange) >= batchSize) this.#decode();
  }

  /** Forgets all writes, because the lock was acquired in spite of them. */
  clear(): void {
    this.#undecoded.length = 0;
    if (this.#keys.size > 0) this.#keys.clear();
    if (this.#changedNs.size > 0) this.#changedNs.clear();
  }

  /** Returns when this worker last changed each key in a way that can have undone the write of another worker. */
  changes(): ReadonlyMap<string, number> {
    this.#decode();
    return this.#changedNs;
  }

  /** @param attempts Number of running attempts, each of which may still undo one write. */
  list(attempts: number): readonly LeftWrite[] {
    this.#decode();
    return [...this.#keys].flatMap(([key, { writes, isUndoneByLock, refusingScript }]) => {
      if (writes.length <= (isUndoneByLock ? attempts : 0) || !this.#lockName.test(key)) return [];
      const [{ kind, exchange }] = writes;
      // A counter that only grows, such as that of fencing tokens, blocks nobody.
      if (kind === 'increments' && !isUndoneByLock) return [];
      // Only the later refusals of the same script show that it acquires the key.
      if (kind === 'script succeeds' && refusingScript !== wordsOf(exchange)[1]) return [];
      if (exchange.connection.backend === 'postgres' && isSessionLock(exchange) && !exchange.connection.isOpen)
        return [];
      return { key, exchange, needsFreeKey: kind === 'creates' };
    });
  }

  #decode(): void {
    for (const exchange of this.#undecoded.splice(0)) {
      const isRedis = exchange.connection.backend === 'redis';
      for (const effect of isRedis ? redisEffects(exchange) : postgresEffects(exchange, this.#lockName))
        this.#apply(effect, exchange);
    }
  }

  #apply({ kind, key }: Effect, exchange: Exchange): void {
    if (kind === 'script refuses') {
      const known = this.#keys.get(key);
      const script = wordsOf(exchange)[1];
      if (known?.writes.some((write) => wordsOf(write.exchange)[1] === script)) known.refusingScript = script;
      return;
    }
    const isTooMany = this.#changedNs.size >= mostEntries || this.#keys.size >= mostEntries;
    if (key === anyKey || isTooMany) {
      this.#keys.clear();
      this.#changedNs.clear();
      this.#changedNs.set(anyKey, exchange.endedNs);
      return;
    }
    const known = this.#keys.get(key) ?? { writes: [], isUndoneByLock: false };
    if (kind === 'removes one' || kind === 'decrements') {
      known.writes.pop();
      this.#keys.set(key, { ...known, isUndoneByLock: true });
    } else if (kind === 'adds' || kind === 'increments') {
      if (known.writes.length < mostEntries) known.writes.push({ kind, exchange });
      this.#keys.set(key, known);
    } else this.#keys.set(key, { writes: kind === 'changes' ? [] : [{ kind, exchange }], isUndoneByLock: false });
    if (kind !== 'adds' && kind !== 'increments' && kind !== 'decrements') this.#changedNs.set(key, exchange.endedNs);
  }
}
