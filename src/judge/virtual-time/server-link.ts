/** Sends commands to a real Redis server, which executes them at the virtual time. */
import { socketName } from '../../backends/redis/redis-process.js';
import type { StoredKey } from '../stories/stage.js';
import { kindOf } from './command-kinds.js';
import { KnownScripts } from './known-scripts.js';
import { notSimulated } from './refusal.js';
import { hasReply, numberAt, request, withoutReplies, type Commands } from './resp.js';
import { ServerConnection } from './server-connection.js';
import { FarExpiries } from './server-time/far-expiries.js';
import { preloadedClock } from './server-time/preloaded-clock.js';
import type { ServerTime } from './server-time/server-time.js';
import { Transactions } from './transactions.js';
import type { VirtualServer } from './virtual-servers.js';

/** Returns the expiry and the name of each key, because one command is faster than one for each key. */
const listKeys = `local found = redis.call('keys', '*')
for i, key in ipairs(found) do found[i] = redis.call('pttl', key) .. ' ' .. key end
return found`;
/** A key that lives longer than this counts as one that never expires. */
const yearMs = 365 * 86_400_000;
export const usualConnections = 24;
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
  /** Connections on which data can arrive at any time: messages, or only the answer to a blocking command. */
  readonly #listening = new Map<ServerConnection, 'messages' | 'answer'>();
  readonly #time: ServerTime;
  readonly #transactions = new Transactions((words) => {
    this.control.write(request('MULTI') + request(...words) + request('DISCARD'));
    return [1, 2, 3].map(() => this.control.read())[1]!;
  });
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
  readonly info: readonly string[];
  #selected = '0';
  #epochMs = 0;
  #contentsMs = -1;

  private constructor(
    private readonly control: ServerConnection,
    /** Connections are used again after a `RESET`, because opening one takes real time. */
    private readonly spare: ServerConnection[],
    clockFile: VirtualServer['clockFile'],
  ) {
    const ask = this.#ask.bind(this);
    this.#time = clockFile === null ? new FarExpiries(ask) : preloadedClock(clockFile, ask);
    this.info = ask('INFO')
      .split('\r\n')
      .filter((line) => fixedFields.test(line));
  }

  /** `connections`: how many connections the clients may have at the same time. */
  static async open({ host, port, clockFile }: VirtualServer, connections = usualConnections): Promise<ServerLink> {
    const first = await ServerConnection.open({ host, port });
    first.write(request('CONFIG', 'GET', 'dir'));
    const [, , , , folder = ''] = first.read().split('\r\n');
    first.close();
    // Messages to a Unix socket arrive in the order in which they were sent, also on different connections. With TCP, they
    // sometimes do not. The path of a socket has a limit of about 100 characters, so it is relative.
    const before = process.cwd();
    process.chdir(Buffer.from(folder, 'latin1').toString());
    const opening = Array.from({ length: 1 + connections }, () => ServerConnection.open({ path: socketName }));
    process.chdir(before);
    const [control, ...spare] = await Promise.all(opening);
    return new ServerLink(control!, spare, clockFile);
  }

  /** Sends a command as it is. */
  #ask(...words: readonly (string | number)[]): string {
    this.control.write(request(...words));
    return this.control.read();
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
    const before = this.#time.prepare(this.#epochMs);
    // A listening connection cannot execute every command, and its answers are not read one by one.
    const preparing = before !== '' && this.#listening.has(connection) ? this.control : connection;
    this.#contents = null;
    if (this.#hasOldKeys) preparing.defer(request('FLUSHALL'));
    this.#hasOldKeys = false;
    preparing.write(preparing === connection ? before + bytes : before);
    if (before !== '') this.#time.prepared(preparing.read());
    if (preparing !== connection) connection.write(bytes);
  }

  call(...words: readonly (string | number)[]): string {
    const script = words[0] === 'EVAL' ? String(words[1]) : undefined;
    this.#write(this.control, request(...this.#time.rewrite(words.map(String), this.#epochMs, script)));
    return this.control.read();
  }

  /** Returns the time in ms until a key expires whose end a client may want to hear about. Infinity if there is none. */
  nextExpiryInMs(): number {
    if (![...this.#listening.keys()].some(({ isTracking }) => isTracking)) return Infinity;
    return this.#time.dueMs() + 1 - this.#epochMs;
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
    this.#question = keys.map((key) => request(this.#time.expiryCommand, key) + request('DUMP', key)).join('');
    this.#contents = null;
  }

  statesOf(keys: readonly string[]): readonly KeyContent[] {
    this.watch(keys);
    if (this.#contents !== null && this.#epochMs === this.#contentsMs) return this.#contents;
    this.#select(this.watchedDatabase);
    this.#write(this.control, this.#question);
    return this.#readContents(this.control);
  }

  #readContents(connection: ServerConnection): readonly KeyContent[] {
    this.#contentsMs = this.#epochMs;
    return (this.#contents = this.#watched.map(() => {
      const [answer, value] = [numberAt(connection.read(), 0), connection.read()];
      const ms = answer === -1 ? Infinity : this.#time.leftMs(answer, this.#epochMs);
      return answer === -2 ? { value: null, leftMs: 0 } : { value, leftMs: ms > yearMs ? Infinity : ms };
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
    connection.write(request('RESET'));
    // A connection that waits for an answer, for example to BLPOP, would not execute `RESET`.
    do this.unblock(connection);
    while (!this.#answersSoFar(connection).endsWith('+RESET\r\n'));
  }

  /** Ends a blocking command, as its timeout does. */
  unblock(connection: ServerConnection): void {
    this.#ask('CLIENT', 'UNBLOCK', connection.id);
  }

  /**
   * Executes commands, and returns the answer to each. A listening connection has one text with all answers so far.
   * `original`: the commands in the Redis protocol, if the caller has them.
   */
  execute(connection: ServerConnection, commands: Commands, original: string | null = null): readonly string[] {
    if (connection.transaction === null && !commands.some((words) => kindOf(words).beginsTransaction))
      return this.#execute(connection, commands, original);
    connection.settings = null;
    return this.#transactions.execute(connection, commands, (some) => {
      const answers = this.#execute(connection, some, null);
      return answers.length < some.length ? withoutReplies(answers[0]!, some.length - 1) : answers.at(-1)!;
    });
  }

  #execute(connection: ServerConnection, commands: Commands, original: string | null): readonly string[] {
    const translated = commands.map((words) =>
      this.#time.rewrite(this.#scripts.translate(words), this.#epochMs, this.#scripts.textOf(words)),
    );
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
      const { subscribes, blocks, changesConnection } = kindOf(words);
      const about = changesConnection ? words[1]?.toUpperCase() : undefined;
      connection.isTracking ||= about === 'TRACKING';
      if (subscribes || connection.isTracking) this.#listening.set(connection, 'messages');
      // A blocking command does not block in a transaction, and otherwise comes alone.
      else if (blocks && commands.length === 1 && !this.#listening.has(connection))
        this.#listening.set(connection, 'answer');
      // The server must know the names of all connections.
      if (about === 'LIST' || about === 'KILL') for (const other of [...this.#used, ...this.spare]) other.write('');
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
    this.#ask('PING');
    this.#ask('PING');
    return this.#received(connection);
  }

  #received(connection: ServerConnection): string {
    const bytes = connection.readAll();
    if (this.#listening.get(connection) === 'answer' && hasReply(bytes)) this.#listening.delete(connection);
    return bytes;
  }

  /** Returns the messages that the server has sent to listening connections since the last command. */
  messages(): readonly (readonly [ServerConnection, string])[] {
    if (this.#listening.size === 0) return [];
    this.call('PING');
    this.#ask('PING');
    const listening = [...this.#used].filter((one) => this.#listening.has(one));
    return listening.map((one) => [one, this.#received(one)] as const).filter(([, bytes]) => bytes.length > 0);
  }

  /** Prepares the server for the next story. */
  reset(): void {
    for (const connection of this.#used) this.giveBack(connection);
    this.watch([]);
    this.#hasOldKeys = true;
    this.forgetScripts();
    if (this.#scripts.loadedCount + this.#greetings.size < mostStored) return;
    this.#ask('SCRIPT', 'FLUSH');
    this.#time.forgetScripts();
    this.#scripts = new KnownScripts();
    this.#greetings.clear();
  }

  forgetScripts(): void {
    this.#scripts.forget();
  }

  close(): void {
    for (const one of [this.control, ...this.spare, ...this.#used]) one.close();
  }
}
