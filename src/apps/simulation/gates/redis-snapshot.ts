/**
 * Saves the keys of a Redis server, lists what has changed since, and puts the keys back. If there are many keys, each one
 * is put back only when a command names it, so a test case costs nothing for the keys that it does not touch.
 */
import type { Network } from '../../../verify/virtual-time/network.js';
import { valueOfReply } from '../../../backends/redis/redis-wire.js';
import { request, type Commands } from '../../../verify/virtual-time/resp.js';
import { farMs } from '../../../verify/virtual-time/server-time/lua.js';
import { NeedsFallback } from '../fallbacks.js';

export interface KeyState {
  readonly name: string;
  /** Null if the key does not expire. */
  readonly expiresInMs: number | null;
}

export interface KeyChange extends KeyState {
  readonly isNew: boolean;
  /** The content of the key. Null if it was deleted. */
  readonly value: unknown;
}

interface SavedKey extends KeyState {
  readonly database: string;
  readonly dump: string;
}

/** A command that waits on the server, such as XREADGROUP with BLOCK. */
export interface BlockedCommand {
  readonly database: string;
  readonly words: readonly string[];
}

const readers: Readonly<Record<string, readonly string[]>> = {
  string: ['GET'],
  hash: ['HGETALL'],
  list: ['LRANGE', '0', '-1'],
  set: ['SMEMBERS'],
  zset: ['ZRANGE', '0', '-1', 'WITHSCORES'],
  stream: ['XRANGE', '-', '+'],
};
/** Up to this number of keys, all are put back before each test case. */
const fewKeys = 50;
/** Commands that use keys without naming them. */
const ofAllKeys = /^(keys|scan|dbsize|randomkey|flushall|flushdb|swapdb|sort|sort_ro|ft\..*|ts\.(m|query).*)$/i;
/** Runs commands in one atomic step, and returns their replies. Each command follows the number of its words. */
const batchScript = `local at, replies = 1, {}
while at <= #ARGV do
  replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
  at = at + 1 + ARGV[at]
end
return replies`;
const largestBatch = 2000;
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', a: '\x07', b: '\b' };

const decoded = (bytes: string): string => Buffer.from(bytes, 'latin1').toString();
const idOf = ({ database, name }: Pick<SavedKey, 'database' | 'name'>): string => `${database} ${name}`;

/** Returns the words of a command in a line of MONITOR. */
function monitoredWords(line: string): readonly string[] {
  return [...line.matchAll(/"([^"\\]*(?:\\.[^"\\]*)*)"/g)].map(([, word]) =>
    word!.replace(/\\(x..|.)/g, (_, code: string) =>
      code.length > 1 ? String.fromCharCode(Number(`0${code}`)) : (escapes[code] ?? code),
    ),
  );
}

export class RedisSnapshot {
  readonly databases = new Set(['0']);
  /** The saved keys by their names. Several databases can have the same name. */
  readonly #saved = new Map<string, SavedKey[]>();
  /** The names of the saved keys that this test case has got. */
  #loaded = new Set<string>();
  /** The keys that this test case has got, as they were then, by their database and name. */
  #start = new Map<string, SavedKey>();
  #startMs = 0;
  /** The id of the last entry that each stream had while XREAD was waiting for it. */
  readonly #lastIds = new Map<string, string>();

  constructor(
    private readonly network: Network,
    private readonly loadsAllKeys: boolean,
  ) {}

  get #clockMs(): number {
    return this.network.time.nowMs + this.network.aheadMs;
  }

  #batch(commands: Commands): readonly unknown[] {
    const replies: unknown[] = [];
    for (let at = 0; at < commands.length; at += largestBatch) {
      const words = commands.slice(at, at + largestBatch).flatMap((one) => [one.length, ...one]);
      replies.push(...(valueOfReply(this.network.call('EVAL', batchScript, 0, ...words)) as unknown[]));
    }
    return replies;
  }

  /** Sends a command for each key to the database of that key, and returns the replies. */
  #each<Key extends { database: string }>(keys: readonly Key[], command: (key: Key) => string[]): readonly unknown[] {
    return this.#batch(keys.flatMap((key) => [['SELECT', key.database], command(key)])).filter((_, at) => at % 2 === 1);
  }

  #list(): readonly Omit<SavedKey, 'dump'>[] {
    return [...this.databases].flatMap((database) => {
      this.network.server.watchedDatabase = database;
      return this.network.keys().map((key) => ({ ...key, database }));
    });
  }

  #withDumps(keys: readonly Omit<SavedKey, 'dump'>[]): readonly SavedKey[] {
    return this.#each(keys, ({ name }) => ['DUMP', name]).flatMap((dump, at) =>
      typeof dump === 'string' ? { ...keys[at]!, dump } : [],
    );
  }

  keys(): readonly KeyState[] {
    return this.#list().map(({ name, expiresInMs }) => ({ name: decoded(name), expiresInMs }));
  }

  save(): void {
    for (const { expiresInMs: ms, ...key } of this.#withDumps(this.#list())) {
      // A program of the app sets real expiries, which look like a time in the distant past.
      const expiresInMs = ms !== null && ms < 0 ? ms + farMs : ms;
      this.#saved.getOrInsert(key.name, []).push({ ...key, expiresInMs });
    }
    this.#loaded = new Set(this.#saved.keys());
  }

  /** Returns the commands that put back the keys with these names, unless this test case has got them already. */
  #loading(names: Iterable<string>): Commands {
    const passedMs = Math.floor(this.#clockMs) - Math.floor(this.#startMs);
    const missing = [...new Set(names)].filter((name) => this.#saved.has(name) && !this.#loaded.has(name));
    return missing
      .flatMap((name) => this.#saved.get(name)!)
      .flatMap((key) => {
        this.#loaded.add(key.name);
        this.#start.set(idOf(key), key);
        const leftMs = key.expiresInMs === null ? null : key.expiresInMs - passedMs;
        const restore = ['RESTORE', key.name, String(leftMs ?? 0), key.dump];
        return leftMs !== null && leftMs <= 0 ? [] : [['SELECT', key.database], restore];
      });
  }

  /**
   * Returns a command for each stream that a reader waits for. XREADGROUP needs its group. XREAD remembers the last id that
   * it has seen, so the entries of the next test case need higher ids.
   */
  #forReader({ database, words }: BlockedCommand): readonly { database: string; name: string; command: string[] }[] {
    if (!/^xread/i.test(words[0]!)) return [];
    const after = (option: string): readonly string[] =>
      words.slice(words.findIndex((word) => word.toUpperCase() === option) + 1);
    const streams = after('STREAMS');
    return streams.slice(0, streams.length / 2).flatMap((name, at) => {
      const key = { database, name };
      if (/group$/i.test(words[0]!))
        return { ...key, command: ['XGROUP', 'CREATE', name, after('GROUP')[0]!, '$', 'MKSTREAM'] };
      const [newest] = this.#each([key], () => ['XREVRANGE', name, '+', '-', 'COUNT', '1']) as [[string]?][];
      const ids = [streams[streams.length / 2 + at], newest![0]?.[0], this.#lastIds.get(idOf(key)), '0-1'];
      const [id] = ids
        .filter((one) => /^\d/.test(one ?? ''))
        .sort((a, b) => b!.localeCompare(a!, 'en', { numeric: true }));
      this.#lastIds.set(idOf(key), id!);
      return {
        ...key,
        command: this.#saved.has(name) ? ['XSETID', name, id!] : ['XADD', name, 'MAXLEN', '0', id!, '', ''],
      };
    });
  }

  restore(blocked: readonly BlockedCommand[]): void {
    const streams = blocked.flatMap((one) => this.#forReader(one));
    [this.#loaded, this.#start, this.#startMs] = [new Set(), new Map(), this.#clockMs];
    this.network.forgetChanges();
    // This must be one atomic step, because Redis sends an error to a blocked reader whose stream is gone.
    this.#batch([
      ['SELECT', '0'],
      ['FLUSHALL'],
      ...this.#loading(blocked.flatMap(({ words }) => words)),
      ...streams.flatMap(({ database, command }) => [['SELECT', database], command]),
      ...(this.loadsAllKeys || this.#saved.size <= fewKeys ? this.#loading(this.#saved.keys()) : []),
    ]);
    const prepared = streams.map((key) => this.#start.get(idOf(key)) ?? { ...key, expiresInMs: null });
    for (const key of this.#withDumps(prepared)) this.#start.set(idOf(key), key);
  }

  /** Puts back the keys that the commands need, and calls `execute`. Throws if a script has missed another saved key. */
  withKeysOf(commands: Commands, execute: () => void): void {
    if (this.#loaded.size === this.#saved.size) return execute();
    this.#batch(this.#loading(commands.some(([name]) => ofAllKeys.test(name!)) ? this.#saved.keys() : commands.flat()));
    if (!commands.some(([name]) => /^(eval|fcall)/i.test(name!))) return execute();
    const isMissing = (word: string): boolean => this.#saved.has(word) && !this.#loaded.has(word);
    const seen = this.#monitor(execute);
    // lockbench's own search for expired keys sends SELECT and KEYS *.
    const isOwn = (at: number): boolean => `${seen[at - 1]?.[0]} ${seen[at]!.join(' ')}` === 'SELECT KEYS *';
    if (seen.some((words, at) => words.some(isMissing) || (ofAllKeys.test(words[0]!) && !isOwn(at))))
      throw new NeedsFallback('loadsAllKeys');
  }

  /** Returns the commands that scripts send while `execute` runs. */
  #monitor(execute: () => void): Commands {
    const { server } = this.network;
    const connection = server.take();
    connection.write(request('MONITOR'));
    connection.read();
    execute();
    connection.write(request('RESET'));
    const lines: string[] = [];
    while (lines.at(-1) !== '+RESET\r\n') lines.push(connection.read());
    server.giveBack(connection);
    return lines.filter((line) => /^\S+ \[\d+ lua\]/.test(line)).map(monitoredWords);
  }

  /** Runs commands of lockbench within a test case, and returns their replies. */
  send(database: string, commands: Commands): readonly unknown[] {
    return this.#batch([...this.#loading(commands.flat()), ['SELECT', database], ...commands]).slice(-commands.length);
  }

  /** Deletes a key in all databases. */
  delete(name: string): void {
    for (const database of this.databases) this.send(database, [['DEL', Buffer.from(name).toString('latin1')]]);
  }

  changes(): readonly KeyChange[] {
    const keys = this.#withDumps(this.#list());
    const left = new Set(keys.map(idOf));
    const changeOf = (key: SavedKey): KeyChange => ({
      name: decoded(key.name),
      expiresInMs: key.expiresInMs,
      isNew: !this.#start.has(idOf(key)),
      value: left.has(idOf(key)) ? this.#contentOf(key) : null,
    });
    return [
      ...keys.filter((key) => this.#start.get(idOf(key))?.dump !== key.dump),
      ...[...this.#start.values()].filter((key) => !left.has(idOf(key))),
    ].map(changeOf);
  }

  #contentOf(key: SavedKey): unknown {
    const type = String(this.#each([key], ({ name }) => ['TYPE', name])[0]);
    const [command = 'DUMP', ...rest] = readers[type] ?? [];
    const [value] = this.#each([key], ({ name }) => [command, name, ...rest]);
    if (!Array.isArray(value)) return decoded(String(value));
    if (type === 'stream') return (value as [string, string[]][]).map(([, fields]) => decoded(fields.join(' ')));
    const texts = (value as string[]).map(decoded);
    if (type !== 'hash' && type !== 'zset') return type === 'set' ? texts.sort() : texts;
    return Object.fromEntries(texts.flatMap((text, at) => (at % 2 === 0 ? [[text, texts[at + 1]]] : [])));
  }
}
