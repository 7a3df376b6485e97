import { expect, it } from 'vitest';
import { catalogueFor } from '../plan/catalogue.js';
import type { RawOptions } from '../plan/options.js';
import { resolvePlan } from '../plan/resolve.js';
import { patienceMs } from './fault-times.js';

const pace = { holdMs: 2, thinkMs: 10, rateHz: null, workers: 2, retryMaxMs: 500 };

it.each([
  [{}, 1, 3000],
  [{ holdMs: 5000 }, 1, 16_500],
  [{ holdMs: 1000 }, 3, 8500],
  [{ retryMaxMs: 4000 }, 1, 12_006],
  [{ rateHz: 0.5 }, 1, 6006],
])('a fault waits for three jobs and their idle time: %j, event %i', (changes, nth, ms) => {
  expect(patienceMs({ ...pace, ...changes }, nth)).toBe(ms);
});

it.each<[RawOptions, number]>([
  [{}, 10],
  [{ hold: '200ms', ttl: '30s' }, 62],
  [{ hold: '1s', ttl: '3s' }, 12],
  [{ hold: '1s', ttl: '3s', retry: 'full-jitter' }, 13],
  [{ hold: '5s', ttl: '30s' }, 78],
  [{ hold: '30s', ttl: '40s' }, 120],
  [{ hold: '30s', ttl: '90s' }, 182],
  [{ hold: '5s', ttl: '30s', duration: '8s' }, 8],
])('the default duration makes room for long jobs: %j', async (options, seconds) => {
  const raw = { strategy: 'single', fault: 'crash-holder', ...options };
  expect(resolvePlan(raw, await catalogueFor(raw), 1).durationMs).toBe(1000 * seconds);
});
