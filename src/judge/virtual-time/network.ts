/** One Redis server, and the simulated network between it and the clients, with the things that can go wrong there. */
import type { Fate, Sender } from '../stories/history.js';
import type { StoredKey } from '../stories/stage.js';
import { isSetup, kindOf, timeoutIn } from './command-kinds.js';
import { notSimulated } from './refusal.js';
import { hasReply, readRequests, withoutPushes, type Commands } from './resp.js';
import type { ServerConnection } from './server-connection.js';
import type { ServerLink } from './server-link.js';
import type { SimSocket, SocketNetwork } from './sim-socket.js';
import type { SimProcess, TimedEvent, VirtualTime } from './virtual-time.js';

/** Virtual time 0, in ms since 1970. */
export const epochMs = 1_800_000_000_000;

type RangeMs = readonly [least: number, most: number];

/** Network delays of messages in one direction. */
export interface Delays {
  readonly usualMs: RangeMs;
  /** Share of the messages that need longer. */
  readonly slowShare: number;
  readonly slowMs: RangeMs;
}

export const fastNetwork: Delays = { usualMs: [0.1, 2], slowShare: 0, slowMs: [0, 0] };

export interface SentCommand {
  readonly process: SimProcess;
  readonly words: readonly string[];
}

/** Says what happens to a request. */
export interface Interference {
  readonly fate: Fate | null;
  /** Time in ms for which a request, its answer or its connection is held. Default: 0 */
  readonly forMs?: number;
  executed?(answers: readonly string[]): void;
}

/** Redis answers this while another client runs a long script. */
export const refusal = '-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n';
const dayMs = 86_400_000;
const unknownSender: Sender = { client: null, place: null };
const nothing = (): null => null;
const always = (): boolean => true;

/** Returns whether a replica gets a command. Commands that are about the connection would do nothing there. */
function isCopied([name]: readonly string[]): boolean {
  return !/^(HELLO|CLIENT|AUTH|PING|QUIT|RESET|WAIT|.*SUBSCRIBE)$/i.test(name!);
}

/** Returns the position of the first command that can block. In a transaction, none can. */
function blockingAt(commands: Commands, isInTransaction: boolean): number {
  if (!commands.some((words) => kindOf(words).blocks)) return -1;
  return commands.findIndex((words) => {
    if (/^(MULTI|EXEC|DISCARD)$/i.test(words[0]!)) isInTransaction = kindOf(words).beginsTransaction;
    return !isInTransaction && timeoutIn(words) !== null;
  });
}

export class Network implements SocketNetwork {
  delays = fastNetwork;
  /** Error of the server's clock at time 0, in ms. Positive if the clock is ahead. */
  aheadMs = 0;
  /** Speed of the clock of the server. 1 is correct, 1.01 is 1 % too fast. */
  clockRate = 1;
  /** The server answers nothing before this time. */
  silentUntilMs = 0;
  /** No client can connect before this time. */
  downUntilMs = 0;
  /** Processes that cannot reach the server. */
  readonly refused = new Set<SimProcess>();
  /** Number of replicas that get the changes of this server, and confirm them. */
  replicas = 0;
  /** Time of the last start of the server. */
  startedMs = -dayMs;
  /** Log of all commands. A replica, or a server that has lost its power, executes a part of them again. */
  readonly #changes: { readonly atMs: number; readonly socket: SimSocket; readonly commands: Commands }[] = [];
  /** For each connection that waits in a blocking command: the function to call after its answer. */
  readonly #blocked = new Map<SimSocket, (answer: string) => void>();
  #nextExpiry: TimedEvent | null = null;
  /** Commands that have arrived while the server was silent. */
  readonly #waiting: (() => void)[] = [];
  /** Decides what happens to a request. `isSwallowed`: true if a silent connection has lost it. Default: nothing */
  interfere: (process: SimProcess, commands: Commands, sender: Sender, isSwallowed: boolean) => Interference | null =
    nothing;
  /** Returns false to refuse a new connection. Default: true */
  accepts: (process: SimProcess) => boolean = always;
  onCommand: (command: SentCommand) => void = nothing;
  /** Returns who sends the current command. Default: unknown, because this takes time */
  senderOf: () => Sender = () => unknownSender;
  readonly sockets = new Set<SimSocket>();

  constructor(
    readonly time: VirtualTime,
    /** The number of the server. The first one is 1. */
    readonly number: number,
    public server: ServerLink,
    readonly port: number,
    private readonly random: () => number,
  ) {}

  /** Lets go of the story. V8 keeps old clients until its next full collection, and would copy all that they can reach. */
  close(): void {
    this.#changes.length = 0;
    this.sockets.clear();
    this.#blocked.clear();
    this.interfere = this.onCommand = nothing;
    this.accepts = always;
    this.senderOf = () => unknownSender;
  }

  delayMs(): number {
    const { usualMs, slowShare, slowMs } = this.delays;
    const [min, max] = this.random() < slowShare ? slowMs : usualMs;
    return min + this.random() * (max - min);
  }

  keys(): readonly StoredKey[] {
    this.#setServerTime();
    return this.server.keys();
  }

  /** Returns the time in ms until a key expires: 0 if it does not exist, and Infinity if it never expires. */
  leftMs(key: string | null): number {
    this.#setServerTime();
    return key === null ? 0 : this.server.statesOf([key])[0]!.leftMs;
  }

  /** Returns the value of each key, and when it expires in virtual time. */
  watchedKeys(keys: readonly string[]): readonly { readonly value: string | null; readonly endMs: number }[] {
    this.#setServerTime();
    return this.server
      .statesOf(keys)
      .map(({ value, leftMs }) => ({ value, endMs: this.time.nowMs + leftMs / this.clockRate }));
  }

  /** Executes a command that belongs to no client. Returns the answer in the Redis protocol. */
  call(...words: readonly (string | number)[]): string {
    this.#setServerTime();
    return this.server.call(...words);
  }

  /** Runs a script in the database of the lock, and returns the number that it answers. */
  evaluate(script: string, argument: string): number {
    this.#setServerTime();
    return this.server.evaluate(script, argument);
  }

  #setServerTime(): void {
    this.server.setTime(epochMs + this.time.nowMs * this.clockRate + this.aheadMs);
  }

  restart(forMs: number, keepsData: boolean): void {
    this.downUntilMs = this.time.nowMs + forMs;
    this.startedMs = this.downUntilMs;
    this.server.forgetScripts();
    if (!keepsData) this.call('FLUSHALL');
    this.disconnect(null);
  }

  /** Deletes the changes after the given time, for example because they were not on the disk yet. */
  loseChanges(untilMs: number): void {
    this.call('FLUSHALL');
    this.#changes.splice(this.#changes.findLastIndex(({ atMs }) => atMs <= untilMs) + 1);
    this.#repeatChanges(this.server, untilMs);
  }

  #repeatChanges(on: ServerLink, untilMs: number): void {
    // Each client needs its own connection, because transactions and the chosen database belong to it.
    const connections = new Map<SimSocket, ServerConnection>();
    for (const { atMs, socket, commands } of this.#changes) {
      if (atMs > untilMs) break;
      if (!connections.has(socket)) connections.set(socket, on.take());
      on.setTime(epochMs + atMs);
      for (const words of commands.filter(isCopied)) on.execute(connections.get(socket)!, [words]);
    }
    for (const connection of connections.values()) on.giveBack(connection);
  }

  /**
   * Lets a replica take over that has all changes until the given time. The changes are repeated on another server at this
   * moment, because the replication of a real server takes a different time in every run.
   */
  replaceBy({ server: replica }: Network, untilMs: number): void {
    this.#repeatChanges(replica, untilMs);
    this.server = replica;
    this.disconnect(null);
  }

  /** Closes all connections of a process, or all connections. Returns their number. */
  disconnect(process: SimProcess | null): number {
    const own = [...this.sockets].filter(
      (socket) => (process ?? socket.owner) === socket.owner && !socket.destroyed && !socket.isBroken,
    );
    for (const socket of own) socket.fail('read ECONNRESET', 'ECONNRESET');
    return own.length;
  }

  /** Reports the commands that a client writes to a silent connection. */
  swallow(socket: SimSocket, bytes: string): void {
    if (bytes.startsWith('*')) this.interfere(socket.owner, readRequests(bytes).commands, unknownSender, true);
  }

  /** Executes the commands that have arrived at the server, or keeps them while the server is silent. */
  receive(socket: SimSocket, bytes: string, sender: Sender): void {
    const execute = (): void => this.#arrive(socket, bytes, sender);
    if (this.#waiting.length === 0 && this.time.nowMs >= this.silentUntilMs) return execute();
    this.#waiting.push(execute);
    if (this.#waiting.length === 1) this.#waitUntilAnswering();
  }

  #waitUntilAnswering(): void {
    const { time } = this;
    time.scheduleAt(this.silentUntilMs, null, () => {
      if (time.nowMs < this.silentUntilMs) return this.#waitUntilAnswering();
      for (const execute of this.#waiting.splice(0)) execute();
    });
  }

  #arrive(socket: SimSocket, bytes: string, sender: Sender): void {
    if (socket.isBroken) return;
    if (socket.held !== null) return void socket.held.push(() => this.#arrive(socket, bytes, sender));
    const { time } = this;
    const arrived = socket.unread + bytes;
    const { commands, bytes: used } = readRequests(arrived);
    socket.unread = arrived.slice(used);
    if (commands.length === 0) return;
    const interference = this.interfere(socket.owner, commands, sender, false) ?? { fate: null };
    const { fate, forMs = 0 } = interference;
    const execute = (): void => this.#execute(socket, commands, arrived.slice(0, used), interference);
    if (fate === 'lose-command') return socket.fail('read ECONNRESET', 'ECONNRESET');
    if (socket.isBroken) return;
    if (fate === 'refuse' && !socket.isInTransaction) return socket.deliver(refusal.repeat(commands.length));
    if (fate === 'hold-command') return socket.hold(time.nowMs + forMs, execute);
    if (fate === 'hold-answer') socket.holdAnswers(time.nowMs + forMs);
    if (fate === 'go-silent') socket.goSilent(time.nowMs + forMs);
    execute();
  }

  /** `bytes`: the commands in the Redis protocol. Null if they are only a part of a request. */
  #execute(socket: SimSocket, commands: Commands, bytes: string | null, interference: Interference): void {
    if (socket.isBroken || !this.sockets.has(socket) || commands.length === 0) return;
    const at = blockingAt(commands, socket.isInTransaction);
    if (at > 0) this.#execute(socket, commands.slice(0, at), null, interference);
    if (at >= 0) return this.#block(socket, commands[at]!, commands.slice(at + 1), interference);
    const adapted = commands.some((words) => kindOf(words).needsSimulation)
      ? commands.map((words) => this.#adapt(socket, words))
      : null;
    this.#setServerTime();
    const answers = this.server.execute(socket.connection, adapted ?? commands, adapted ? null : bytes);
    this.#changes.push({ atMs: this.time.nowMs, socket, commands });
    this.#answer(socket, commands, answers, interference);
  }

  #answer(socket: SimSocket, commands: Commands, answers: readonly string[], { fate, executed }: Interference): void {
    if (!commands.every(isSetup)) this.server.database = socket.database;
    executed?.(socket.connection.isTracking ? answers.map(withoutPushes) : answers);
    for (const words of commands) this.onCommand({ process: socket.owner, words });
    if (fate === 'lose-answer') socket.fail('read ECONNRESET', 'ECONNRESET');
    else if (fate !== 'die' && answers[0] !== '') socket.deliver(answers.join(''));
    this.#deliverMessages();
  }

  /** The real server waits without a limit, because the timeout is virtual. `later`: the rest of the request. */
  #block(socket: SimSocket, words: readonly string[], later: Commands, interference: Interference): void {
    if (socket.isBroken) return;
    const { server, time } = this;
    const { connection } = socket;
    const { at, unitMs } = timeoutIn(words)!;
    const ms = Number(words[at]) * unitMs;
    this.#setServerTime();
    const answers = server.execute(connection, [ms > 0 ? words.with(at, '0') : words]);
    let timeout: TimedEvent | null = null;
    const held = (socket.held = [() => this.#execute(socket, later, null, interference)]);
    const goOn = (): void => {
      if (timeout !== null) timeout.isCancelled = true;
      // A replica must take the element at this moment, without waiting.
      this.#changes.push({ atMs: time.nowMs, socket, commands: [['MULTI'], words, ['EXEC']] });
      time.schedule(0, null, () => {
        socket.held = null;
        for (const next of held) next();
      });
    };
    const end = (): void => {
      if (!socket.isOn(connection)) return;
      server.unblock(connection);
      this.#deliverMessages();
    };
    if (hasReply(answers[0]!)) goOn();
    else {
      this.#blocked.set(socket, (answer) => {
        interference.executed?.([withoutPushes(answer)]);
        goOn();
      });
      if (ms > 0) timeout = time.schedule(ms + 1, null, end);
    }
    this.#answer(socket, [words], answers, interference);
  }

  /** Does the part of a command that the real server would do in real time. Returns the command for the real server. */
  #adapt(socket: SimSocket, words: readonly string[]): readonly string[] {
    const { time } = this;
    const [name = '', first = '', second = ''] = words;
    switch (name.toUpperCase()) {
      case 'SELECT':
        socket.database = first;
        return words;
      case 'MULTI':
      case 'EXEC':
      case 'DISCARD':
        socket.isInTransaction = /^MULTI$/i.test(name);
        return words;
      case 'INFO':
        return ['ECHO', this.#info()];
      case 'QUIT':
        // The real connection stays open for the next client. UNWATCH has the same answer.
        time.schedule(0, null, () => socket.hangUp());
        return ['UNWATCH'];
      case 'WAIT':
        if (this.replicas >= Number(first)) socket.blockUntil(time.nowMs + this.delayMs());
        else if (Number(second) > 0) socket.blockUntil(time.nowMs + Number(second));
        else socket.isSilent = true;
        return ['EVAL', `return ${this.replicas}`, '0'];
      case 'WAITAOF':
        throw notSimulated('a lock that waits for the disk of the server');
      case 'SUBSCRIBE':
      case 'PSUBSCRIBE':
        // The server looks for expired keys in real time.
        if (words.some((word) => word.startsWith('__key')))
          throw notSimulated('a lock that uses keyspace notifications');
    }
    return words;
  }

  /** Returns the answer to `INFO`. Most fields of the real answer differ in every run. */
  #info(): string {
    const uptime = Math.max(0, Math.floor((this.time.nowMs - this.startedMs) / 1000));
    return [...this.server.info, `uptime_in_seconds:${uptime}`, `connected_slaves:${this.replicas}`, ''].join('\r\n');
  }

  #deliverMessages(): void {
    this.#setServerTime();
    for (const [connection, message] of this.server.messages())
      for (const socket of [...this.sockets].filter((one) => one.isOn(connection))) {
        socket.deliver(message);
        if (!hasReply(message)) continue;
        this.#blocked.get(socket)?.(message);
        this.#blocked.delete(socket);
      }
    // A client that caches a key must hear that it has expired.
    const ms = this.server.nextExpiryInMs();
    if (this.#nextExpiry !== null) this.#nextExpiry.isCancelled = true;
    if (ms < Infinity)
      this.#nextExpiry = this.time.schedule(Math.max(1, ms / this.clockRate), null, () => this.#deliverMessages());
  }
}

export function keysOn(servers: readonly Network[]): readonly StoredKey[] {
  return servers.flatMap((server) => server.keys());
}
