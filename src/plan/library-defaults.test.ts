import { expect, it } from 'vitest';
import { planSimulation } from '../cli/simulate-options.js';
import { testsOf } from '../scorecard/tests.js';
import { openCatalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { restorePlan } from './stored-plan.js';

const catalogue = await openCatalogue();
const planOf = (options: RawOptions) => resolvePlan(options, catalogue, 1);
const fault = 'pause-acquire';

it.each<[string, string[], string[]]>([
  ['redis-semaphore', [fault], ['redis-semaphore@profile=default']],
  ['redlock-v5@nodes=3', [`${fault}@1s+2s`], ['redlock-v5@nodes=3,profile=default']],
  ['redis-semaphore,redis-semaphore@profile=default', [fault], ['redis-semaphore@profile=default']],
  ['redis-semaphore@profile=tuned', [fault], ['redis-semaphore@profile=tuned']],
  ['redis-semaphore@nodeTimeout=1s', [fault], ['redis-semaphore@nodeTimeout=1s']],
  ['redis-semaphore', [fault, 'kill'], ['redis-semaphore']],
  ['redis-semaphore', ['pause-holder'], ['redis-semaphore']],
  ['redis-semaphore', [], ['redis-semaphore']],
  ['single', [fault], ['single']],
])('%s with the faults %j runs as %j, also when it is repeated', (strategy, faults, labels) => {
  const plan = planOf({ strategy, fault: faults });
  expect(plan.strategies.map(({ label }) => label)).toEqual(labels);
  expect(plan.strategies[0].options['profile'] === 'default').toBe(labels[0].includes('default'));
  expect(restorePlan(plan, catalogue).strategies).toEqual(plan.strategies);
});

it('applies a threshold that names the library as it was typed', () => {
  const { thresholds } = planOf({ strategy: 'redis-semaphore', fault, threshold: 'redis-semaphore:failed<1%' });
  expect(thresholds[0].strategy).toBe('redis-semaphore@profile=default');
});

it('gives the simulation and the scorecard the same lock, but leaves a replay as it was stored', async () => {
  const labelOf = async (options: RawOptions) => (await planSimulation('redlock-v5', options)).strategy.label;
  expect(await labelOf({ fault })).toBe('redlock-v5@profile=default');
  expect(await labelOf({ fault, story: 'ttl=1000,p1@0+400' })).toBe('redlock-v5');
  const [{ lock, command }] = testsOf('redlock-v5', [[fault]], catalogue.faults, planOf, 1);
  expect([lock, command.includes(lock)]).toEqual(['redlock-v5@profile=default', true]);
});
