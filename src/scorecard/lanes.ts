import type { Step } from '../measure/studies/steps.js';

/** Number of real-time tests that run concurrently. These tests need little CPU time, because they mostly wait. */
const atOnce = 4;

/** Returns one lane for the simulated tests, and several that share the other tests. */
export function lanesOf<Item, Result>(
  items: readonly Item[],
  isSimulated: (item: Item) => boolean,
  stepOf: (item: Item) => Step<Result>,
): readonly Iterable<Step<Result>>[] {
  const others = items
    .filter((item) => !isSimulated(item))
    .map(stepOf)
    .values();
  return [items.filter(isSimulated).map(stepOf), ...Array.from({ length: atOnce }, () => others)];
}
