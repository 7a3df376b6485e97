import { expect, it } from 'vitest';
import { leaseOf } from './lease.js';
import { Written } from './written.testing.js';

it.each([
  ['A', 100],
  ['B', undefined],
])("takes a deleted key of the job's process for its own only if its client %s wrote it", (client, takenMs) => {
  const { history } = new Written().takes('A', 100).deletes('A', 200).works('A', 300, 400, { calledMs: 50 });
  const [job] = history.jobs;
  expect(leaseOf(history, { ...job, call: { ...job.call, client } }).takes[0]?.atMs).toBe(takenMs);
});
