import { expect, it } from 'vitest';
import { standstillEvidence } from '../judge/checks/assumptions.js';
import { judged } from '../judge/checks/shared/verdict.js';
import { run } from '../reports/benchmark/testing.js';
import { outcomeOf } from './cell.js';
import { planOf } from '../measure/run/testing.js';

it('calls harm a late write only if the run could have shown two holders', async () => {
  const test = { isInstant: false, plan: await planOf({ strategy: 'postgres' }) };
  const harm = { words: 'item sold twice', count: 1, costOnly: false };
  const verdicts = [judged('assumptions', true, 1, 10, [standstillEvidence(3_500)!])];
  expect(outcomeOf(run('postgres', { harm }), test)[0]).toBe('late write');
  expect(outcomeOf(run('postgres', { harm, verdicts }), test)[0]).toBe('not decided');
});
