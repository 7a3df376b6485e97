import { expect, it } from 'vitest';
import { closingIn, overviewIn } from '../shared/testing.js';
import { sweepPage } from '../sweep/page.js';
import { sweepOf } from '../sweep/testing.js';
import { failedFromLoad } from './load-warnings.js';
import { runPage } from './page.js';
import { fault, result, run, type RunChanges } from './testing.js';

const outage = (ms: number, round = 1) => ({ round, fromMs: 1000, untilMs: 1000 + ms, hasEnded: true });
const stalled: RunChanges = { holdMs: 50, throughputHz: 12, faults: [fault()], outages: [outage(1000)] };
const requests = { asked: 100, succeeded: 98, gaveUp: 2, failed: 0, open: 0 };
const timeouts: RunChanges = { ...stalled, requests };
const starved: RunChanges = { ...stalled, fairness: { jain: 0.5, starved: 1 } };

it.each<[string, boolean, RunChanges]>([
  ['short outages in separate rounds', true, { outages: [outage(2400), outage(2400, 2)] }],
  ['outages of half of --wait', false, { outages: [outage(1000), outage(1500)] }],
  ['an idle key', false, { throughputHz: 9 }],
  ['errors', false, { requests: { ...requests, failed: 1 } }],
  ['clients that were cut off', false, { cutOff: { clients: 2, ms: 100 } }],
  ['no fault', false, { faults: [] }],
])('with %s, timeouts are set apart from the fault: %s', (_, expected, changes) => {
  expect(failedFromLoad(run('a', { ...timeouts, ...changes }))).toBe(expected);
});

it.each([
  [timeouts, '2.00 % of requests failed'],
  [starved, '1 of 16 clients starved while others kept acquiring the lock'],
])("a fault's result keeps the headline from a warning about the load", (changes, warning) => {
  const { status, conclusions } = overviewIn(runPage(result([run('a', changes)])));
  expect(status.verdict).toBe('WARN');
  expect(status.text).toMatch(/^a had an outage of 1\.00s\. No violations in [\d,]+ acquires\.$/);
  expect(conclusions).toContain(`Warning about the load: ${warning}.`);
});

it('starvation keeps the headline without a fault, or if the fault cut clients off', () => {
  for (const changes of [{ faults: [] }, { cutOff: { clients: 1, ms: 100 } }])
    expect(overviewIn(runPage(result([run('a', { ...starved, ...changes })]))).status.text).toMatch(/^1 of 16 clients/);
});

it('timeouts of the load do not hide the jobs that a fault cut short', () => {
  const { answer } = runPage(result([run('a', { ...timeouts, outages: [], cutShortJobs: 1 })]));
  expect(answer[0]).toContain('had to stop 1 of its jobs early');
});

it('a sweep does not attribute the warnings of its load to its values', () => {
  const byTtl: Record<string, RunChanges> = {
    '1s': { ...timeouts, outages: [outage(3000)] },
    '2s': timeouts,
    '3s': starved,
    '4s': stalled,
    '5s': { ...timeouts, contenders: 1 },
  };
  const page = sweepPage(sweepOf({ ttl: Object.keys(byTtl) }, ({ ttl }) => [run('single', byTtl[ttl])]));
  expect(closingIn(page)).toEqual([
    'Inconclusive with --ttl 5s. Requests failed with --ttl 1s. Survived the fault with --ttl 2s (outage 1.00s), 3s (outage 1.00s) and 4s (outage 1.00s).',
  ]);
  expect(overviewIn(page).conclusions.join()).toContain('Warning about the load: ');
});
