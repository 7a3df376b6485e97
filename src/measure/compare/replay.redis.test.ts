/** Runs a replay that needs further seeds. Each seed of each version starts a process. */
import { afterAll, expect, it } from 'vitest';
import { lockFiles } from '../run/lock-files.testing.js';
import { costChanges } from './cost-changes.js';
import { replayOf, replayPlanOf } from './replayed-lock.testing.js';

const files = lockFiles();
afterAll(files.remove);

it('adds seeds until they confirm a rise, and sees a job that outlasts its lease', async () => {
  // With the spread that is always assumed, three seeds cannot confirm a rise of 40 %, but eight can.
  const plan = await replayPlanOf(files, ['1,a,1100', '2000,a,20']);
  const [before, now] = await replayOf(plan, { LEASE: '1000', DELAY: '10' }, { DELAY: '14' });
  expect([before, now].map(({ values }) => values['replay.wait.mean']?.length)).toEqual([8, 8]);
  expect(new Set(now.values['replay.wait.mean']).size).toBeGreaterThan(4);
  expect(costChanges(before, now, []).find(({ name }) => name === 'replay.wait.mean')?.verdict).toBe('worse');
  expect([before, now].map(({ exclusion }) => exclusion?.[0])).toEqual([
    { overlaps: 0, outlastsLease: true },
    { overlaps: 0, outlastsLease: false },
  ]);
});
