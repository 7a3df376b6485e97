/**
 * Judges the rows and effects of a crowd: many identical calls at once. There are too many sequential orders to play
 * them all, so it compares only values that are equal in the forward and the reverse order. Some calls may also be
 * refused. So it compares only if all calls have succeeded, or more calls than in the sequential run.
 */
import type { Run } from '../record.js';
import { contrastOf, differenceOf } from './difference.js';
import type { Item } from './items.js';
import type { Noise } from './noise.js';
import { bookkeeping, changesOf, lookOf } from './refusals.js';
import type { Suspicion } from './suspicion.js';

/**
 * A run is not compared if it takes this many ms longer than the sequential run, because a rate limit per second may
 * then let more calls pass.
 */
const slowerMs = 500;

/**
 * Returns the number of calls that made the same changes and gave the same kind of answer as a call that runs alone. It
 * counts the changes of all calls together, because a full pool sends the request of one call in the async context of
 * another call.
 */
function successesOf(run: Run, alone: Run, noise: Noise): number {
  const look = lookOf(noise.outcomeOf(alone).answers[0]!);
  const answers = noise.outcomeOf(run).answers.filter((answer) => answer !== null && lookOf(answer) === look);
  const [all, own] = [changesOf(run.steps), changesOf(alone.steps)];
  const countIn = (changes: readonly string[], change: string): number =>
    changes.filter((one) => one === change).length;
  const counts = own.map((change) => Math.floor(countIn(all, change) / countIn(own, change)));
  return own.length === 0 ? 0 : Math.min(answers.length, ...counts);
}

/**
 * @param alone A run in which one of the calls ran alone.
 * @param inRow Returns a run of the same calls, one after the other.
 */
export async function crowdSuspicion(
  run: Run,
  alone: Run,
  noise: Noise,
  inRow: (isReversed: boolean) => Promise<Run>,
): Promise<Suspicion | null> {
  const successes = successesOf(run, alone, noise);
  if (successes < 2) return null;
  const forward = await inRow(false);
  const usual = successesOf(forward, alone, noise);
  const isComparable = successes > usual || successes === run.calls.length;
  if (!isComparable || forward.hanging !== null || run.ms > forward.ms + slowerMs) return null;
  const [story, order] = [noise.outcomeOf(run).items, noise.outcomeOf(forward).items];
  const countOf = (items: readonly Item[], { source, change }: Item): number =>
    items.filter((one) => one.source === source && one.change === change).length;
  const valueOf = (items: readonly Item[], { source, row }: Item, path: string): string | undefined =>
    items.find((one) => one.source === source && one.row === row)?.fields.get(path);
  const wrongIn = (orders: readonly (readonly Item[])[]): Item | undefined =>
    story.find((item) =>
      item.change === 'changed'
        ? [...item.fields].some(([path, value]) => {
            const others = new Set(orders.map((items) => valueOf(items, item, path)));
            return (
              /^"?-?[\d.]+"?$/.test(value) &&
              !bookkeeping.test(path) &&
              others.size === 1 &&
              !others.has(value) &&
              !others.has(undefined)
            );
          })
        : successes > usual &&
          countOf(noise.outcomeOf(alone).items, item) > 0 &&
          orders.every((items) => countOf(story, item) > countOf(items, item)),
    );
  if (wrongIn([order]) === undefined) return null;
  const orders = [order, noise.outcomeOf(await inRow(true)).items];
  const wrong = wrongIn(orders);
  if (wrong === undefined) return null;
  const only = (items: readonly Item[]): readonly Item[] =>
    items.filter(({ source, row }) => source === wrong.source && row === wrong.row);
  return { name: 'race', ...contrastOf(differenceOf(only(story), only(order)), only(story), orders.map(only)) };
}
