import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../../../cli/testing.js';
import type { Costs } from '../../../contract/index.js';
import { lostCostsOf, type ExactPart } from '../../../measure/compare/against-document.js';
import { costChanges } from '../../../measure/compare/cost-changes.js';
import { catalogueFor } from '../../../plan/catalogue.js';
import { resolvePlan } from '../../../plan/resolve.js';
import { VirtualRunner } from '../virtual-runner.js';

afterAll(removeTempFolders);

async function costsOf({ delay = '100', cleansUp = true, attempts = 500 }): Promise<Costs> {
  const file = join(makeTempFolder(), 'lock.mjs');
  writeFileSync(
    file,
    `import Redis from 'ioredis';
    export default ({ urls }) => {
      const servers = urls.map((url) => new Redis(url));
      const script = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
      const release = ({ key, token }) => Promise.all(servers.map((one) => one.eval(script, 1, key, token)));
      async function acquire(key, ttlMs) {
        const lock = { key, token: crypto.randomUUID() };
        for (let attempt = 0; attempt < ${attempts}; attempt += 1) {
          const votes = await Promise.all(servers.map((one) => one.set(key, lock.token, 'PX', ttlMs, 'NX')));
          if (votes.filter(Boolean).length > 1) return lock;
          if (${cleansUp}) await release(lock);
          await new Promise((resolve) => setTimeout(resolve, (${delay}) * (1 + Math.random())));
        }
      }
      return { acquire, release };
    };`,
  );
  const options = { strategy: file, nodes: '3' };
  const [strategy] = resolvePlan(options, await catalogueFor(options), 1).strategies;
  const runner = await VirtualRunner.open({ strategy, signal: new AbortController().signal });
  return runner.costs().finally(() => runner.close());
}

it('counts a late backoff and a missing cleanup on the simulated clock', async () => {
  const [plain, slow] = await Promise.all([
    costsOf({}),
    costsOf({ delay: 'attempt < 15 ? 100 : 1500', cleansUp: false }),
  ]);
  const [handoff, vote] = costChanges(plain, slow, []).slice(-2);
  expect([handoff, vote]).toMatchObject([
    { name: 'cost.longWaitHandoff', verdict: 'worse', isAccepted: false },
    { name: 'cost.splitVote', verdict: 'worse', isAccepted: false },
  ]);
  // With delays of 100 to 200 ms, the rest of a delay is 78 ms on average, and the shortest of three is 125 ms.
  expect(handoff.baseline).toBeCloseTo(78_000, -5);
  expect(vote.baseline).toBeCloseTo(125_000, -5);
  // Without the cleanup, the keys block each other for their TTL.
  expect(vote.candidate).toBeGreaterThan(10e6);
  expect(costChanges(plain, slow, ['cost.handOver']).slice(-2)).toMatchObject([
    { isAccepted: true },
    { isAccepted: true },
  ]);

  const impatient = await costsOf({ attempts: 10 });
  expect(Object.keys(impatient.skipped ?? {})).toEqual(['cost.longWaitHandoff']);
  expect(lostCostsOf({ costs: costChanges(plain, impatient, []) } as ExactPart)).toEqual([]);
});
