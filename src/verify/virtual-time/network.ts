/**
 * Simulates the network between the clients and one Redis server, including delays, lost messages and server failures.
 */
import type { Change } from '../findings/fix.js';
import type { Fate, Sender } from '../test-cases/history.js';
import type { StoredKey } from '../test-cases/history.js';
import { isSetup, kindOf, timeoutIn } from './command-kinds.js';
import { notSimulated } from './refusal.js';
import { hasReply, readRequests, withoutPushes, type Commands } from './resp.js';
import type { ServerConnection } from './server-connection.js';
import type { ServerLink } from './server-link.js';
import { epochMs } from '../test-cases/test-case.js';
import type { SimSocket, SocketNetwork } from './sim-socket.js';
import type { SimProcess, TimedEvent, VirtualTime } from './virtual-time.js';

type RangeMs = readonly [least: number, most: number];

/** Network delays of messages in one direction. */
export interface Delays {
  readonly usualMs: RangeMs;
  /** Share of messages that get a delay from `slowMs` instead of `usualMs`. */
  readonly slowShare: number;
  readonly slowMs: RangeMs;
}

export const fastNetwork: Delays = { usualMs: [0.1, 2], slowShare: 0, slowMs: [0, 0] };

export interface SentCommand {
  readonly process: SimProcess;
  readonly words: readonly string[];
}

/** The fault to apply to one request, such as losing or delaying it. */
export interface Interference {
  readonly fate: Fate | null;
  /** Duration of the fault in ms, for example how long a reply is delayed. Default: 0 */
  readonly forMs?: number;
  /** Called just before the server executes the request. Returns how to change it, or null. */
  change?(): Change | null;
  executed?(answers: readonly string[]): void;
}

/** The error reply of Redis while another client runs a long script. */
export const refusal = '-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n';
/** Fields of `INFO` that clients read when they connect. */
const greetingFields = /^((redis|valkey)_version|(redis|server)_mode|loading|role|maxmemory_policy|cluster_enabled):/;
const dayMs = 86_400_000;
const unknownSender: Sender = { client: null, place: null };
const nothing = (): null => null;
const always = (): boolean => true;

/** Returns whether a command is replayed on a replica. Commands that affect only the connection are skipped. */
function isCopied([name]: readonly string[]): boolean {
  return !/^(HELLO|CLIENT|AUTH|PING|QUIT|RESET|WAIT|.*SUBSCRIBE)$/i.test(name!);
}

/** Returns the index of the first blocking command, or -1. Commands inside a transaction never block. */
function blockingAt(commands: Commands, isInTransaction: boolean): number {
  if (!commands.some((words) => kindOf(words).blocks)) return -1;
  return commands.findIndex((words) => {
    if (/^(MULTI|EXEC|DISCARD)$/i.test(words[0]!)) isInTransaction = kindOf(words).beginsTransaction;
    return !isInTransaction && timeoutIn(words) !== null;
  });
}

export class Network implements SocketNetwork {
  delays = fastNetwork;
  /** Offset of the server's clock at the start of the simulation, in ms. Positive if the clock is ahead. */
  aheadMs = 0;
  /** Speed of the clock of the server. 1 is correct, 1.01 is 1 % too fast. */
  clockRate = 1;
  /** The server answers nothing before this time. */
  silentUntilMs = 0;
  /** No client can connect before this time. */
  downUntilMs = 0;
  /** Processes that cannot reach the server. */
  readonly refused = new Set<SimProcess>();
  /** Number of replicas that acknowledge this server's writes, as reported by WAIT and INFO. */
  replicas = 0;
  /** Time of the last start of the server. */
  startedMs = -dayMs;
  /** Log of all executed commands. A part of it is replayed to simulate a lagging replica or a power failure. */
  readonly #changes: {
    readonly atMs: number;
    readonly clockMs: number;
    readonly socket: SimSocket;
    readonly commands: Commands;
  }[] = [];
  /** Maps each connection that waits in a blocking command to the callback for its reply. */
  readonly #blocked = new Map<SimSocket, (answer: string) => void>();
  #nextExpiry: TimedEvent | null = null;
  /** Requests that arrived while the server was unresponsive. They run when it responds again. */
  readonly #waiting: (() => void)[] = [];
  /**
   * Hook that chooses the fault for a request. Default: no fault
   * @param isSwallowed True if the request was sent on a dead connection and never reaches the server.
   */
  interfere: (process: SimProcess, commands: Commands, sender: Sender, isSwallowed: boolean) => Interference | null =
    nothing;
  /** Hook that returns false to refuse a new connection. Default: accepts all connections */
  accepts: (process: SimProcess) => boolean = always;
  onCommand: (command: SentCommand) => void = nothing;
  /** Hook that is called if a request must wait for a blocking command on its connection. */
  onHeld: (process: SimProcess) => void = nothing;
  /**
   * Hook that returns which client and which source line sent the current command. The lookup is slow, so the default
   * hook skips it.
   */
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

  /** Clears all references to the finished simulation, so that the garbage collector can free it sooner. */
  close(): void {
    this.#changes.length = 0;
    this.sockets.clear();
    this.#blocked.clear();
    this.interfere = this.onCommand = this.onHeld = nothing;
    this.accepts = always;
    this.senderOf = () => unknownSender;
  }

  /** Frees the log of commands. Afterwards, no replica can be simulated. */
  forgetChanges(): void {
    this.#changes.length = 0;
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

  /** Executes one of lockbench's own commands on the server. Returns the raw reply in the Redis protocol. */
  call(...words: readonly (string | number)[]): string {
    this.#setServerTime();
    return this.server.call(...words);
  }

  /** Runs a Lua script in the Redis database that the lock uses. Returns the script's integer result. */
  evaluate(script: string, argument: string): number {
    this.#setServerTime();
    return this.server.evaluate(script, argument);
  }

  #setServerTime(): void {
    this.server.setTime(this.#clockMs());
  }

  /** Returns the time on the server's clock, which a fault may have changed. */
  #clockMs(): number {
    return epochMs + this.time.nowMs * this.clockRate + this.aheadMs;
  }

  restart(forMs: number, keepsData: boolean): void {
    this.downUntilMs = this.time.nowMs + forMs;
    this.startedMs = this.downUntilMs;
    this.server.forgetScripts();
    if (!keepsData) this.call('FLUSHALL');
    this.disconnect(null);
  }

  /** Discards all writes after the given time, for example to simulate a power failure before they reached the disk. */
  loseChanges(untilMs: number): void {
    this.call('FLUSHALL');
    this.#changes.splice(this.#changes.findLastIndex(({ atMs }) => atMs <= untilMs) + 1);
    this.#repeatChanges(this.server, untilMs);
  }

  #repeatChanges(on: ServerLink, untilMs: number): void {
    // Replays each client's commands on a separate connection, because transactions and SELECT apply per connection.
    const connections = new Map<SimSocket, ServerConnection>();
    for (const { atMs, clockMs, socket, commands } of this.#changes) {
      if (atMs > untilMs) break;
      if (!connections.has(socket)) connections.set(socket, on.take());
      on.setTime(clockMs);
      for (const words of commands.filter(isCopied)) on.execute(connections.get(socket)!, [words]);
    }
    for (const connection of connections.values()) on.giveBack(connection);
  }

  /**
   * Fails over to a replica that has received all writes up to `untilMs`. The writes are replayed from a log, because
   * the timing of real replication differs between runs.
   */
  replaceBy({ server: replica }: Network, untilMs: number): void {
    this.#repeatChanges(replica, untilMs);
    this.server = replica;
    this.disconnect(null);
  }

  /** Closes the connections of one process, or of all processes if `process` is null. Returns how many were closed. */
  disconnect(process: SimProcess | null): number {
    const own = [...this.sockets].filter(
      (socket) => (process ?? socket.owner) === socket.owner && !socket.destroyed && !socket.isBroken,
    );
    for (const socket of own) socket.fail('read ECONNRESET', 'ECONNRESET');
    return own.length;
  }

  /** Reports commands that a client writes to a dead connection. The server never receives them. */
  swallow(socket: SimSocket, bytes: string): void {
    if (bytes.startsWith('*')) this.interfere(socket.owner, readRequests(bytes).commands, unknownSender, true);
  }

  /** Executes a request that has reached the server, or queues it while the server is unresponsive. */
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
    if (socket.held !== null) this.onHeld(socket.owner);
    if (socket.held !== null) return void socket.held.push(() => this.#arrive(socket, bytes, sender));
    const { time } = this;
    const arrived = socket.unread + bytes;
    const { commands, bytes: used } = readRequests(arrived);
    socket.unread = arrived.slice(used);
    if (commands.length === 0) return;
    const interference = this.interfere(socket.owner, commands, { ...sender, connection: socket.number }, false) ?? {
      fate: null,
    };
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

  /** @param bytes The commands, encoded in the Redis protocol. Null if the original request was split. */
  #execute(socket: SimSocket, commands: Commands, bytes: string | null, interference: Interference): void {
    if (socket.isBroken || !this.sockets.has(socket) || commands.length === 0) return;
    const at = blockingAt(commands, socket.isInTransaction);
    if (at > 0) this.#execute(socket, commands.slice(0, at), null, interference);
    if (at >= 0) return this.#block(socket, commands[at]!, commands.slice(at + 1), interference);
    const change = socket.isInTransaction ? null : interference.change?.();
    const adapted = commands.some((words) => kindOf(words).needsSimulation)
      ? commands.map((words) => this.#adapt(socket, words))
      : change?.commands;
    for (const words of change?.before ?? []) this.call(...words);
    this.#setServerTime();
    const answers = this.server.execute(socket.connection, adapted ?? commands, adapted ? null : bytes);
    for (const words of change?.after ?? []) this.call(...words);
    this.#changes.push({ atMs: this.time.nowMs, clockMs: this.#clockMs(), socket, commands });
    this.#answer(socket, commands, answers, interference);
  }

  #answer(socket: SimSocket, commands: Commands, answers: readonly string[], { fate, executed }: Interference): void {
    if (!commands.every(isSetup)) this.server.database = socket.database;
    executed?.(socket.connection.isTracking ? answers.map(withoutPushes) : answers);
    for (const words of commands) this.onCommand({ process: socket.owner, words });
    if (fate === 'lose-answer') socket.fail('read ECONNRESET', 'ECONNRESET');
    else if (fate !== 'die' && answers[0] !== '') socket.deliver(answers.join(''));
    this.deliverMessages();
  }

  /**
   * Executes a blocking command, such as BLPOP. Its timeout is simulated with a virtual timer.
   * @param later The remaining commands of the same request.
   */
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
      // Logs the blocking command inside a transaction, so that it does not block when it is replayed on a replica.
      this.#changes.push({
        atMs: time.nowMs,
        clockMs: this.#clockMs(),
        socket,
        commands: [['MULTI'], words, ['EXEC']],
      });
      time.schedule(0, null, () => {
        socket.held = null;
        for (const next of held) next();
      });
    };
    const end = (): void => {
      if (!socket.isOn(connection)) return;
      server.unblock(connection);
      this.deliverMessages();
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

  /**
   * Simulates commands that cannot run unchanged, such as WAIT or QUIT. Returns the command to send to the real server.
   */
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
      case 'INFO': {
        // Clients send INFO when they connect. A short reply is enough for that, and much faster to parse.
        const isGreeting = words.length === 1 && !socket.hasAskedInfo && socket.connection.settings !== null;
        socket.hasAskedInfo = true;
        return ['ECHO', this.#info(isGreeting)];
      }
      case 'QUIT':
        // The real connection must stay open for reuse. Send UNWATCH instead of QUIT, because it also replies OK.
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
        // Keyspace notifications cannot be simulated, because the server looks for expired keys in real time.
        if (words.some((word) => word.startsWith('__key')))
          throw notSimulated('a lock that uses keyspace notifications');
    }
    return words;
  }

  /** Builds the reply to `INFO`. The fields about time, restarts and replicas follow the simulation. */
  #info(isGreeting: boolean): string {
    const uptimeMs = Math.max(0, this.time.nowMs - this.startedMs);
    const simulated = {
      run_id: `${this.number}${Math.round(this.startedMs + dayMs)}`.padEnd(40, 'a'),
      server_time_usec: Math.round(1000 * this.#clockMs()),
      uptime_in_seconds: Math.floor(uptimeMs / 1000),
      uptime_in_days: Math.floor(uptimeMs / dayMs),
      connected_slaves: this.replicas,
    };
    const isKept = (line: string): boolean =>
      isGreeting ? greetingFields.test(line) : !(line.split(':')[0]! in simulated);
    return [...this.server.info.filter(isKept), ...Object.entries(simulated).map((field) => field.join(':')), ''].join(
      '\r\n',
    );
  }

  /** Passes on what the server has sent to subscribed and blocked connections. */
  deliverMessages(): void {
    this.#setServerTime();
    for (const [connection, message] of this.server.messages())
      for (const socket of [...this.sockets].filter((one) => one.isOn(connection))) {
        socket.deliver(message);
        if (!hasReply(message)) continue;
        this.#blocked.get(socket)?.(message);
        this.#blocked.delete(socket);
      }
    // Run again when the next key expires. Redis then sends invalidation messages for client-side caching.
    const ms = this.server.nextExpiryInMs();
    if (this.#nextExpiry !== null) this.#nextExpiry.isCancelled = true;
    if (ms < Infinity)
      this.#nextExpiry = this.time.schedule(Math.max(1, ms / this.clockRate), null, () => this.deliverMessages());
  }
}
