import { expect, it } from 'vitest';
import { seededRandom } from '../../base/random.js';
import type { CostName, Costs } from '../../contract/index.js';
import { costChanges } from './cost-changes.js';

function verdictOf(name: CostName, ...sides: readonly (readonly number[] | undefined)[]): string {
  const [before, now] = sides.map((values): Costs => ({
    values: values ? { [name]: values } : {},
    whyMissing: null,
    commands: [],
    retry: null,
    waiterCommands: null,
    leaks: [],
  }));
  return costChanges(before!, now!, []).find((one) => one.name === name)!.verdict;
}

it.each([
  ['cost.roundTrips', [1, 1], [2, 2], 'worse'],
  ['cost.roundTrips', [2, 2], [1, 1], 'better'],
  ['cost.commands', [2, 2], [2.1, 2], 'same'],
  ['cost.bytes', [260], [900], 'same'],
  ['cost.wait', [50e3, 52e3], [58e3, 60e3], 'same'],
  ['cost.wait', [50e3, 52e3], [98e3, 100e3], 'worse'],
  ['cost.handOver', [900, 1e3, 2e3, 1e3, 900, 1e3, 2e3, 1e3], [3e3, 4e3, 3e3, 5e3, 4e3, 3e3, 4e3, 220e3], 'worse'],
  ['cost.leaks', [0], [4], 'worse'],
  ['cost.leaks', [0], undefined, 'unknown'],
] as const)('%s from %j to %j is %s', (name, before, now, verdict) => {
  expect(verdictOf(name, before, now)).toBe(verdict);
});

it('sees no change in costs that only vary a lot', () => {
  const random = seededRandom(1);
  const waits = (): number[] => Array.from({ length: 12 }, () => -50e3 * Math.log(1 - random()));
  expect(new Set(Array.from({ length: 2000 }, () => verdictOf('cost.wait', waits(), waits())))).toEqual(
    new Set(['same']),
  );
});

const eight = (value: number): number[] => Array.from({ length: 8 }, () => value);

// With 8 seeds on each side, 2 of the 64 pairs may be in the wrong order.
it.each([
  [[1, 1, 1, 1, 1, 1, 2, 2], 'worse', 'better'],
  [[1, 1, 1, 1, 1, 2, 2, 2], 'same', 'same'],
])('counts a tie with one of the higher seeds as an exception: %j', (low, up, down) => {
  const high = eight(9).with(0, 2);
  expect([verdictOf('cost.commands', low, high), verdictOf('cost.commands', high, low)]).toEqual([up, down]);
});

it('has the mean of the seeds for a version that was counted alone', () => {
  const costs = {
    values: { 'cost.roundTrips': [2, 3] },
    whyMissing: null,
    commands: [],
    retry: null,
    waiterCommands: null,
    leaks: [],
  };
  const alone = { name: 'cost.roundTrips', verdict: 'unknown' };
  const accepted = ['cost.roundTrips=3'];
  expect(costChanges(null, costs, accepted)[0]).toEqual({ ...alone, baseline: null, candidate: 2.5, isAccepted: true });
  expect(costChanges(costs, null, accepted)[0]).toEqual({
    ...alone,
    baseline: 2.5,
    candidate: null,
    isAccepted: false,
  });
  expect(costChanges(null, null, accepted)).toEqual([]);
});
