/** Tells whether a call was refused, as by "busy" or an error. A refused call may be missing from the order. */
import { changesRows } from '../gates/sql-access.js';
import type { Run, Step } from '../record.js';
import { effectItem, type Item } from './items.js';
import { generalPath, itemText } from './noise.js';

/** Fields of answers that say how a call went, and not what it did. Calls at once change them without any harm. */
export const bookkeeping = /cache|\bhits?\b|\bmiss(es)?\b|attempt|retr(y|ies)|tries|rate.?limit|waited/i;

/** Returns the form of an answer: its fields, their texts, and its status. Other numbers may be anything. */
export function lookOf({ fields }: Item): string {
  const parts = [...fields]
    .filter(([path]) => !bookkeeping.test(path))
    .map(([path, value]) => {
      const isFree = path.includes('[') || (/^"?-?[\d.]+"?$/.test(value) && !/(status|code)$/i.test(path));
      return `${generalPath(path)} ${isFree ? '' : value.replace(/\d+/g, path === 'error' ? '' : '$&')}`;
    });
  return [...new Set(parts)].sort().join('\n');
}

/** Returns whether a call has changed a row or caused an effect. For an app without SQL, a key counts, too. */
export function hasWritten({ steps }: Run, caller: number): boolean {
  const hasSql = steps.some(({ server }) => server === 'PostgreSQL');
  const isChange = ({ server, access, result }: Step): boolean =>
    server === null ||
    (result?.isEmpty === false &&
      (server === 'Redis' ? !hasSql && access.writes.length > 0 : changesRows(access.verb)));
  return steps.some((step) => step.caller === caller && isChange(step));
}

/** Returns whether the server has said no to a write of the call, such as SET NX, and never yes afterwards. */
function wasTurnedDown({ steps }: Run, caller: number): boolean {
  const writes = steps.filter((step) => step.caller === caller && step.access.writes.length > 0);
  const last = new Map(writes.map(({ access, result }) => [`${access.verb} ${access.target}`, result]));
  return [...last].some(([name, result]) => result?.isEmpty === true && !/^(del|unlink|delete) /.test(name));
}

/** Returns the changes of rows and the effects among these steps, without their values. */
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
 * @param usual The answers of this call when it comes first, and when it comes second.
 * @param asFirst The single order in which it comes first.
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
  // An answer that claims nothing, as that of a cron job, leaves only the requests to look at.
  const claimsSuccess = answer.fields.size > 0 && itemText(answer) === itemText(usual[0]);
  return !claimsSuccess && (!hasWritten(run, caller) || wasTurnedDown(run, caller));
}
