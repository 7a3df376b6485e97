/** Sends commands to a real Redis server. The clock of the server is set to the virtual time before each command. */
import { closeSync, openSync } from 'node:fs';
import { socketName } from '../backends/redis/redis-process.js';
import { frozenClock } from '../backends/shared/preload/clock.js';
import { LockbenchError } from '../contract/errors.js';
import type { StoredKey } from '../stories/stage.js';
import { kindOf } from './command-kinds.js';
import { KnownScripts } from './known-scripts.js';
import { notSimulated } from './refusal.js';
import { numberAt, request, type Commands } from './resp.js';
import { ServerConnection } from './server-connection.js';
import type { VirtualServer } from './virtual-servers.js';

/** Returns the expiry and the name of each key, because one command is faster than one for each key. */
const listKeys = `local found = redis.call('keys', '*')
for i, key in ipairs(found) do found[i] = redis.call('pttl', key) .. ' ' .. key end
return found`;
/** A key that lives longer than this counts as one that never expires. */
const yearMs = 365 * 86_400_000;
const usualConnections = 24;
/** Limit for stored scripts and greetings, because a lock can put a new token into each of them. */
const mostStored = 200;
/** Fields of `INFO` that are the same in every run. */
const fixedFields = /^((redis|valkey)_version|(redis|server)_mode|loading|role|maxmemory_policy|cluster_enabled):/;

/** Returns whether a new connection always gets the same answer to a command. */
function hasFixedAnswer([name = '', first = '']: readonly string[]): boolean {
  return /^(HELLO|PING|ECHO|COMMAND)$/i.test(name) || /^(CLIENT (SET|MAINT)|SCRIPT LOAD)/i.test(`${name} ${first}`);
}

interface KeyContent {
  /** Null if there is no such key. */
  readonly value: string | null;
  /** Time in ms until the key expires: 0 if it does not exist, and Infinity if it never expires. */
  readonly leftMs: number;
}

/** Reads the answer of the script `listKeys`. */
function keysIn(answer: string): readonly StoredKey[] {
  const [, ...lines] = answer.split('\r\n');
  // Every second line is the length of the next one.
  return lines.flatMap((line, at) => {
    if (at % 2 === 0) return [];
    const ms = Number.parseInt(line, 10);
    return ms === -2 ? [] : [{ name: line.slice(line.indexOf(' ') + 1), expiresInMs: ms === -1 ? null : ms }];
  });
}

export class ServerLink {
  readonly #used = new Set<ServerConnection>();
  /** Connections on which answers can arrive at any time, for example after SUBSCRIBE. */
  readonly #listening = new Set<ServerConnection>();
  /** The keys that stories ask for after each command, and the request that does this. */
  #watched: readonly string[] = [];
  #question = '';
  /** The answer to `#question`. Null if a command may have changed the keys. */
  #contents: readonly KeyContent[] | null = null;
  /** The database of the last command of a client, and that of the watched keys. */
  database = '0';
  watchedDatabase = '0';
  /** Answers of the real server to greetings, by the settings of the connection and the request. */
  readonly #greetings = new Map<string, readonly string[]>();
  #scripts = new KnownScripts();
  /** True if the keys of the last story are still there. They are deleted together with the next command. */
  #hasOldKeys = false;
  /** The lines of `INFO` that are the same in every run. */
  info: readonly string[] = [];
  #selected = '0';
  #epochMs = 0;
  #setMs = -1;

  private constructor(
    private readonly control: ServerConnection,
    /** Connections are used again after a `RESET`, because opening one takes real time. */
    private readonly spare: ServerConnection[],
    private readonly folderFd: number,
  ) {}

  #setClock: (epochMs: number) => void = () => {};

  /** `connections`: how many connections the clients may have at the same time. */
  static async open({ host, port, clockFile }: VirtualServer, connections = usualConnections): Promise<ServerLink> {
    const first = await ServerConnection.open({ host, port });
    first.write(request('CONFIG', 'GET', 'dir'));
    const [, , , , folder = ''] = first.read().split('\r\n');
    first.close();
    // Messages to a Unix socket arrive in the order in which they were sent, also on different connections. With TCP, they
    // sometimes do not. The path of a socket has a limit of 107 characters, so it begins with the number of the folder.
    const fd = openSync(Buffer.from(folder, 'latin1'), 'r');
    const openOne = (): Promise<ServerConnection> =>
      ServerConnection.open({ path: `/proc/self/fd/${fd}/${socketName}` });
    const link = new ServerLink(
      await openOne(),
      await Promise.all(Array.from({ length: connections }, openOne)),
      fd,
    );
    link.#setClock = frozenClock(clockFile, () => link.#serverMs());
    link.#checkClock();
    link.info = link
      .call('INFO')
      .split('\r\n')
      .filter((line) => fixedFields.test(line));
    return link;
  }

  /** Some servers, such as Valkey 9, estimate the time between two readings of the clock. Leases would end too early or late. */
  #checkClock(): void {
    for (const ms of [1_800_000_000_000, 1_800_000_003_456]) {
      this.setTime(ms);
      if (Math.floor(this.#serverMs()) === ms) continue;
      throw new LockbenchError(
        'SERVER_FAILED',
        'this server does not use the clock that lockbench sets, so locks cannot run in virtual time',
        'Use another version: set BENCH_REDIS_SERVER=/path/to/redis-server.',
      );
    }
  }

  #serverMs(): number {
    const [, , seconds, , microseconds] = this.call('TIME').split('\r\n').map(Number);
    return seconds! * 1000 + microseconds! / 1000;
  }

  /** `epochMs`: the time of the server for the next commands, in ms since 1970. */
  setTime(epochMs: number): void {
    // The time is rounded to microseconds, so that the server and `statesOf` agree on the millisecond.
    this.#epochMs = Math.round(epochMs * 1000) / 1000;
  }

  /** Chooses the database for the commands that belong to no client. */
  #select(database: string): void {
    if (database !== this.#selected) this.call('SELECT', database);
    this.#selected = database;
  }

  #write(connection: ServerConnection, bytes: string): void {
    if (this.#epochMs !== this.#setMs) this.#setClock(this.#epochMs);
    this.#setMs = this.#epochMs;
    this.#contents = null;
    if (this.#hasOldKeys) connection.defer(request('FLUSHALL'));
    this.#hasOldKeys = false;
    connection.write(bytes);
  }

  call(...words: readonly (string | number)[]): string {
    this.#write(this.control, request(...words));
    return this.control.read();
  }

  keys(): readonly StoredKey[] {
    this.#select(this.watchedDatabase);
    return keysIn(this.call('EVAL', listKeys, 0));
  }

  evaluate(script: string, argument: string): number {
    this.#select(this.watchedDatabase);
    return numberAt(this.call('EVAL', script, 0, argument), 0);
  }

  /** Asks for these keys together with each command of a client, which saves a round trip in `statesOf`. */
  watch(keys: readonly string[]): void {
    if (keys.join() === this.#watched.join()) return;
    this.#watched = keys;
    this.#question = keys.map((key) => request('PTTL', key) + request('DUMP', key)).join('');
    this.#contents = null;
  }

  statesOf(keys: readonly string[]): readonly KeyContent[] {
    this.watch(keys);
    if (this.#contents !== null && this.#epochMs === this.#setMs) return this.#contents;
    this.#select(this.watchedDatabase);
    this.#write(this.control, this.#question);
    return this.#readContents(this.control);
  }

  #readContents(connection: ServerConnection): readonly KeyContent[] {
    return (this.#contents = this.#watched.map(() => {
      const [ms, value] = [numberAt(connection.read(), 0), connection.read()];
      return ms === -2 ? { value: null, leftMs: 0 } : { value, leftMs: ms === -1 || ms > yearMs ? Infinity : ms };
    }));
  }

  take(): ServerConnection {
    const connection = this.spare.pop();
    if (connection === undefined)
      throw notSimulated(`a lock with more than ${this.#used.size} connections at the same time`);
    this.#used.add(connection);
    return connection;
  }

  giveBack(connection: ServerConnection): void {
    if (!this.#used.delete(connection)) return;
    this.spare.push(connection);
    if (this.#listening.delete(connection)) this.#stopListening(connection);
    connection.reset();
  }

  #stopListening(connection: ServerConnection): void {
    this.#write(connection, request('RESET'));
    // A connection that waits for an answer, for example to BLPOP, would not execute `RESET`.
    do this.call('CLIENT', 'UNBLOCK', connection.id);
    while (!this.#answersSoFar(connection).endsWith('+RESET\r\n'));
  }

  /**
   * Executes commands, and returns the answer to each. A listening connection has one text with all answers so far.
   * `original`: the commands in the Redis protocol, if the caller has them.
   */
  execute(connection: ServerConnection, commands: Commands, original: string | null = null): readonly string[] {
    const translated = commands.map((words) => this.#scripts.translate(words));
    const isSame = original !== null && translated.every((words, at) => words === commands[at]);
    const bytes = isSame ? original : translated.map((words) => request(...words)).join('');
    if (connection.settings !== null && commands.every(hasFixedAnswer)) return this.#greet(connection, bytes, commands);
    connection.settings = null;
    return this.#send(connection, bytes, commands);
  }

  /** Asks the server only once for each greeting, because each story opens new connections. */
  #greet(connection: ServerConnection, bytes: string, commands: Commands): readonly string[] {
    const key = `${connection.settings} ${bytes}`;
    const settings = commands.filter(([name]) => /^(HELLO|CLIENT)$/i.test(name!)).map((words) => request(...words));
    connection.settings += settings.join('');
    const known = this.#greetings.get(key);
    if (known === undefined) this.#greetings.set(key, this.#send(connection, bytes, commands));
    else for (const setting of settings) connection.defer(setting);
    return this.#greetings.get(key)!;
  }

  #send(connection: ServerConnection, bytes: string, commands: Commands): readonly string[] {
    for (const words of commands) {
      const { listens, changesConnection } = kindOf(words);
      if (listens) this.#listening.add(connection);
      connection.isPlain &&= !changesConnection || connection.settings !== null;
    }
    const isListening = this.#listening.has(connection);
    const question = connection.isPlain && !isListening && this.watchedDatabase === '0' ? this.#question : '';
    this.#write(connection, bytes + question);
    if (isListening) return [this.#answersSoFar(connection)];
    const answers = commands.map(() => connection.read());
    if (question !== '') this.#readContents(connection);
    return answers;
  }

  #answersSoFar(connection: ServerConnection): string {
    // The server has sent its answer to a command when it has answered two later commands.
    this.call('PING');
    this.call('PING');
    return connection.readAll();
  }

  /** Returns the messages that the server has sent to listening connections since the last command. */
  messages(): readonly (readonly [ServerConnection, string])[] {
    if (this.#listening.size === 0) return [];
    this.call('PING');
    const listening = [...this.#used].filter((one) => this.#listening.has(one));
    return listening.map((one) => [one, one.readAll()] as const).filter(([, bytes]) => bytes.length > 0);
  }

  /** Prepares the server for the next story. */
  reset(): void {
    for (const connection of this.#used) this.giveBack(connection);
    this.watch([]);
    this.#hasOldKeys = true;
    this.forgetScripts();
    if (this.#scripts.loadedCount + this.#greetings.size < mostStored) return;
    this.call('SCRIPT', 'FLUSH');
    this.#scripts = new KnownScripts();
    this.#greetings.clear();
  }

  forgetScripts(): void {
    this.#scripts.forget();
  }

  close(): void {
    for (const one of [this.control, ...this.spare, ...this.#used]) one.close();
    closeSync(this.folderFd);
  }
}
