import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { silent } from '../base/observer.js';
import { makeTempFolder, removeTempFolders } from '../cli/testing.js';
import { openCatalogue } from '../plan/catalogue.js';
import { resolvePlan } from '../plan/resolve.js';
import { choose } from './choice.js';
import { confirmChoice } from './last-step.js';
import type { ScorecardRow } from './row.js';
import type { Resolve } from './tests.js';

afterAll(removeTempFolders);

const row = (strategy: string): ScorecardRow => ({
  strategy,
  backend: 'redis',
  servers: 1,
  topology: 'single',
  hasTokens: false,
  hasMistake: false,
  freeLockUs: 300,
  cells: [],
});

it('the last step rejects a lock whose code fails, and tests the next one', { tags: ['long'] }, async () => {
  const out = makeTempFolder();
  const file = join(out, 'no-lock.mjs');
  writeFileSync(file, 'export default { withLock: (name, ttlMs, job) => job() };');
  const catalogue = await openCatalogue({ strategy: file });
  const resolve: Resolve = (options) => resolvePlan(options, catalogue, 1);
  const { rows, tuning } = await confirmChoice(
    [row('single'), row('single-fenced')],
    {
      load: { clients: 4, holdMs: 10, rateHz: 150, shape: 'random', keys: 8, latencyMs: [] },
      writeCode: async (design) => (design === 'single' ? { command: 'init', file, options: {}, resolve } : null),
      resolve,
      lockTests: new Map(),
      out,
      signal: new AbortController().signal,
    },
    silent,
  );
  expect(rows[0].confirmation).toMatchObject({ carries: false, why: expect.stringMatching(/^the check .* failed$/) });
  expect(rows[1].confirmation?.jobs?.[0]).toBeGreaterThan(0);
  expect([choose(rows).simplest?.strategy, tuning?.strategy]).toEqual(['single-fenced', 'single-fenced']);
});
