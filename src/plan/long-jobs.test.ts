import { expect, it } from 'vitest';
import { openCatalogue } from './catalogue.js';
import { resolvePlan } from './resolve.js';

const catalogue = await openCatalogue();
const rare = { keys: 1, rate: 200, hold: 'p50=1ms,p99.79=4ms,p99.8=800ms,max=800ms', threshold: 'wait.p99<100ms' };

it.each([
  ['seven rare long jobs', rare, 19_000],
  ['no jobs that cannot break the limit', { ...rare, threshold: 'wait.p99<900ms' }, 10_000],
  ['only the duration that the user has set', { ...rare, duration: '4s' }, 4000],
])('a run has time for %s', (_, options, durationMs) => {
  expect(resolvePlan({ strategy: 'single', ...options }, catalogue, 1).durationMs).toBe(durationMs);
});
