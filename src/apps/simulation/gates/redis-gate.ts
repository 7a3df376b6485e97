/**
 * Forwards the app's requests to a real Redis server. It uses the same simulated network as the tests of locks, so keys
 * expire in virtual time.
 */
import { LockbenchError } from '../../../contract/index.js';
import { isSetup } from '../../../verify/virtual-time/command-kinds.js';
import { epochMs } from '../../../verify/test-cases/test-case.js';
import { Network } from '../../../verify/virtual-time/network.js';
import { RedisConversation } from '../../../backends/redis/redis-conversation.js';
import { endOfReply, valueOfReply } from '../../../backends/redis/redis-wire.js';
import { request, withoutPushes } from '../../../verify/virtual-time/resp.js';
import type { ServerLink } from '../../../verify/virtual-time/server-link.js';
import { SimSocket } from '../../../verify/virtual-time/sim-socket.js';
import { SimProcess, VirtualTime } from '../../../verify/virtual-time/virtual-time.js';
import {
  anything,
  joinedAccess,
  shortText,
  type Access,
  type Connection,
  type Gate,
  type GateRequest,
  type Result,
} from './gate.js';
import { RedisSnapshot, type KeyState } from './redis-snapshot.js';

/** The reply of PTTL for a key that does not exist. */
const missing = -2;
const requestMs = 0.1;
const nobody = { client: null, place: null };
const noRow: ReadonlyMap<string, string> = new Map();

/** Collects what the simulated network sends to a client. */
class GateSocket extends SimSocket {
  output = '';
  hasEnded = false;
  lastCommand: readonly string[] = [];

  override deliver(bytes: string): void {
    this.output += bytes;
  }

  override hangUp(): void {
    this.hasEnded = true;
  }
}

class RedisConnection implements Connection {
  readonly isHolding = false;
  readonly #conversation = new RedisConversation();
  /** How the last script changed its first key. The reply alone does not show whether it took or released a lock. */
  #change: Result['change'];
  #isOfAllKeys = false;
  #hasChanged = false;
  /** The commands since MULTI. */
  #transaction: string[][] | null = null;

  constructor(
    private readonly gate: RedisGate,
    private readonly socket: GateSocket,
  ) {}

  get isWaiting(): boolean {
    return this.socket.held !== null;
  }

  get isClosed(): boolean {
    return this.socket.hasEnded;
  }

  split(bytes: string): readonly GateRequest[] {
    const requests = this.#conversation.sent(bytes);
    if (requests.some(({ isForeign }) => isForeign))
      throw new LockbenchError(
        'BAD_ARGUMENT',
        'the app sends something other than Redis commands to the address of Redis',
        'A variable of --env gets the address of PostgreSQL if its name contains DATABASE, POSTGRES or PG, or with --backend postgres.',
      );
    return requests.map((one) => ({ bytes: one.bytes, commands: this.#commandsOf(one.commands[0]) }));
  }

  /** Returns the commands that this request executes. Commands after MULTI are returned only with their EXEC. */
  #commandsOf(words: readonly string[]): GateRequest['commands'] {
    const name = words[0]!.toUpperCase();
    const queued = this.#transaction;
    if (name === 'SELECT') this.gate.snapshot.databases.add(words[1] ?? '0');
    if (name === 'MULTI') this.#transaction = [];
    else if (queued === null) return isSetup(words) ? [] : [words];
    else if (name !== 'EXEC' && name !== 'DISCARD') queued.push([...words]);
    else this.#transaction = null;
    return name === 'EXEC' ? queued! : [];
  }

  accessOf({ commands }: GateRequest): Access | null {
    const all = commands.map((words) => this.gate.accessOf(words)).filter((one) => one !== null);
    if (all.length === 0) return null;
    const verb = [...new Set(all.map((one) => one.verb))].join(', ');
    return { ...joinedAccess(all), verb };
  }

  send(request: GateRequest): void {
    this.socket.lastCommand = request.commands[0] ?? [];
    this.gate.snapshot.withKeysOf(request.commands, () => this.#execute(request));
  }

  fail({ bytes }: GateRequest): void {
    const { output } = this.socket;
    const isExec = bytes.toUpperCase() === request('EXEC');
    if (isExec) this.gate.run(() => this.gate.network.receive(this.socket, request('DISCARD'), nobody));
    this.socket.output = `${output}-${isExec ? 'EXECABORT' : 'ERR'} an error that lockbench causes on purpose\r\n`;
  }

  #execute({ bytes, commands }: GateRequest): void {
    const [verb = '', , count, key, ...others] = commands[0] ?? [];
    const ttlOf = (): number => (/^(eval|fcall)/i.test(verb) && Number(count) > 0 ? this.gate.ttlOf(key!) : missing);
    const existed = ttlOf() !== missing;
    const mayWrite = commands.some(([name]) => !this.gate.isReading(name!));
    const before = mayWrite && this.gate.changeCount();
    this.gate.run(() => this.gate.network.receive(this.socket, bytes, nobody));
    this.#hasChanged = mayWrite && this.gate.changeCount() !== before;
    const ttlMs = ttlOf();
    this.#change = (ttlMs !== missing) === existed ? undefined : existed ? 'deleted' : { ttlMs };
    this.#isOfAllKeys =
      this.#change !== undefined &&
      others.slice(0, Number(count) - 1).every((one) => (this.gate.ttlOf(one) === missing) === existed);
  }

  take(): string {
    const { output } = this.socket;
    this.socket.output = '';
    return output;
  }

  resultOf(_: GateRequest, reply: string): Result {
    const own = withoutPushes(reply);
    if (/^[-!]/.test(own))
      return { text: shortText(own.slice(1).trim(), 32), error: /\w+/.exec(own)![0], isEmpty: true, row: noRow };
    const value = endOfReply(own, 0) < 0 ? null : valueOfReply(own);
    const text = value === null ? 'nil' : shortText([value].flat(3).map(String).join(' ')) || 'empty';
    const change = this.#change;
    const effect = change === undefined ? '' : change === 'deleted' ? ', deletes it' : ', sets it';
    return {
      text: `${text}${effect}`,
      ...(change !== undefined && { change, isOfAllKeys: this.#isOfAllKeys }),
      error: null,
      isEmpty: value === null || value === '0' || (Array.isArray(value) && value.length === 0),
      value,
      hasChanged: this.#hasChanged,
      row: noRow,
    };
  }

  release(): void {}

  withdraw(): void {
    const { network } = this.gate;
    network.server.unblock(this.socket.connection);
    this.gate.run(() => network.deliverMessages());
    this.take();
  }

  close(): void {
    this.gate.run(() => this.socket.abort());
    this.gate.run(() => {}, 0.2);
  }
}

export class RedisGate implements Gate {
  readonly server = 'Redis';
  readonly time = new VirtualTime();
  readonly network: Network;
  readonly snapshot: RedisSnapshot;
  /** True if keys do not get older while the app sleeps. Blocking commands still time out. */
  keepsKeys = false;
  /** True until the first test case. Requests then take no time, because each ms costs a search for expired keys. */
  #isSeeding = true;
  readonly #accesses = new WeakMap<readonly string[], Access | null>();
  readonly #app = new SimProcess(1);
  /** Whether each command only reads, by its name. */
  readonly #isReading = new Map<string, boolean>();

  constructor(link: ServerLink, loadsAllKeys: boolean) {
    link.reset();
    this.network = new Network(this.time, 1, link, 6379, () => 1);
    this.network.delays = { usualMs: [0, 0], slowShare: 0, slowMs: [0, 0] };
    this.snapshot = new RedisSnapshot(this.network, loadsAllKeys);
  }

  connect(): Connection {
    return new RedisConnection(
      this,
      this.time.runIn(this.#app, () => new GateSocket(this.network)),
    );
  }

  settle(): Promise<void> {
    return Promise.resolve();
  }

  /** Calls `action`, and lets time pass on the server. By default, only as much as a request takes. */
  run(action: () => void, ms?: number): void {
    const { time } = this;
    action();
    if (ms === undefined && this.#isSeeding) this.network.aheadMs -= requestMs;
    const untilMs = time.nowMs + (ms ?? requestMs);
    while ((time.pending()[0]?.atMs ?? Infinity) <= untilMs) time.step();
    time.nowMs = untilMs;
  }

  /** Lets this time in ms pass, while the app sleeps. */
  skip(ms: number): void {
    if (this.keepsKeys) this.network.aheadMs -= ms;
    this.run(() => {}, ms);
  }

  /** The time in ms until a blocking command times out. */
  get nextTimeoutMs(): number {
    return (this.time.pending()[0]?.atMs ?? Infinity) - this.time.nowMs;
  }

  /** Sets the clock of the server, in ms since 1970. */
  setClock(ms: number): void {
    this.network.aheadMs = ms - epochMs - this.time.nowMs;
  }

  #call(...words: readonly (string | number)[]): unknown {
    const reply = this.network.call(...words);
    return reply.startsWith('-') ? null : valueOfReply(reply);
  }

  ttlOf(key: string): number {
    return Number(this.#call('PTTL', key));
  }

  /** Returns the server's count of its changes. A reply does not tell: HSET answers 0 for a field that it has overwritten. */
  changeCount(): string {
    return /rdb_changes_since_last_save:(\d+)/.exec(this.network.call('INFO', 'persistence'))![1]!;
  }

  isReading(verb: string): boolean {
    const isReadOnly = (): boolean => /^\+?readonly\r$/m.test(this.network.call('COMMAND', 'INFO', verb));
    return /^watch$/i.test(verb) || this.#isReading.getOrInsertComputed(verb, isReadOnly);
  }

  accessOf(words: readonly string[]): Access | null {
    if (!this.#accesses.has(words)) this.#accesses.set(words, this.#askForAccess(words));
    return this.#accesses.get(words)!;
  }

  #askForAccess(words: readonly string[]): Access | null {
    const verb = words[0]!.toLowerCase();
    if (/^(time|unwatch|wait|echo|config|[ps]?unsubscribe)$/.test(verb)) return null;
    const isScript = /^(eval|fcall)/.test(verb);
    const isChannel = /^[ps]?(publish|subscribe)$/.test(verb);
    const found = isChannel ? [words[1]] : this.#call('COMMAND', 'GETKEYS', ...words);
    const keys = (Array.isArray(found) ? (found as string[]) : []).map((key) => Buffer.from(key, 'latin1').toString());
    // Adds `anything`, because a script can touch keys that it was not given, and a pattern can match any channel.
    const names = keys.length === 0 || isScript || verb === 'psubscribe' ? [...keys, anything] : keys;
    const options = verb === 'set' ? words.slice(3).filter((word) => /^[NX]X$/i.test(word)) : [];
    const target = [
      keys[0] === undefined ? '' : shortText(Buffer.from(keys[0]).toString('latin1'), 32),
      ...options,
    ].join(' ');
    const isReading = this.isReading(verb);
    return {
      verb: isScript ? 'script' : verb,
      target,
      names: [...keys.slice(0, 1), ...options],
      reads: names,
      writes: isReading ? [] : keys.length > 0 ? keys : names,
      queries: isReading ? keys : [],
      changes: isReading || isChannel ? [] : keys,
    };
  }

  keys(): readonly KeyState[] {
    return this.snapshot.keys();
  }

  restore(): void {
    this.#isSeeding = false;
    const blocked = ([...this.network.sockets] as GateSocket[]).filter(({ held }) => held !== null);
    this.snapshot.restore(blocked.map(({ database, lastCommand }) => ({ database, words: lastCommand })));
  }
}
