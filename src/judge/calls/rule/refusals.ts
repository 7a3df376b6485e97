/**
 * Decides whether a call was refused, for example with the answer "busy" or with an error. The outcome may then match a
 * sequential run without that call.
 */
import { changesRows } from '../gates/sql-access.js';
import type { Run, Step } from '../record.js';
import { effectItem, type Item } from './items.js';
import { generalPath, itemText } from './noise.js';

/** Matches fields that say how a call ran, such as cache hits and retries. Concurrent calls change them harmlessly. */
export const bookkeeping = /cache|\bhits?\b|\bmiss(es)?\b|attempt|retr(y|ies)|tries|rate.?limit|waited/i;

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

/** Returns whether a call has changed a row or used `effect()`. In a run without SQL, a write to Redis also counts. */
export function hasWritten({ steps }: Run, caller: number): boolean {
  const hasSql = steps.some(({ server }) => server === 'PostgreSQL');
  const isChange = ({ server, access, result }: Step): boolean =>
    server === null ||
    (result?.isEmpty === false &&
      (server === 'Redis' ? !hasSql && access.writes.length > 0 : changesRows(access.verb)));
  return steps.some((step) => step.caller === caller && isChange(step));
}

/** Returns whether a write of the call, such as SET NX, got a negative reply, and no retry of it succeeded. */
function wasTurnedDown({ steps }: Run, caller: number): boolean {
  const writes = steps.filter((step) => step.caller === caller && step.access.writes.length > 0);
  const last = new Map(writes.map(({ access, result }) => [`${access.verb} ${access.target}`, result]));
  return [...last].some(([name, result]) => result?.isEmpty === true && !/^(del|unlink|delete) /.test(name));
}

/** Returns a label without values for each step that changes rows, ends a transaction, or comes from `effect()`. */
export function changesOf(steps: readonly Step[]): readonly string[] {
  return steps.flatMap(({ server, access: { verb, target }, result }) => {
    if (server === 'Redis' || result?.isEmpty !== false) return [];
    if (server === null) return effectItem(target).source;
    return changesRows(verb) || /^(commit|rollback)$/.test(verb) ? `${verb} ${target}` : [];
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
  return !claimsSuccess && (!hasWritten(run, caller) || wasTurnedDown(run, caller));
}
