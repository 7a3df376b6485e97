/** Says what the header of a column means, where it leaves no doubt. */
import type { LoggedMoment } from '../../contract/index.js';
import { isAmount, unitMsOf, unixUnitMsOf } from './amounts.js';
import { isTime } from './dates.js';
import { isValue, type Column } from './table.js';

export type Role = 'time' | 'key' | 'duration' | 'wait';

/** Each pattern matches all words of a header, without its unit. */
const clearNames: Readonly<Record<Role, RegExp>> = {
  time: /^(t|ts|time( ?stamp| generated)?|date ?time|offset|epoch|(requested|start|started|arrival|arrived)( at| time)?)( utc)?$/,
  key: /^(key|lock|lock ?(key|name|resource)|resource key)$/,
  duration: /^(lock )?(dur|elapsed|(hold |job )?duration|(hold|held)( time| for)?|job time)$/,
  wait: /^(lock )?(wait|waited|waiting)( time| duration)?$/,
};
const likeWait = /wait|acquire\b|\b(queued?|blocked|acquired (after|in)|acquisition|contention)\b/;
/** Numbers that are not measured times. */
const noTime = /\b(id|pid|index|status|code|level|port|bytes|size|count|attempts?|retries|ttl|timeout)$/;

type Headed = Pick<Column, 'header'>;

/** Matches the headers that tools give to the size of a group, such as `count(*)`, `doc_count` or `num_requests`. */
const counts =
  /^((docs?|rows?|records?|requests?|events?|locks?) )?(count|cnt)$|^count\b|^n$|^(number of |num |n |total )?(requests|events|hits|calls|locks|acquires|acquisitions|occurrences)( total)?$/;

const allWords = ({ header }: Headed): readonly string[] =>
  header
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .match(/\p{L}+/gu) ?? [];

/** Returns the words of a cell in lower case, such as `lock acquired` for `lockAcquired`. */
export const wordsIn = (cell: string): string => allWords({ header: cell }).join(' ');

/** Returns the words of a header in lower case, without its unit. */
export const wordsOf = (column: Headed): string =>
  allWords(column)
    .filter((word) => unitMsOf(word) === undefined)
    .join(' ');

/** Returns the unit in ms that a header names, as in `duration_ms`. */
export const unitOfHeader = (column: Column): number | undefined =>
  allWords(column)
    .map(unitMsOf)
    .findLast((ms) => ms !== undefined);

/** A column `date` has the time too, unless it has only the day. */
export const isNamed = (role: Role, column: Column): boolean =>
  clearNames[role].test(wordsOf(column)) ||
  (role === 'time' && allWords(column).join() === 'date' && isValue(column.sample));

/** Returns the moment that a header such as `acquired_at` names, unless its column has flags or waits. */
export function momentOfHeader(column: Column): LoggedMoment | undefined {
  const moment = /^(?:lock )?(requested|acquired|released)( at| time)?( utc)?$/.exec(wordsOf(column))?.[1];
  const hasTimes = isTime(column.sample) || unixUnitMsOf(Number(column.sample)) !== undefined;
  return hasTimes ? (moment as LoggedMoment | undefined) : undefined;
}

export const isClearName = (header: string): boolean =>
  Object.values(clearNames).some((pattern) => pattern.test(wordsOf({ header })));

export const countsRequests = (column: Column): boolean => counts.test(wordsOf(column)) && isAmount(column.sample);

function mayBeTime(column: Column): boolean {
  if (countsRequests(column)) return false;
  const hasUnit = unitOfHeader(column) !== undefined;
  if (wordsOf(column) === '') return hasUnit || (column.index > 0 && isAmount(column.sample));
  return (hasUnit || isAmount(column.sample) || isTime(column.sample)) && !noTime.test(wordsOf(column));
}

export const mayBeWait = (column: Column): boolean => likeWait.test(wordsOf(column)) && mayBeTime(column);
export const mayBeDuration = (column: Column): boolean => mayBeTime(column) && !isNamed('wait', column);
