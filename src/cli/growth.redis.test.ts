/** The locks in `test-data/locks/scale/` are safe, but slow in production. Each is compared with a twin without its fault. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Growth } from '../contract/growth.js';
import { withRunner } from '../judge/virtual-time/simulate.js';
import { newGrowths } from '../measure/compare/growth-changes.js';
import { catalogueFor } from '../plan/catalogue.js';
import { resolvePlan } from '../plan/resolve.js';
import { growthText } from '../reports/shared/growth.js';

async function growthOf(side: string, name: string, condition: string): Promise<Growth> {
  const strategy = join(import.meta.dirname, '../../../test-data/locks/scale', side, `${name}.mjs`);
  const raw = { strategy, env: 'REDIS_URL', ...(name.includes('for-all') && { nodes: 3 }) };
  const plan = resolvePlan(raw, await catalogueFor(raw), 0);
  let growth!: Growth;
  await withRunner({ strategy: plan.strategies[0], signal: new AbortController().signal }, async (runner) => {
    growth = await runner.growth([condition]);
  });
  return growth;
}

const plain: Record<string, Promise<Growth>> = {};

it.each([
  ['01-waits-for-all', 'own', 'slowServer.acquire', /takes 500ms .* waits for the answer of that server to SET/],
  ['03-scan', 'plain', 'keys.commands', /sends 10\d commands .*03-scan.mjs:17 sends SCAN/],
  ['06-signal-keys-stay', 'plain', 'names.keys', /2,000 keys .*:19 leaves NAME:signal behind/],
  ['07-lost-wake-up', 'own', 'lateWaiter.idle', /misses the release, and waits 1\.0\ds .* BLPOP of/],
  ['08-blpop-shared', 'plain', 'localWaiters.idle', /behind the BLPOP of 08-blpop-shared.mjs:7/],
  ['10-script-per-call', 'plain', 'names.scripts', /2,000 scripts .*:14 sends a new script/],
  ['12-quitter-stays-queued', 'own', 'quitters.wait', /leaves NAME:queue behind/],
  ['13-keys-in-lua', 'plain', 'keys.serverTime', /busy for .* sends EVAL/],
  ['14-mutex-for-each-name', 'plain', 'names.heap', /the function at 14-mutex-for-each-name.mjs:10/],
  ['15-counter-for-each-name', 'plain', 'names.counters', /2,000 counters/],
])('%s, against its %s twin, has a new growth.%s', async (name, twin, figure, text) => {
  const [condition] = figure.split('.');
  const before = await (twin === 'own'
    ? growthOf('twin', name, condition)
    : (plain[condition] ??= growthOf('twin', '03-scan', condition)));
  const now = await growthOf('fault', name, condition);
  const found = newGrowths(before, now, []).map(({ candidate }) => candidate);
  expect(found.map((one) => one.name)).toContain(`growth.${figure}`);
  expect(growthText(found.find((one) => one.name === `growth.${figure}`)!)).toMatch(text);
  expect(before.missing).toEqual({});
  expect(before.figures.filter((one) => one.grows && !/aiters\./.test(one.name))).toEqual([]);
});
