import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createPlan } from '../../cli/make-plan.js';
import { makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import type { Plan } from '../../contract/index.js';
import { catalogueFor } from '../../plan/catalogue.js';
import type { RawOptions } from '../../plan/options.js';
import { resolvePlan } from '../../plan/resolve.js';
import { restorePlan, storedOptions } from '../../plan/stored-plan.js';

afterAll(removeTempFolders);
const folder = makeTempFolder();

async function planOf(names: readonly string[], options: RawOptions = {}): Promise<Plan> {
  const strategy = names.map((name) => {
    if (!name.includes('.')) return name;
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), '');
    return join(folder, name);
  });
  const raw = { ...options, strategy };
  return resolvePlan(raw, await catalogueFor(raw, true), 1);
}

const both = ['a.calls.mjs', 'b.calls.mjs'];

it('gives a comparison three whole rounds, and fsync only on PostgreSQL', async () => {
  expect(await planOf(both)).toMatchObject({
    comparesApps: true,
    persistence: 'none',
    postgresPersistence: 'always',
    repeat: 3,
    measurements: [{ windows: 1, generations: 1, windowMs: 3000 }],
  });
});

it('keeps the length and the persistence that the user has set', async () => {
  const plan = await planOf(both, { duration: '20s', persistence: 'none' });
  expect([plan.repeat, plan.measurements[0].windowMs, plan.postgresPersistence]).toEqual([1, 20_000, undefined]);
});

it('leaves the load test of one file as it is', async () => {
  const { repeat, durationMs, comparesApps, postgresPersistence } = await planOf(['a.calls.mjs']);
  expect([repeat, durationMs, comparesApps, postgresPersistence]).toEqual([1, 10_000, undefined, undefined]);
});

it('refuses a lock among application tests', async () => {
  await expect(planOf([...both, 'single'])).rejects.toThrow(/only with other application tests, but single is a lock/);
});

it('tells apart files of the same name', async () => {
  const { strategies } = await planOf(['old/t/x.calls.mjs', 'new/t/x.calls.mjs', 'y.calls.mjs', 'y.calls.ts']);
  expect(strategies.map(({ label }) => label)).toEqual(['old/t/x', 'new/t/x', 'y.calls.mjs', 'y.calls.ts']);
});

it('applies a threshold to a file, to a call of all files, or to a call of one', async () => {
  const { thresholds } = await planOf(both, { threshold: ['b:errors==0', 'sell:errors==0', 'b:sell:errors==0'] });
  expect(thresholds.map(({ strategy, call }) => [strategy, call])).toEqual([
    ['b', undefined],
    [null, 'sell'],
    ['b', 'sell'],
  ]);
});

it('repeats a stored comparison, also a step of --rate max that has only one file', async () => {
  const plan = await planOf(both, { accept: 'race:sell', rate: '100' });
  for (const stored of [plan, { ...plan, strategies: plan.strategies.slice(1) }])
    expect(restorePlan(stored, await catalogueFor(storedOptions(stored), true))).toEqual(stored);
  expect(plan.strategies[0].accepted).toEqual(['race:sell']);
});

it('refuses --allow-other-servers before anything runs', async () => {
  const strategy = join(folder, 'other.calls.mjs');
  writeFileSync(strategy, '');
  await expect(createPlan({ _: [], strategy, 'allow-other-servers': true })).rejects.toThrow('only the servers that');
});
