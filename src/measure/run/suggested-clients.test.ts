import { expect, it } from 'vitest';
import type { RawOptions } from '../../plan/options.js';
import { latency, run } from '../../reports/benchmark/testing.js';
import { loadWithSuggestion } from './suggested-clients.js';
import { planOf } from './testing.js';

it.each<[string, RawOptions, object]>([
  ['too few clients for many keys', { keys: 10, clients: 2 }, { mayLackClients: true, suggestedClients: 8 }],
  ['enough clients', { keys: 10, clients: 40 }, {}],
  ['a polling lock on one key', { keys: 1 }, { mayLackClients: true }],
  ['a queue on one key', { keys: 1, strategy: 'single-fair' }, {}],
  ['more requests than the key allows', { keys: 1, rate: 200 }, {}],
])('requests that start late, with %s', async (_, options, added) => {
  const plan = await planOf({ strategy: 'single', workers: 2, hold: '10ms', rate: 80, ...options });
  const load = { shape: 'rate', targetHz: plan.rateHz, achievedHz: 60 };
  const { claims } = plan.strategies[0];
  const latencyUs = { sendDelay: latency(5000, 9000, 9000) };
  const measured = run('lock', { load, claims, latencyUs, keys: plan.keys, holdMs: 10 });
  expect(loadWithSuggestion(plan, measured)).toEqual({ ...load, ...added });
});
