import { afterAll, expect, it } from 'vitest';
import { removeTempFolders } from '../../../cli/testing.js';
import type { Costs } from '../../../contract/index.js';
import { changed, lostCostsOf } from '../../../reports/comparison/against.testing.js';
import { costChanges } from '../../../measure/compare/cost-changes.js';
import { withQuorumLock } from './stalls.testing.js';

afterAll(removeTempFolders);

const costsOf = (lock: Parameters<typeof withQuorumLock>[0]): Promise<Costs> =>
  withQuorumLock(lock, (runner) => runner.costs());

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
  expect(plain.sleepsThroughRelease).toBe(true);
  // Without the cleanup, the keys block each other for their TTL.
  expect(vote.candidate).toBeGreaterThan(10e6);
  expect(costChanges(plain, slow, ['cost.handOver']).slice(-2)).toMatchObject([
    { isAccepted: true },
    { isAccepted: true },
  ]);

  const impatient = await costsOf({ attempts: 10 });
  expect(Object.keys(impatient.skipped ?? {})).toEqual(['cost.longWaitHandoff']);
  expect(lostCostsOf(changed({}, { costs: costChanges(plain, impatient, []) }))).toEqual([]);
});
