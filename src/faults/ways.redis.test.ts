import { describe, expect, it } from 'vitest';
import type { Fault } from '../contract/index.js';
import { listPlugins } from '../user-code/plugins.js';
import { furtherCasesOf, missing, tagsOf } from './expected.testing.js';
import { expectCase, expectNothingLeftBehind, runPlan } from './testing.js';

const faults = await listPlugins<Fault>('fault');

expectNothingLeftBehind();

describe.each(
  faults.filter(({ name, hits }) => hits !== 'servers' && furtherCasesOf(name).length > 0).map(({ name }) => name),
)('%s', { timeout: 90_000 }, (name) => {
  for (const [one, client] of furtherCasesOf(name))
    it.skipIf(missing(one) !== '')(`${one.says} (${client})${missing(one)}`, { tags: tagsOf(name, one, client) }, () =>
      expectCase(name, one, client),
    );
});

it('does not say that a lock waits for its replicas if it is only never free', { tags: ['long'] }, async () => {
  const alwaysTaken = { hold: '270ms', think: '0', retry: 'uniform:1ms-2ms', ttl: '12s', duration: '8s' };
  const { runs } = await runPlan({ strategy: 'failover-sentinel', fault: 'sentinel-failover@100ms', ...alwaysTaken });
  const [{ what, whyNoEffect }] = runs[0].faults;
  expect(whyNoEffect ?? what).toMatch(/the lock was always held|the run ended|^client \S+ acquired the lock/);
});
