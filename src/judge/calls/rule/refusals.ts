/**
 * Decides whether a call was refused, for example with the answer "busy" or with an error. The outcome may then match a
 * sequential run without that call.
 */
import { anything } from '../gates/gate.js';
import { changesRows } from '../gates/sql-access.js';
import type { Run, Step } from '../record.js';
import { effectItem, type Item } from './items.js';
import { generalPath, itemText } from './noise.js';

/** Matches fields that say how a call ran, such as cache hits and retries. Concurrent calls change them harmlessly. */
export const bookkeeping = /cache|\bhits?\b|\bmiss(es)?\b|attempt|retr(y|ies)|tries|rate.?limit|waited/i;

const deletes = /^(del|unlink|delete)\b/;
/** Matches commands of Redis that do their work even if they reply 0, such as HSET of a field that exists. */
const unconditional = /^(del|unlink|setbit|hset|hdel|[sz]add|[sz]rem|pfadd|publish|[hz]?(in|de)cr\w*)$/;

/** Returns the shape of an answer: its field names, texts and status code. Leaves out other numbers and list values. */
export function lookOf({ fields }: Item): string {
  const parts = [...fields]
    .filter(([path]) => !bookkeeping.test(path))
    .map(([path, value]) => {
      const isFree = path.includes('[') || (/^"?-?[\d.]+"?$/.test(value) && !/(status|code)$/i.test(path));
      return `${generalPath(path)} ${isFree ? '' : value.replace(/\d+/g, path === 'error' ? '' : '$&')}`;
    });
  return [...new Set(parts)].sort().join('\n');
}

/** Returns the effects of a call, and its attempts to change rows. In a run without SQL, writes to Redis also count. */
function writesOf({ steps }: Run, caller: number): readonly Step[] {
  const hasSql = steps.some(({ server }) => server === 'PostgreSQL');
  const isWrite = ({ server, access }: Step): boolean =>
    server === null || (server === 'Redis' ? !hasSql && access.writes.length > 0 : changesRows(access.verb));
  return steps.filter((step) => step.caller === caller && isWrite(step));
}

const hasSucceeded = ({ server, result }: Step): boolean => server === null || result?.isEmpty === false;

const kindsOf = (steps: readonly Step[]): string =>
  steps.map(({ access }) => `${access.verb} ${effectItem(access.target).source}`).join();

export const hasWritten = (run: Run, caller: number): boolean => writesOf(run, caller).some(hasSucceeded);

/**
 * Returns whether a call has ignored a negative reply, such as an UPDATE of no row. It has then sent the same kinds of
 * writes as when it runs first, and a later one has the same values, too. A log entry about a refusal has other values.
 */
function hasGoneOn(run: Run, asFirst: Run, caller: number): boolean {
  const [here, there] = [writesOf(run, caller), writesOf(asFirst, caller)];
  // Leaves out long words with a digit, because they are usually times or random ids.
  const valuesOf = ({ commands, access }: Step): string =>
    [access.target, ...commands.flat()].join(' ').replace(/[\w:.+-]{10,}/g, (word) => (/\d/.test(word) ? '*' : word));
  const failedAt = here.findIndex((step) => !hasSucceeded(step));
  const isSameWork = (step: Step, at: number): boolean =>
    at > failedAt && hasSucceeded(step) && !deletes.test(step.access.verb) && valuesOf(step) === valuesOf(there[at]!);
  return failedAt >= 0 && kindsOf(here) === kindsOf(there) && here.some(isSameWork);
}

/**
 * Returns whether the same kinds of writes have taken effect as when the call runs first. Unlike `hasDoneAll`, this also
 * counts locks and all writes to Redis.
 */
function hasSameWrites(run: Run, asFirst: Run, caller: number): boolean {
  const replyOf = (step: Step): string => `${kindsOf([step])} ${step.result?.text.split(',')[0]}`;
  const usualReplies = new Set(asFirst.steps.filter((step) => step.caller === caller).map(replyOf));
  // A negative reply means nothing if the first call gets it too, as from a script that returns nothing.
  const hasTakenEffect = (step: Step): boolean =>
    hasSucceeded(step) ||
    usualReplies.has(replyOf(step)) ||
    (step.result?.text === '0' && unconditional.test(step.access.verb));
  const isWrite = ({ server, access }: Step): boolean => server === null || access.writes.length > 0;
  const [here, there] = [run, asFirst].map(({ steps }) =>
    kindsOf(steps.filter((step) => step.caller === caller && isWrite(step) && hasTakenEffect(step))),
  );
  return here !== '' && here === there;
}

/** Returns whether a write of the call, such as SET NX, got a negative reply, and no retry of it succeeded. */
function wasTurnedDown({ steps }: Run, caller: number): boolean {
  const writes = steps.filter((step) => step.caller === caller && step.access.writes.length > 0);
  const last = new Map(writes.map(({ access, result }) => [`${access.verb} ${access.target}`, result]));
  return [...last].some(([name, result]) => result?.isEmpty === true && !deletes.test(name));
}

/** Returns a label without values for each step that may change rows, ends a transaction, or is an effect. */
export function changesOf(steps: readonly Step[]): readonly string[] {
  return steps.flatMap(({ server, access: { verb, target, writes }, result }) => {
    if (server === 'Redis' || result?.isEmpty !== false) return [];
    if (server === null) return effectItem(target).source;
    const mayChangeRows = changesRows(verb) || writes.includes(anything);
    return mayChangeRows || /^(commit|rollback)$/.test(verb) ? `${verb} ${target}` : [];
  });
}

/** Returns whether a call has changed something, and has made the same kinds of changes as in another run. */
function hasDoneAll(run: Run, other: Run, caller: number): boolean {
  const [here, there] = [run, other].map(({ steps }) =>
    changesOf(steps.filter((step) => step.caller === caller))
      .toSorted()
      .join(),
  );
  return here !== '' && here === there && hasWritten(run, caller);
}

/**
 * @param usual The answers of this call in the two sequential runs: when it runs first, and when it runs second.
 * @param asFirst The sequential run in which this call runs first.
 */
export function isRefused(
  run: Run,
  caller: number,
  answer: Item | null,
  usual: readonly [Item, Item],
  asFirst: Run,
): boolean {
  if (answer === null) return true;
  const hasThrown = run.answers[caller]!.error !== null;
  // A call that has done all of its work was not refused, unless it throws an error that it does not throw alone.
  if (hasDoneAll(run, asFirst, caller) && (!hasThrown || lookOf(answer) === lookOf(usual[0]))) return false;
  if (hasThrown) return true;
  if (usual.every((one) => lookOf(one) !== lookOf(answer))) return true;
  // An answer proves success only if it is not empty, and equals the answer that the call gives when it runs first.
  // Otherwise, as for a cron job that returns nothing, the requests of the call decide.
  const claimsSuccess = answer.fields.size > 0 && itemText(answer) === itemText(usual[0]);
  if (claimsSuccess || hasSameWrites(run, asFirst, caller) || hasGoneOn(run, asFirst, caller)) return false;
  return !hasWritten(run, caller) || wasTurnedDown(run, caller);
}
