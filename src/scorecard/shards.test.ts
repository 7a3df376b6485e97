import { expect, it } from 'vitest';
import type { Fault, StrategyPlan } from '../contract/index.js';
import { strategyOf } from '../measure/run/evaluated.testing.js';
import { hasSpareServer } from '../rules/failover-runs.js';
import { loadPlugin } from '../user-code/plugins.js';
import { events } from './events.js';
import { knownDesignFor } from './known-lock.js';
import { optionsFor } from './tests.js';

it.each([
  [false, ['redlock', true, true, true]],
  [true, ['single', false, false, false]],
])('with isSharded %s, three servers are tested as %j', async (isSharded, expected) => {
  const usual = strategyOf('lock');
  const topology = { kind: 'quorum', nodes: 3, replicas: 0 } as const;
  const lock: StrategyPlan = { ...usual, env: [], topology, claims: { ...usual.claims, isSharded } };
  const needsBareMajority = Array.isArray(optionsFor(await loadPlugin<Fault>('fault', 'restart-empty'), lock)['fault']);
  const losesOneCopy = events.some((event) => event.story?.(lock) === 'one copy lost');
  expect([knownDesignFor(lock), hasSpareServer(lock), needsBareMajority, losesOneCopy]).toEqual(expected);
});
