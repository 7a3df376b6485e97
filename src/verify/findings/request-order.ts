/** Describes two patterns in the recorded requests: two reads before two writes, and a command that ran twice. */
import { hasSqlParser } from '../../base/sql/parse-sql.js';
import { readSql } from '../../base/sql/read-sql.js';
import { firstSendOf } from '../test-cases/exclusion.js';
import {
  copiesOf,
  hasError,
  hasFailed,
  requestsOf,
  type TestCaseHistory,
  type Job,
  type Request,
} from '../test-cases/history.js';
import type { Violation } from '../test-cases/violation.js';
import { senderOf, sentText } from './words.js';

const redisReads = /^(GET|EXISTS|P?TTL|HGET(ALL)?|HMGET|HEXISTS|HLEN|SISMEMBER|SCARD|ZSCORE|ZCARD|LLEN)$/i;
const redisWrites = /^(SET|P?SETEX|GETSET|DEL|HM?SET|SADD|ZADD|[LR]PUSH|INCR(BY)?)$/i;

/** Returns the keys or tables that a request reads and writes. A script counts as neither. */
function accessOf({ commands }: Request): { reads: string[]; writes: string[] } {
  const [reads, writes]: string[][] = [[], []];
  for (const [name, key] of commands) {
    if (redisReads.test(name)) reads.push(key);
    if (redisWrites.test(name)) writes.push(key);
    for (const { read, changed } of hasSqlParser() ? readSql(name) : []) {
      if (changed.length === 0) reads.push(...read);
      writes.push(...changed);
    }
  }
  return { reads, writes };
}

/**
 * Returns the last read before a job that a write of the same key or table has followed, and that write.
 * @param others Requests of another job. In real time, the requests of two clients in one process look alike.
 */
function readAndWrite(
  history: TestCaseHistory,
  { call, enteredMs }: Job,
  others: readonly Request[],
): readonly Request[] {
  const own = requestsOf(history, call.process, call.calledMs, enteredMs).filter(
    (one) => (one.sender.client ?? call.client) === call.client && !hasFailed(one) && !others.includes(one),
  );
  for (const read of own.toReversed()) {
    const { reads } = accessOf(read);
    const later = own.slice(own.indexOf(read) + 1);
    const write = later.find((one) => accessOf(one).writes.some((name) => reads.includes(name)));
    if (write !== undefined && write.executedMs < Infinity) return [read, write];
  }
  return [];
}

/** In real time, the order of two concurrent requests is not recorded. Equal answers then show that no write was seen. */
function isReadFirst(
  { isVirtual }: TestCaseHistory,
  [read]: readonly Request[],
  [otherRead, write]: readonly Request[],
): boolean {
  if (isVirtual) return read.executedMs <= write.executedMs;
  const sentMs = read.fate === null ? read.atMs : read.executedMs;
  return sentMs <= write.executedMs && read.answers.join() === otherRead.answers.join();
}

export function bothReadText(history: TestCaseHistory, { rule, clients, atMs }: Violation): string | undefined {
  const [later, earlier] = clients.map((client) =>
    history.jobs.findLast(({ call, enteredMs }) => call.client === client && enteredMs <= atMs),
  );
  if (rule !== 'overlap' || copiesOf(history.facts) > 1 || later === undefined || earlier === undefined)
    return undefined;
  const first = readAndWrite(history, earlier, []);
  const second = readAndWrite(history, later, first);
  if (first.length === 0 || second.length === 0) return undefined;
  if (!isReadFirst(history, first, second) || !isReadFirst(history, second, first)) return undefined;
  return `Both read before either wrote: ${sentText(history, second[0])}, then ${sentText(history, second[1])}`;
}

export function ranTwiceText(history: TestCaseHistory, { atMs, request, cause }: Violation): string | undefined {
  const unanswered = history.requests.filter((one) => hasFailed(one) && !hasError(one) && one.executedMs < Infinity);
  const texts = new Set(unanswered.map(({ commands }) => commands.join()));
  const isRepeat = (one: Request): boolean =>
    one.executedMs <= atMs &&
    !hasFailed(one) &&
    accessOf(one).reads.length === 0 &&
    unanswered.includes(firstSendOf(history, one));
  const repeat = history.requests.find((one) => texts.has(one.commands.join()) && isRepeat(one));
  // The sentence about a changed lock says "a second time" itself.
  if (repeat === undefined || (repeat === request && cause?.kind === 'changed')) return undefined;
  return `A command ran twice: after a lost reply, ${senderOf(history, repeat)} resent ${sentText(history, repeat)}`;
}
