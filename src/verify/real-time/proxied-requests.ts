/** Turns the traffic of a connection into what the proxy forwards, fails on purpose, and records in a history. */
import { failingRequest } from '../../backends/postgres/postgres-wire.js';
import type { WireReply, WireRequest } from '../../backends/shared/conversation.js';
import { endsTransaction, readSql, type SqlStatement } from '../../base/sql/read-sql.js';
import { isGreeting } from '../virtual-time/command-kinds.js';
import type { KnownScripts } from '../virtual-time/known-scripts.js';
import { refusal } from '../virtual-time/network.js';
import { request, type Commands } from '../virtual-time/resp.js';

export interface Sent {
  /** The raw bytes to forward to the server. */
  readonly bytes: string;
  /** The parsed commands. Empty for connection setup, where no faults are injected. */
  readonly commands: Commands;
  readonly replies: number;
  /** A replacement request that makes the server reply with errors. Null if error injection is not allowed here. */
  readonly refused: string | null;
}

const refusedCommand = request('EVAL', 'return redis.error_reply(ARGV[1])', 0, refusal.slice(1, -2));

/**
 * Joins the Redis commands that arrived together, because a fault hits all of them.
 * @param scripts Returns the cached Lua scripts after a simulated SCRIPT FLUSH. Returns null before any flush.
 */
export function redisSent(requests: readonly WireRequest[], scripts: () => KnownScripts | null): readonly Sent[] {
  const commands = requests.flatMap((one) => one.commands);
  const isForeign = requests.some((one) => one.isForeign);
  if (requests.length === 0) return [];
  return [
    {
      // This is a getter, because a simulated SCRIPT FLUSH can change the bytes before they are forwarded.
      get bytes() {
        const known = isForeign ? null : scripts();
        return known === null
          ? requests.map(({ bytes }) => bytes).join('')
          : commands.map((words) => request(...known.translate(words))).join('');
      },
      commands: commands.every(isGreeting) ? [] : commands,
      replies: commands.length,
      refused: isForeign ? null : refusedCommand.repeat(commands.length),
    },
  ];
}

/** The tests never inject errors into statements that end a transaction or a part of it. */
const isEnd = (one: SqlStatement): boolean => endsTransaction(one) || one.verb === 'rollback-to';

export function postgresSent({ bytes, commands, hasReply }: WireRequest): Sent {
  if (!hasReply || commands.length === 0) return { bytes, commands: [], replies: Number(hasReply), refused: null };
  const ends = commands.some(([sql]) => readSql(sql).slice(0, 1).some(isEnd));
  return { bytes, commands, replies: 1, refused: ends ? null : failingRequest(bytes) };
}

/** Converts a PostgreSQL reply to the Redis protocol, in which a history stores it: an error, a count or a value. */
export function postgresAnswer({ content }: WireReply): string {
  if (content.kind !== 'rows') return `-${content.kind === 'error' ? content.message : ''}\r\n`;
  const { command, count, cells } = content;
  if (/^(INSERT|UPDATE|DELETE|MERGE)$/.test(command)) return `:${count}\r\n`;
  return command === 'SELECT' && count === 0 ? '+no row\r\n' : `+${cells[0] || 'OK'}\r\n`;
}
