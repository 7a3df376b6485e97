/**
 * Evaluates the rows and effects of a burst of calls: many identical calls at once. There are too many sequential
 * orders to run them all, so it compares only values that are equal in the forward and the reverse order. Some calls
 * may also be refused. So it compares only if all calls have succeeded, or more calls than in the sequential run.
 */
import type { Run } from '../record.js';
import { contrastOf } from './contrast.js';
import { differenceOf, differingPaths, isNumber } from './difference.js';
import type { Item } from './items.js';
import type { Noise } from './noise.js';
import { kindOf, writesIn } from './refusals.js';
import type { Suspicion } from './suspicion.js';

/**
 * A run is not compared if it takes this many ms longer than the sequential run, because a rate limit per second may
 * then let more calls pass.
 */
const slowerMs = 500;

/**
 * Returns how many calls have made the changes of a call that runs alone, and how many of them also answer like it. It counts
 * the changes of all calls together, because a full pool sends the request of one call in the async context of another.
 */
function successesOf(run: Run, alone: Run, noise: Noise): readonly [changed: number, answered: number] {
  const usual = noise.outcomeOf(alone).answers[0]!;
  // A number from 400 to 599 can be the status of a refusal.
  const isAmount = (value?: string): boolean => isNumber(value) && !/^[45]\d\d$/.test(value!);
  const answers = noise
    .outcomeOf(run)
    .answers.filter(
      (answer) =>
        answer !== null &&
        differingPaths(answer, usual).every((path) => path.includes('[') || isAmount(answer.fields.get(path))),
    );
  const [all, own] = [run, alone].map(({ steps }) =>
    writesIn(steps.filter(({ server }) => server !== 'Redis')).map(kindOf),
  );
  const countIn = (kinds: readonly string[], kind: string): number => kinds.filter((one) => one === kind).length;
  const changed =
    own!.length === 0 ? 0 : Math.min(...own!.map((kind) => Math.floor(countIn(all!, kind) / countIn(own!, kind))));
  return [changed, Math.min(changed, answers.length)];
}

/**
 * @param alone A run in which one of the calls ran alone.
 * @param inRow Returns a run of the same calls, one after the other.
 */
export async function callBurstSuspicion(
  run: Run,
  alone: Run,
  noise: Noise,
  inRow: (isReversed: boolean) => Promise<Run>,
): Promise<Suspicion | null> {
  const [changed, successes] = successesOf(run, alone, noise);
  if (successes < 2) return null;
  const forward = await inRow(false);
  const [usuallyChanged, usual] = successesOf(forward, alone, noise);
  const isComparable = (successes > usual && changed >= usuallyChanged) || successes === run.calls.length;
  if (!isComparable || forward.hanging !== null || run.ms > forward.ms + slowerMs) return null;
  const [testCase, order] = [noise.outcomeOf(run).items, noise.outcomeOf(forward).items];
  const countOf = (items: readonly Item[], { source, change }: Item): number =>
    items.filter((one) => one.source === source && one.change === change).length;
  const valueOf = (items: readonly Item[], { source, row }: Item, path: string): string | undefined =>
    items.find((one) => one.source === source && one.row === row)?.fields.get(path);
  const wrongIn = (orders: readonly (readonly Item[])[]): Item | undefined =>
    testCase.find((item) =>
      item.change === 'changed'
        ? [...item.fields].some(([path, value]) => {
            const others = new Set(orders.map((items) => valueOf(items, item, path)));
            return isNumber(value) && others.size === 1 && !others.has(value) && !others.has(undefined);
          })
        : item.kind !== 'key' &&
          successes > usual &&
          countOf(noise.outcomeOf(alone).items, item) > 0 &&
          orders.every((items) => countOf(testCase, item) > countOf(items, item)),
    );
  if (wrongIn([order]) === undefined) return null;
  const orders = [order, noise.outcomeOf(await inRow(true)).items];
  const wrong = wrongIn(orders);
  if (wrong === undefined) return null;
  const only = (items: readonly Item[]): readonly Item[] =>
    items.filter(({ source, row }) => source === wrong.source && row === wrong.row);
  return { name: 'race', ...contrastOf(differenceOf(only(testCase), only(order)), only(testCase), orders.map(only)) };
}
