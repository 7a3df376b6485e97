/**
 * The rule for two calls: running them at once must give the same outcome as running them one after the other, in
 * either order. The outcome is mainly the rows and the effects (outside actions, such as a mail). If a call was
 * refused, the outcome may also match a run without that call.
 */
import { isCallMistake } from '../../../contract/finding-names.js';
import type { Run } from '../record.js';
import { letterOf } from '../story.js';
import { contrastOf, differenceOf, differingPaths, either, fieldText, sizeOf, type Difference } from './difference.js';
import { effectItem, type Item } from './items.js';
import { judgeKeys } from './keys.js';
import type { Outcome } from './noise.js';
import { bookkeeping, hasWritten, isRefused } from './refusals.js';
import type { Evidence, Suspicion } from './suspicion.js';
import { waitSuspicion } from './waits.js';

interface Candidate {
  readonly order: readonly number[];
  readonly run: Run;
  readonly outcome: Outcome;
  readonly difference: Difference;
}

export const bothOrders = [
  [0, 1],
  [1, 0],
] as const;

/** Returns the most serious problem in a run of two calls. Null if the run passes. */
export async function judgePair(run: Run, evidence: Evidence): Promise<Suspicion | null> {
  const { noise, postgres } = evidence;
  const story = noise.outcomeOf(run);
  const candidateOf = async (order: readonly number[]): Promise<Candidate> => {
    const single = await evidence.inOrder(order, false);
    const outcome = noise.outcomeOf(single);
    return { order, run: single, outcome, difference: differenceOf(story.items, outcome.items) };
  };
  const whole = [await candidateOf(bothOrders[0]), await candidateOf(bothOrders[1])] as const;
  const usualOf = (caller: number): readonly [Item, Item] => [
    whole[caller]!.outcome.answers[caller]!,
    whole[1 - caller]!.outcome.answers[caller]!,
  ];
  const refused = [0, 1].filter((caller) =>
    isRefused(run, caller, story.answers[caller]!, usualOf(caller), whole[caller]!.run),
  );
  const aloneMs = Math.max(...whole.map((one) => one.run.ms)) + (run.fault?.forMs ?? 0);
  // A call that finds its work already done writes nothing, but has not failed. So a refused call counts as failed only
  // if its answer differs from its answers in both sequential runs.
  const hasFailed = (caller: number): boolean =>
    refused.includes(caller) &&
    usualOf(caller).every(
      (one) => story.answers[caller] == null || differingPaths(one, story.answers[caller]).length > 0,
    );
  const waited = waitSuspicion(run, { aloneMs, postgres, isRefused: hasFailed });
  if (waited !== null && isCallMistake(waited.name)) return waited;
  const candidates: Candidate[] = [...whole];
  const hasKeys = run.keys.length > 0 || (run.fault !== null && whole.some((one) => one.run.keys.length > 0));
  if (whole.every(({ difference }) => sizeOf(difference) > 0) || hasKeys) {
    for (const caller of refused) candidates.push(await candidateOf([1 - caller]));
    if (refused.length === 2) candidates.push(await candidateOf([]));
  }
  const fitting = candidates.filter(({ difference }) => sizeOf(difference) === 0);
  let leftover = fitting.length > 0 ? null : leftoverOf(run, story, candidates, refused);
  // A row that a call adds when it runs alone is its work, even if the other call removes or prevents it in both orders.
  if (leftover !== null)
    leftover = leftoverOf(run, story, candidates, refused, [await candidateOf([0]), await candidateOf([1])]);
  const isBroken = run.fault !== null && run.fault.kind !== 'pause-holder';
  if (fitting.length === 0 && leftover === null) {
    const nearest = whole.toSorted((a, b) => sizeOf(a.difference) - sizeOf(b.difference));
    const orders = nearest.map(({ outcome }) => outcome.items);
    const contrast = contrastOf(nearest[0]!.difference, story.items, orders);
    if (!isBroken) return { name: 'race', ...contrast };
    return { name: 'half-done', ...contrast, atOnce: contrast.atOnce + keptEffects(story, candidates, contrast.focus) };
  }
  const inKeys = async (): Promise<Suspicion | null> => {
    const found = await judgeKeys(run, story, candidates, refused.length > 0 ? candidates : fitting, evidence);
    return isBroken && found?.name === 'race' ? { ...found, name: 'half-done' } : found;
  };
  return (
    checkSuspicion(run) ??
    (refused.length > 0 ? null : answerSuspicion(story, whole)) ??
    (leftover === null ? await inKeys() : null) ??
    crashSuspicion(run, whole) ??
    (run.fault === null ? leftover : null) ??
    waited ??
    errorSuspicion(run, whole)
  );
}

/** If a call was rolled back except for its effects, returns a clause about them, unless `focus` has them already. */
function keptEffects(story: Outcome, all: readonly Candidate[], focus: readonly string[]): string {
  const without = all.find(
    ({ order, difference: { extra, missing } }) =>
      order.length < 2 &&
      missing.length === 0 &&
      extra.every(({ kind, source }) => kind === 'effect' && !focus.includes(source)),
  );
  if (without === undefined) return '';
  return `, although they ${contrastOf(without.difference, story.items, [without.outcome.items]).atOnce}`;
}

export function checkSuspicion({ failedCheck }: Run): Suspicion | null {
  return failedCheck === null ? null : { name: 'check-fails', atOnce: `fail the check: ${failedCheck}`, focus: [] };
}

/**
 * Returns a note if the outcome equals that of a sequential run, except for leftovers. Otherwise returns null.
 * There are two kinds of leftovers:
 * - New rows in a table that no sequential run changes, and effects of a refused call that no sequential run has.
 * - Other rows that a refused call has written, if the effects and the rows of the other call are right.
 *
 * After a fault, only the first kind is accepted, because the user wants to know what an interrupted call has written.
 * @param alone Runs of single calls. Their tables and effects are not new either.
 */
function leftoverOf(
  run: Run,
  story: Outcome,
  all: readonly Candidate[],
  refused: readonly number[],
  alone: readonly Candidate[] = [],
): Suspicion | null {
  const known = all.flatMap(({ outcome }) => outcome.items);
  const isOfRefused = ({ source }: Item): boolean =>
    run.steps.some(
      ({ caller, server, text }) => server === null && refused.includes(caller) && effectItem(text).source === source,
    );
  const isNewKind = (item: Item): boolean =>
    [...all, ...alone].every(({ outcome }) => outcome.items.every(({ source }) => source !== item.source)) &&
    (item.kind === 'row' ? item.change === 'added' : isOfRefused(item));
  const isSameRow = (one: Item, other: Item): boolean =>
    one.change === 'changed' && one.source === other.source && one.row === other.row;
  /**
   * Returns whether the story has made the row change `wanted`. A refused call may have changed the same row, so each
   * field may have its value from any of the sequential runs.
   */
  const isThere = (wanted: Item): boolean => {
    const found = story.items.find((one) => isSameRow(one, wanted));
    const values = (path: string): unknown[] =>
      known.filter((one) => isSameRow(one, wanted)).map(({ fields }) => fields.get(path));
    return (
      found !== undefined &&
      [...wanted.fields.keys()].every((path) => found.fields.has(path) && values(path).includes(found.fields.get(path)))
    );
  };
  const near = all
    .toSorted((a, b) => sizeOf(a.difference) - sizeOf(b.difference))
    .find(({ order, difference: { extra, missing } }) =>
      order.length === 2 || run.fault !== null
        ? missing.length === 0 && extra.every(isNewKind)
        : missing.every(isThere) && extra.every((item) => item.kind === 'row' || isNewKind(item)),
    );
  if (near === undefined) return null;
  const { atOnce, focus } = contrastOf(near.difference, story.items, [near.outcome.items]);
  const [failed] = [0, 1].filter((caller) => !near.order.includes(caller));
  const although = failed === undefined ? '' : `, although ${letterOf(failed)} is refused`;
  return { name: 'leftovers', atOnce: `${atOnce}${although}`, focus };
}

/** Returns a race if each call has given the answer that it gives only when it runs first and makes its change. */
function answerSuspicion(story: Outcome, whole: readonly Candidate[]): Suspicion | null {
  const [a, b] = [0, 1].map((caller) => {
    const [first, second] = [whole[caller]!, whole[1 - caller]!].map(({ outcome }) => outcome.answers[caller]!);
    const answer = story.answers[caller]!;
    const paths = differingPaths(first!, second!).filter((path) => !bookkeeping.test(path));
    const isFirst =
      hasWritten(whole[caller]!.run, caller) &&
      paths.every((path) => answer.fields.get(path) === first!.fields.get(path));
    const path = paths.find((one) => answer.fields.has(one) && second!.fields.has(one)) ?? paths[0];
    return isFirst && path !== undefined
      ? { here: fieldText(answer, path), there: fieldText(second!, path), path }
      : null;
  });
  if (a == null || b == null) return null;
  // Two calls that each count the other's work may both miss it, so answers about different fields are allowed. But if
  // neither call writes when it runs second, they exclude each other, and only one may answer as the first.
  const excludes = [0, 1].every((caller) => !hasWritten(whole[1 - caller]!.run, caller));
  if (a.path !== b.path && !excludes) return null;
  const same = a.here === 'error: null' ? 'without an error' : a.here;
  return {
    name: 'race',
    atOnce: a.here === b.here ? `both answer ${same}` : `answer ${a.here} and ${b.here}`,
    inTurn: `give the second one ${either([b.there, a.there])}`,
    focus: [],
    showsAnswers: true,
  };
}

function crashSuspicion({ crash }: Run, whole: readonly Candidate[]): Suspicion | null {
  if (crash === null || whole.some(({ run }) => run.crash !== null)) return null;
  return { name: 'crashes', atOnce: `crash the process with an error that nobody handles: ${crash}`, focus: [] };
}

/**
 * Returns a note if a call throws here, but in neither sequential run. The data are right, but the app must be ready
 * for this error.
 */
function errorSuspicion({ answers, fault }: Run, whole: readonly Candidate[]): Suspicion | null {
  const caller = answers.findIndex(
    (one, at) => one?.error != null && whole.every(({ run }) => run.answers[at]!.error === null),
  );
  if (caller < 0 || fault !== null) return null;
  return {
    name: 'throws',
    atOnce: `let ${letterOf(caller)} throw "${answers[caller]!.error!.slice(0, 100)}"`,
    focus: [],
  };
}
