import { expect, it } from 'vitest';
import type { GrowthName } from '../../contract/growth.js';
import type { CostName } from '../../contract/index.js';
import type { ProbeChange } from '../../contract/probes.js';
import { allowanceOf } from './allowance.js';
import type { CostChange } from './cost-changes.js';

function rise(name: CostName, baseline: number, candidate: number, more: Partial<CostChange> = {}): CostChange {
  return { name, baseline, candidate, verdict: 'worse', isAccepted: true, ...more };
}

it.each<[string, CostChange[], number | null]>([
  ['a longer release', [rise('cost.releaseRoundTrips', 4, 5)], 1.25],
  ['a first round trip', [rise('cost.releaseRoundTrips', 0, 1)], Infinity],
  ['more bytes, which may all belong to the acquire', [rise('cost.bytes', 2000, 5000)], 4],
  ['two costs', [rise('cost.roundTrips', 2, 3), rise('cost.commands', 2, 4)], 3],
  ['a short sleep', [rise('cost.acquire', 1000, 1499)], 1],
  ['a sleep of 0.5 ms', [rise('cost.acquire', 1000, 1500)], Infinity],
  ['the time of added round trips', [rise('cost.acquire', 4000, 6499), rise('cost.roundTrips', 4, 6)], 1.5],
  ['a sleep beside added round trips', [rise('cost.acquire', 4000, 6500), rise('cost.roundTrips', 4, 6)], Infinity],
  ['a longer wait', [rise('cost.wait', 2000, 9000)], 1],
  ['a longer hand-over', [rise('cost.handOver', 2000, 9000)], 1],
  ['more overtaking', [rise('cost.overtaking', 0.1, 0.5)], 1],
  ['more polling', [rise('cost.waiterCommands', 10, 90)], 1],
  ['a new connection', [rise('cost.connections', 1, 2)], Infinity],
  ['a leak', [rise('cost.leaks', 10, 90)], Infinity],
  ['a rise that is not accepted', [rise('cost.roundTrips', 1, 2, { isAccepted: false })], null],
  ['an accepted cost that has fallen', [rise('cost.roundTrips', 2, 1, { verdict: 'better' })], null],
])('the allowance for %s', (_, costs, factor) => {
  expect(allowanceOf({ costs }, [])).toBe(factor);
});

it.each<[GrowthName, string[], number | null]>([
  ['growth.waiters.commands', ['growth.waiters.commands=40'], 1],
  ['growth.waiters.commands', ['growth.waiters.commands'], Infinity],
  ['growth.waiters.commands', ['cost.commands'], Infinity],
  ['growth.keys.commands', ['growth.keys.commands=40'], Infinity],
  ['growth.keys.commands', [], null],
])('%s with --accept %j allows the factor %s', (name, accepted, factor) => {
  const candidate = { name, small: 2, large: 40, grows: true };
  const newGrowths = [{ baseline: null, candidate, isAccepted: accepted.length > 0 }];
  expect(allowanceOf({ costs: [], newGrowths }, accepted)).toBe(factor);
});

it.each<[Partial<ProbeChange>, number | null]>([
  [{ name: 'cost.wakeUp' }, 1],
  [{ name: 'cost.waiterRequests' }, 1],
  [{ name: 'cost.manyNames' }, Infinity],
  [{ isAccepted: false }, null],
  [{ verdict: 'same' }, null],
])('the probe %j allows the factor %s', (more, factor) => {
  const probe = { name: 'cost.rowsRead', baseline: 2, candidate: 900, verdict: 'worse', isAccepted: true } as const;
  expect(allowanceOf({ costs: [] }, [], [{ ...probe, ...more }])).toBe(factor);
});
