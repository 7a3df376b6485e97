/** Executes commands on a real Redis server, and makes key expiry follow the simulation's virtual time. */
import { socketName } from '../../backends/redis/redis-process.js';
import type { StoredKey } from '../test-cases/history.js';
import { withRealIds, withShownIds } from './client-list.js';
import { isLogin, kindOf } from './command-kinds.js';
import { KnownScripts } from './known-scripts.js';
import { notSimulated } from './refusal.js';
import { ReplyDeadline } from './reply-deadline.js';
import { numberAt } from '../../backends/redis/redis-wire.js';
import { hasReply, readRequests, request, withoutPushes, withoutReplies, type Commands } from './resp.js';
import { ServerConnection } from './server-connection.js';
import { FarExpiries } from './server-time/far-expiries.js';
import { preloadedClock } from './server-time/preloaded-clock.js';
import type { ServerTime } from './server-time/server-time.js';
import { Transactions } from './transactions.js';
import type { VirtualServer } from './virtual-servers.js';
import { hashOf } from '../test-cases/recorder.js';

/** Lua script that returns the TTL and the name of every key. One script is faster than one command per key. */
const listKeys = `local found = redis.call('keys', '*')
for i, key in ipairs(found) do found[i] = redis.call('pttl', key) .. ' ' .. key end
return found`;
/** A TTL of more than one year is treated as no expiry. */
const yearMs = 365 * 86_400_000;
/** Maximum number of client connections to one server. */
export const mostConnections = 500;
/**
 * Size limit for the caches of Lua scripts and handshake replies. Without a limit, they would grow forever if every
 * script contained a unique token.
 */
const mostStored = 200;
/** A script that only this process loads. */
const ownScript = `return ${process.pid}`;

/** Returns true if the reply to this command is the same on every new connection, and can therefore be cached. */
function hasFixedAnswer([name = '', first = '']: readonly string[]): boolean {
  return /^(HELLO|PING|ECHO|COMMAND)$/i.test(name) || /^(CLIENT (SET|MAINT)|SCRIPT LOAD)/i.test(`${name} ${first}`);
}

interface KeyContent {
  /** The key's value, as the raw reply to `DUMP`. Null if the key does not exist. */
  readonly value: string | null;
  /** Time in ms until the key expires: 0 if it does not exist, and Infinity if it never expires. */
  readonly leftMs: number;
}

/** Reads the answer of the script `listKeys`. */
function keysIn(answer: string): readonly StoredKey[] {
  const [, ...lines] = answer.split('\r\n');
  // In the Redis protocol, each string is preceded by a line with its length. Those lines are skipped.
  return lines.flatMap((line, at) => {
    if (at % 2 === 0) return [];
    const ms = Number.parseInt(line, 10);
    return ms === -2 ? [] : [{ name: line.slice(line.indexOf(' ') + 1), expiresInMs: ms === -1 ? null : ms }];
  });
}

export class ServerLink {
  readonly #control: ServerConnection;
  readonly #used = new Set<ServerConnection>();
  /** Idle connections. They are reused after a `RESET`, because opening one takes real time. */
  readonly #spare: ServerConnection[] = [];
  #lastId = 0;
  /** True at the start, because an earlier process may have used the server. */
  #hasFunctions = true;
  /** Connections that can receive data at any time: Pub/Sub or push messages, or the reply to a blocking command. */
  readonly #listening = new Map<ServerConnection, 'messages' | 'answer'>();
  readonly #time: ServerTime;
  readonly #transactions = new Transactions((words) => {
    this.#control.write(request('MULTI') + request(...words) + request('DISCARD'));
    return [1, 2, 3].map(() => this.#control.read())[1]!;
  });
  /** The lock keys whose value and expiry the simulation reads after each client command. */
  #watched: readonly string[] = [];
  #question = '';
  /** Cached value and expiry of each watched lock key. Null if a command may have changed the keys. */
  #contents: readonly KeyContent[] | null = null;
  /** The Redis database that the most recent client command used. */
  database = '0';
  watchedDatabase = '0';
  /**
   * Cached replies to handshake commands, such as HELLO. The cache key is the connection's settings plus the request.
   */
  readonly #greetings = new Map<string, readonly string[]>();
  #scripts = new KnownScripts();
  /** True if the server still has the keys of the previous simulation. FLUSHALL is then sent with the next command. */
  #hasOldKeys = false;
  /** The lines of `INFO` at the start of the server. */
  readonly info: readonly string[];
  #selected = '0';
  #epochMs = 0;
  #contentsMs = -1;
  /** The virtual time of the latest command that the server has received. */
  #writtenMs = -1;

  private constructor(
    /** The folder of the server's Unix socket. */
    private readonly folder: string,
    clockFile: VirtualServer['clockFile'],
    private readonly deadline: ReplyDeadline,
  ) {
    this.#control = this.#connect();
    // Without compression, the reply to `DUMP` contains the token of a lock as text.
    this.#ask('CONFIG', 'SET', 'rdbcompression', 'no');
    const ask = this.#ask.bind(this);
    this.#time = clockFile === null ? new FarExpiries(ask) : preloadedClock(clockFile, ask);
    this.info = ask('INFO').split('\r\n').slice(1, -2);
  }

  /** @param replyLimitMs The server is killed if a reply takes longer. Default: 30 s */
  static async open({ host, port, pid, clockFile }: VirtualServer, replyLimitMs?: number): Promise<ServerLink> {
    const deadline = new ReplyDeadline(pid, replyLimitMs);
    const first = await ServerConnection.open({ host, port }, deadline);
    first.write(request('CONFIG', 'GET', 'dir'));
    const [, , , , folder = ''] = first.read().split('\r\n');
    first.close();
    return new ServerLink(Buffer.from(folder, 'latin1').toString(), clockFile, deadline);
  }

  /** Uses a Unix socket, because it keeps the order of messages across connections, and TCP sometimes does not. */
  #connect(): ServerConnection {
    return ServerConnection.openNow(this.folder, socketName, this.deadline);
  }

  /** Sends a command to the real server without converting its times, and returns the raw reply. */
  #ask(...words: readonly (string | number)[]): string {
    this.#control.write(request(...words));
    return this.#control.read();
  }

  /** Sets the virtual time, in ms since 1970, at which the server executes the next commands. */
  setTime(epochMs: number): void {
    // Round to microseconds. Otherwise the server and `statesOf` could compute different milliseconds.
    this.#epochMs = Math.round(epochMs * 1000) / 1000;
  }

  /** Selects the Redis database for lockbench's own commands. */
  #select(database: string): void {
    if (database !== this.#selected) this.call('SELECT', database);
    this.#selected = database;
  }

  #write(connection: ServerConnection, bytes: string): void {
    const before = this.#time.prepare(this.#epochMs);
    // A subscribed or blocked connection cannot run the script that deletes expired keys. Use the control connection.
    const preparing = before !== '' && this.#listening.has(connection) ? this.#control : connection;
    this.#contents = null;
    this.#writtenMs = this.#epochMs;
    if (this.#hasOldKeys) preparing.defer(request('FLUSHALL'));
    this.#hasOldKeys = false;
    preparing.write(preparing === connection ? before + bytes : before);
    if (before !== '') this.#time.prepared(preparing.read());
    if (preparing !== connection) connection.write(bytes);
  }

  call(...words: readonly (string | number)[]): string {
    const script = words[0] === 'EVAL' ? String(words[1]) : undefined;
    this.#write(this.#control, request(...this.#time.rewrite(words.map(String), this.#epochMs, script)));
    return this.#control.read();
  }

  /**
   * Returns the time in ms until the next key may expire. Only client-side caching needs this time. Returns Infinity if
   * no client has enabled it.
   */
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

  /**
   * Sets the keys to watch. Their values and expiry times are fetched with every client command, to save a round trip.
   */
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
    this.#write(this.#control, this.#question);
    return this.#readContents(this.#control);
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
    if (this.#used.size >= mostConnections)
      throw notSimulated(`a lock with more than ${mostConnections} connections at the same time`);
    const connection = this.#spare.pop() ?? this.#connect();
    connection.shown = { id: (this.#lastId += 1), openedMs: this.#epochMs, usedMs: this.#epochMs };
    this.#used.add(connection);
    return connection;
  }

  giveBack(connection: ServerConnection): void {
    if (!this.#used.delete(connection)) return;
    this.#spare.push(connection);
    if (this.#listening.delete(connection)) this.#stopListening(connection);
    connection.reset();
  }

  #stopListening(connection: ServerConnection): void {
    connection.write(request('RESET'));
    // A connection that waits for an answer, for example to BLPOP, would not execute `RESET`.
    this.deadline.wait(() => {
      do this.unblock(connection);
      while (!this.#answersSoFar(connection).endsWith('+RESET\r\n'));
    });
  }

  /** Unblocks a connection as if its blocking command had timed out. */
  unblock(connection: ServerConnection): void {
    this.#ask('CLIENT', 'UNBLOCK', connection.id);
  }

  /**
   * Executes commands, and returns one raw reply per command. For a subscribed or blocked connection, returns a single
   * string with everything received so far.
   * @param original The same commands, already encoded in the Redis protocol, if available.
   */
  execute(connection: ServerConnection, commands: Commands, original: string | null = null): readonly string[] {
    if (connection.transaction === null && !commands.some((words) => kindOf(words).beginsTransaction))
      return this.#execute(connection, commands, original);
    connection.settings = null;
    return this.#transactions.execute(connection, commands, (some) => {
      const restoreScripts = this.#scripts.save();
      const answers = this.#execute(connection, some, null);
      const answer = answers.length < some.length ? withoutReplies(answers[0]!, some.length - 1) : answers.at(-1)!;
      // A transaction that was discarded or aborted has loaded no script.
      if (some.length > 1 && !/^\*\d/.test(withoutPushes(answer))) restoreScripts();
      return answer;
    });
  }

  #execute(connection: ServerConnection, commands: Commands, original: string | null): readonly string[] {
    const translated = commands.map((words) =>
      kindOf(words).isAboutClient
        ? withRealIds(words, connection, this.#used)
        : this.#time.rewrite(this.#scripts.translate(words), this.#epochMs, this.#scripts.textOf(words)),
    );
    const isSame = original !== null && translated.every((words, at) => words === commands[at]);
    const bytes = isSame ? original : translated.map((words) => request(...words)).join('');
    connection.shown.usedMs = this.#epochMs;
    if (!commands.every(hasFixedAnswer)) connection.settings = null;
    const send = (): readonly string[] =>
      connection.settings === null ? this.#send(connection, bytes, commands) : this.#greet(connection, bytes, commands);
    const answers = this.deadline.wait(send, commands);
    return answers.map((answer, at) =>
      kindOf(commands[at]!).showsClient
        ? withShownIds(commands[at]!, answer, connection, this.#used, this.#epochMs)
        : answer,
    );
  }

  /** Answers handshake commands, such as HELLO, from a cache, because every simulation opens new connections. */
  #greet(connection: ServerConnection, bytes: string, commands: Commands): readonly string[] {
    const key = `${connection.settings} ${bytes}`;
    const settings = commands.filter(([name]) => /^(HELLO|CLIENT)$/i.test(name!)).map((words) => request(...words));
    connection.settings += settings.join('');
    // A login is never deferred, because it cannot follow other commands in one write. See `#writeLogins`.
    if (!this.#greetings.has(key) || commands.some(isLogin))
      this.#greetings.set(key, this.#send(connection, bytes, commands));
    else for (const setting of settings) connection.defer(setting);
    return this.#greetings.get(key)!;
  }

  /** Records how commands that are about to be sent change the state of their connection and the server. */
  #noteEffects(connection: ServerConnection, commands: Commands): void {
    for (const words of commands) {
      const { subscribes, blocks, changesConnection, managesFunctions } = kindOf(words);
      this.#hasFunctions ||= managesFunctions;
      const about = changesConnection ? words[1]?.toUpperCase() : undefined;
      connection.isTracking ||= about === 'TRACKING';
      if (subscribes || connection.isTracking) this.#listening.set(connection, 'messages');
      // A blocking command that is sent with other commands is part of a transaction, where it does not block.
      else if (blocks && commands.length === 1 && !this.#listening.has(connection))
        this.#listening.set(connection, 'answer');
      // CLIENT LIST needs the names of all connections. Send the queued setup commands first.
      if (about === 'LIST') for (const other of this.#used) other.write('');
      connection.isPlain &&= !changesConnection || connection.settings !== null;
    }
  }

  #send(connection: ServerConnection, bytes: string, commands: Commands): readonly string[] {
    this.#noteEffects(connection, commands);
    const isListening = this.#listening.has(connection);
    const question = connection.isPlain && !isListening && this.watchedDatabase === '0' ? this.#question : '';
    if (commands.some(isLogin)) this.#writeLogins(connection, bytes + question);
    else this.#write(connection, bytes + question);
    if (isListening) return [this.#answersSoFar(connection)];
    const answers = commands.map(() => connection.read());
    if (question !== '') this.#readContents(connection);
    return answers;
  }

  /**
   * Sends commands among which is a login. Newer versions of Redis omit the reply to a rejected login if they have not
   * yet sent all earlier replies on that connection. So each login waits for those.
   */
  #writeLogins(connection: ServerConnection, bytes: string): void {
    this.#write(connection, '');
    for (const words of readRequests(bytes).commands) {
      if (isLogin(words)) this.#flushReplies();
      connection.write(request(...words));
    }
  }

  /** Waits until the server has sent its replies to all other connections. Two PINGs make sure of that. */
  #flushReplies(): void {
    this.#ask('PING');
    this.#ask('PING');
  }

  #answersSoFar(connection: ServerConnection): string {
    this.#flushReplies();
    return this.#received(connection);
  }

  #received(connection: ServerConnection): string {
    const bytes = connection.readAll();
    if (this.#listening.get(connection) === 'answer' && hasReply(bytes)) this.#listening.delete(connection);
    return bytes;
  }

  /** Returns the data that has arrived on subscribed or blocked connections since the last command. */
  messages(): readonly (readonly [ServerConnection, string])[] {
    if (this.#listening.size === 0) return [];
    // The first PING lets keys expire, and the second waits for the messages. A command at this time has done the first.
    const isBlocked = [...this.#listening.values()].includes('answer');
    if (isBlocked || this.#writtenMs !== this.#epochMs) this.call('PING');
    this.#ask('PING');
    const listening = [...this.#used].filter((one) => this.#listening.has(one));
    return listening.map((one) => [one, this.#received(one)] as const).filter(([, bytes]) => bytes.length > 0);
  }

  /** Resets the server's connections, keys and scripts for the next simulation. */
  reset(): void {
    for (const connection of this.#used) this.giveBack(connection);
    this.watch([]);
    this.#hasOldKeys = true;
    this.#writtenMs = -1;
    this.#lastId = 0;
    if (this.#hasFunctions) this.#ask('FUNCTION', 'FLUSH');
    this.#hasFunctions = false;
    this.forgetScripts();
    this.#time.isPaused = false;
    // Another process can have used the server, and flushed the scripts whose hashes this one has kept.
    const isFlushed = this.#ask('SCRIPT', 'EXISTS', hashOf(ownScript)).includes(':0');
    if (!isFlushed && this.#scripts.loadedCount + this.#greetings.size < mostStored) return;
    if (!isFlushed) this.#ask('SCRIPT', 'FLUSH');
    this.#ask('SCRIPT', 'LOAD', ownScript);
    this.#time.forgetScripts();
    this.#scripts = new KnownScripts();
    this.#greetings.clear();
  }

  /** Number of scripts that the clients have left in the server. */
  get scriptCount(): number {
    return this.#scripts.knownCount;
  }

  /** Lets keys outlive their TTL until the next `reset`, because the search for expired ones is slow among many keys. */
  pauseExpiry(): void {
    this.#time.isPaused = true;
  }

  forgetScripts(): void {
    this.#scripts.forget();
  }

  close(): void {
    for (const one of [this.#control, ...this.#spare, ...this.#used]) one.close();
    this.deadline.close();
  }
}
