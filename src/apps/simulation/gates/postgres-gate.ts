/**
 * Forwards the app's requests to a real PostgreSQL server. It uses `pg_blocking_pids` to find out whether a request
 * waits for a lock or is still running.
 */
import { connect, type Socket } from 'node:net';
import { foreignServerError } from '../../../backends/postgres/foreign-servers.js';
import { PostgresConversation } from '../../../backends/postgres/postgres-conversation.js';
import type { PostgresSnapshot } from '../snapshot/postgres-snapshot.js';
import {
  failingRequest,
  integerAt,
  messagesIn,
  serverErrorOf,
  wireMessage,
  type WireMessage,
} from '../../../backends/postgres/postgres-wire.js';
import { after, nowMs } from '../../../base/clock.js';
import { LockbenchError } from '../../../contract/index.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import {
  anything,
  joinedAccess,
  noAccess,
  shortText,
  Undecided,
  type Access,
  type Connection,
  type Gate,
  type GateRequest,
  type Result,
} from './gate.js';
import { sqlAccess, statementsOf, tableWithPolicies } from './sql-access.js';
import { endsTransaction } from '../../../base/sql/read-sql.js';
import { withTimeFunctions } from '../time-keywords.js';
import { setTransactionClock } from '../snapshot/test-case-clock.js';

const statementLimitMs = 30_000;
const releasing = wireMessage('Q', 'rollback; select pg_advisory_unlock_all()\0');
const sync = wireMessage('S', '');
const timeouts = ['lock', 'statement', 'idle_in_transaction_session', 'transaction'].map((name) => `${name}_timeout`);
const noRow: ReadonlyMap<string, string> = new Map();

/** Formats a value of a query result. If the client has asked for binary format, only small integers are decoded. */
function valueText(value: string): string {
  if (!Array.from(value).some((one) => one < '\t')) return shortText(value);
  return [1, 2, 4, 8].includes(value.length)
    ? String(Buffer.from(value, 'latin1').readIntBE(Math.max(0, value.length - 6), Math.min(6, value.length)))
    : '…';
}

/** Definitions stay as they are, because an ORM compares them with its own. */
function onTestCaseClock({ type, body, bytes }: WireMessage): string {
  if (type !== 'Q' && type !== 'P') return bytes;
  const [fields, at] = [body.split('\0'), Number(type === 'P')];
  if (!statementsOf(fields[at]).some(({ hasTimeKeyword, isOpaque }) => hasTimeKeyword && !isOpaque)) return bytes;
  return wireMessage(type, fields.with(at, withTimeFunctions(fields[at]!)).join('\0'));
}

class PostgresConnection implements Connection {
  pid = 0;
  isClosed = false;
  isListening = false;
  readonly #socket: Socket;
  readonly #conversation = new PostgresConversation();
  /** The last column description for each SQL text. The server sends it only once for a prepared statement. */
  readonly #columns = new Map<string, string>();
  #sql = '';
  #unread = '';
  #output = '';
  /** What is still expected from the server: one byte, ReadyForQuery, a number of other messages, or the close. */
  #awaited: 'byte' | 'ready' | 'close' | number = 0;
  #isHidden = false;
  #isInTransaction = false;
  /** True between the reply that ends a transaction and the next request. */
  #isIdle = false;
  /** The offset that `now()` has in this session. Null if it is not set. */
  #aheadMs: number | null = null;
  /** True until the server has answered the request that sets this offset. */
  #isSettingClock = false;
  #hasSessionLock = false;
  /** True if the next statement takes the snapshot of a whole transaction. */
  #takesSnapshot = false;
  #written = new Set<string>();
  #isSuperuser = true;
  /** The table whose row-level security the last request has bypassed. */
  #bypassed: string | undefined;

  constructor(private readonly gate: PostgresGate) {
    this.#socket = connect({ host: gate.endpoint.host, port: gate.endpoint.port, noDelay: true }).setEncoding('latin1');
    this.#socket.on('data', (bytes: string) => this.#receive(bytes));
    this.#socket.on('error', () => {});
    this.#socket.on('close', () => {
      [this.isClosed, this.#awaited] = [true, 0];
      gate.connections.delete(this);
      gate.wake();
    });
  }

  get isWaiting(): boolean {
    return this.#awaited !== 0;
  }

  get isHolding(): boolean {
    return this.#isInTransaction || this.#hasSessionLock;
  }

  split(bytes: string): readonly GateRequest[] {
    const requests = this.#conversation.sent(bytes);
    if (requests.some(({ isForeign }) => isForeign)) throw this.gate.wrongProtocol();
    // The first messages of a connection have no type letter.
    for (const request of requests) if (request.bytes.startsWith('\0')) this.gate.checkStart(request.bytes);
    return requests;
  }

  accessOf({ commands }: GateRequest): Access | null {
    const all = commands.flatMap(([sql, ...values]) =>
      statementsOf(sql).flatMap((statement): Access | [] => {
        // The end of a transaction counts as a write, because it makes the changes visible to others and frees the locks.
        if ((endsTransaction(statement) || statement.verb === 'rollback-to') && this.#written.size > 0)
          return { ...noAccess, verb: statement.verb, target: '', writes: [...this.#written] };
        return sqlAccess(statement, values, this.gate.snapshot) ?? [];
      }),
    );
    if (all.length === 0) return null;
    const reads = [...all.flatMap((one) => one.reads), ...(this.#takesSnapshot ? [anything] : [])];
    const target = `${all[0]!.target}${this.#takesSnapshot ? ' (takes the snapshot)' : ''}`;
    return { ...joinedAccess(all), target, reads };
  }

  send(request: GateRequest): void {
    const { bytes, commands } = request;
    const access = this.accessOf(request);
    for (const name of access?.writes ?? []) this.#written.add(name);
    this.#sql = commands.map(([sql]) => sql).join(';');
    const statements = commands.flatMap(([sql]) => statementsOf(sql));
    const settings = new Map(statements.flatMap((one) => [...one.settings]));
    const isIsolated = ['serializable', 'repeatable read'].includes(settings.get('transaction_isolation') ?? '');
    this.#takesSnapshot = (this.#takesSnapshot && access === null) || isIsolated;
    this.#hasSessionLock ||= statements.some(({ locks }) =>
      locks.some(({ kind, endsWithTransaction }) => !endsWithTransaction && (kind === 'take' || kind === 'try')),
    );
    this.isListening ||= statements.some(({ verb }) => verb === 'listen');
    this.gate.hasTimeouts ||= timeouts.some((name) => (settings.get(name) ?? '0') !== '0');
    const isExempt = this.#isSuperuser && !settings.has('role') && !settings.has('session_authorization');
    this.#bypassed = isExempt
      ? statements.map((one) => tableWithPolicies(one, this.gate.snapshot)).find(Boolean)
      : undefined;
    const messages = bytes.startsWith('\0') ? [] : messagesIn(bytes);
    const last = messages.at(-1)?.type;
    const parse = messages.find(({ type }) => type === 'P');
    if (commands.length === 0 && parse !== undefined) this.#sql = parse.body.split('\0')[1]!;
    if (last === undefined) this.#write(bytes, bytes.length === 8 ? 'byte' : bytes.length === 16 ? 'close' : 'ready');
    // After Flush (H), counts the replies, because the server answers each earlier message but sends no ReadyForQuery.
    else
      this.#write(
        this.#clockRequest(messages[0]!) + messages.map(onTestCaseClock).join(''),
        last === 'H' ? messages.length - 1 : last === 'X' ? 'close' : 'ready',
      );
  }

  /** Returns the request that gives the next transaction the present time of the test case, if one is needed. */
  #clockRequest({ type, body }: WireMessage): string {
    const { aheadMs } = this.gate.snapshot;
    // A simple query would destroy the unnamed statement that a Bind refers to.
    const isStart = type === 'Q' || type === 'P' || (type === 'B' && body.split('\0')[1] !== '');
    if (!this.#isIdle || !isStart || aheadMs === this.#aheadMs) return '';
    [this.#aheadMs, this.#isSettingClock] = [aheadMs, true];
    return wireMessage('Q', `${setTransactionClock(aheadMs)}\0`);
  }

  fail({ bytes }: GateRequest): void {
    this.#write(failingRequest(bytes), messagesIn(bytes).at(-1)?.type === 'H' ? 1 : 'ready');
  }

  #write(bytes: string, awaited: 'byte' | 'ready' | 'close' | number): void {
    if (this.isClosed) return;
    [this.#awaited, this.#isIdle] = [awaited, false];
    this.gate.isChanged = true;
    this.#socket.write(bytes, 'latin1');
  }

  #receive(bytes: string): void {
    if (this.#awaited === 'byte') [this.#output, this.#awaited] = [this.#output + bytes, 0];
    else this.#unread += bytes;
    for (const { type, body, bytes: whole } of messagesIn(this.#unread)) {
      this.#unread = this.#unread.slice(whole.length);
      if (this.#isSettingClock && 'CZ'.includes(type)) {
        this.#isSettingClock = type === 'C';
        continue;
      }
      if (type === 'C' && /^(RESET|DISCARD)/.test(body)) this.#aheadMs = null;
      if (!this.#isHidden || type === 'A') this.#output += whole;
      if (type === 'S' && body.startsWith('is_superuser\0')) this.#isSuperuser = body.endsWith('\0on\0');
      if (type === 'E') this.gate.refusal ??= foreignServerError(body);
      if (type === 'K') this.pid = integerAt(body, 0, 4);
      if (type === 'T' && !this.#isHidden) this.#columns.set(this.#sql, body);
      if (type === 'Z') {
        [this.#isInTransaction, this.#isIdle, this.#isHidden] = [body !== 'I', body === 'I', false];
        if (body === 'I') this.#written = new Set();
      }
      // Z is ReadyForQuery. G (CopyInResponse) also ends the reply, because the server then waits for the data of COPY.
      if (this.#awaited === 'ready' && 'ZG'.includes(type)) this.#awaited = 0;
      else if (typeof this.#awaited === 'number' && this.#awaited > 0)
        this.#awaited = type === 'E' ? 0 : this.#awaited - Number('123TnCIs'.includes(type));
    }
    if (!this.isWaiting) this.gate.wake();
  }

  take(): string {
    const output = this.#output;
    this.#output = '';
    return output;
  }

  resultOf(request: GateRequest, reply: string): Result {
    return { ...this.#resultOf(request, reply), ...(this.#bypassed !== undefined && { bypassed: this.#bypassed }) };
  }

  #resultOf({ commands }: GateRequest, reply: string): Result {
    const messages = messagesIn(reply);
    const bodyOf = (type: string): string | undefined => messages.find((one) => one.type === type)?.body;
    const [failure, data] = ['E', 'D'].map(bodyOf);
    if (failure !== undefined) {
      const { code, message } = serverErrorOf(failure);
      return { text: shortText(message, 32), error: code, isEmpty: true, row: noRow };
    }
    const [, count] = /(\d+)\0$/.exec(bodyOf('C') ?? '') ?? [];
    const description = bodyOf('T') ?? this.#columns.get(commands[0]?.[0] ?? '');
    const row = data === undefined || description === undefined ? noRow : this.#rowOf(description, data);
    const text = count === undefined ? '' : count === '0' ? 'no row' : `${count} row${count === '1' ? '' : 's'}`;
    return {
      text,
      error: null,
      isEmpty: count === '0' || [...row.values()].join() === 'false',
      hasSeveralRows: Number(count) > 1,
      row,
    };
  }

  #rowOf(description: string, data: string): ReadonlyMap<string, string> {
    const row = new Map<string, string>();
    for (let [left, at, from] = [integerAt(data, 0, 2), 2, 2]; left > 0; left -= 1) {
      const end = description.indexOf('\0', at);
      const table = this.gate.snapshot.relations.find(({ oid }) => oid === integerAt(description, end + 1, 4));
      const name = table?.columns[integerAt(description, end + 5, 2) - 1] ?? shortText(description.slice(at, end));
      const length = integerAt(data, from, 4);
      const value = length < 0 ? 'null' : valueText(data.slice(from + 4, from + 4 + length));
      const isBoolean = integerAt(description, end + 7, 4) === 16 && length > 0;
      if (!row.has(name)) row.set(name, isBoolean ? String(/^[t1]$/.test(value)) : value);
      [at, from] = [end + 19, from + 4 + Math.max(0, length)];
    }
    return row;
  }

  /** Sends lockbench's own request on the app's connection. The app gets no reply, only notifications of NOTIFY. */
  sendHidden(bytes: string): void {
    if (this.isWaiting || this.pid === 0) return;
    this.#isHidden = true;
    this.#write(bytes, 'ready');
  }

  release(): void {
    if (this.isHolding && !this.isWaiting) this.sendHidden(releasing);
    this.#hasSessionLock &&= this.isWaiting;
  }

  /**
   * Stops tracking the session's locks, so that `release` does not free them. This is for locks that the app takes at
   * its start, such as a lock for leader election.
   */
  keepLocks(): void {
    this.#hasSessionLock = false;
  }

  close(): void {
    // Does not wait for the server to close, because a session that waits for a lock does not notice the disconnect.
    if (this.isWaiting) return void this.#socket.destroy();
    this.#write('', 'close');
    this.#socket.end();
  }
}

export class PostgresGate implements Gate {
  readonly server = 'PostgreSQL';
  readonly connections = new Set<PostgresConnection>();
  /** True if something was sent since the last `settle`. */
  isChanged = false;
  /** True if a function or a view of the app reads the real clock of the server, as with CURRENT_TIMESTAMP. */
  readsClock = false;
  /** True if the app has set a timeout that the clock of the server measures. */
  hasTimeouts = false;
  /** Set if a statement has tried to reach a foreign server. */
  refusal: LockbenchError | null = null;
  wake = (): void => {};

  constructor(
    readonly endpoint: NodeEndpoint,
    readonly snapshot: PostgresSnapshot,
  ) {}

  connect(): Connection {
    const connection = new PostgresConnection(this);
    this.connections.add(connection);
    return connection;
  }

  /** Throws if a client's startup message names another database, because lockbench would not restore its rows. */
  checkStart(bytes: string): void {
    this.hasTimeouts ||= timeouts.some((name) => bytes.includes(name));
    const fields = bytes.slice(8).split('\0');
    const database = fields.find((_, at) => at % 2 === 1 && fields[at - 1] === 'database');
    if (database === undefined || database === this.endpoint.database) return;
    throw new LockbenchError(
      'BAD_PLAN',
      `the app asks for the database ${shortText(database, 64)}, but the test has only the database ${this.endpoint.database}`,
      'Name the variables for the database and its user too, such as --env DB_HOST,DB_PORT,DB_NAME,DB_USER.',
    );
  }

  wrongProtocol(): LockbenchError {
    return new LockbenchError(
      'BAD_ARGUMENT',
      'the app sends something other than SQL to the address of PostgreSQL',
      'A variable of --env gets the address of Redis if its name contains REDIS, or with --backend redis.',
    );
  }

  async settle(): Promise<void> {
    if (!this.isChanged) return;
    await this.#waitForReplies();
    if (this.refusal !== null) throw this.refusal;
    // A notification can arrive after the reply to the COMMIT that caused it, but always before the reply to a later
    // message. So a Sync on each listening connection collects all notifications.
    for (const one of this.connections) if (one.isListening) one.sendHidden(sync);
    await this.#waitForReplies();
  }

  async #waitForReplies(): Promise<void> {
    const waiting = (): PostgresConnection[] => [...this.connections].filter(({ isWaiting }) => isWaiting);
    const untilMs = nowMs() + statementLimitMs;
    for (let pauseMs = 2; this.isChanged && waiting().length > 0; pauseMs = Math.min(20, pauseMs + 1)) {
      const before = waiting();
      await new Promise<void>((resolve) => {
        const stop = after(pauseMs, resolve);
        this.wake = () => (stop(), resolve());
      });
      if (waiting().length < before.length) continue;
      const blockers = await this.snapshot.blockers(before.map(({ pid }) => pid));
      const isBlocked = before.every(({ pid, isWaiting }) => isWaiting && blockers.get(pid)!.length > 0);
      // In a deadlock, keeps waiting, because PostgreSQL resolves it by itself.
      if (isBlocked && !hasCircle(blockers)) break;
      if (nowMs() > untilMs) throw new Undecided(`a statement has run for ${statementLimitMs / 1000} s`);
    }
    this.isChanged = false;
  }
}

function hasCircle(blockers: ReadonlyMap<number, readonly number[]>): boolean {
  const left = new Set(blockers.keys());
  for (let size = Infinity; left.size < size;) {
    size = left.size;
    for (const pid of left) if (!blockers.get(pid)!.some((other) => left.has(other))) left.delete(pid);
  }
  return left.size > 0;
}
