/** Thresholds and CSV files of users depend on the names, units and fields of the metrics. */
import { expect, it } from 'vitest';
import { isLatency, metricNamed, metrics, neededSamples } from './metrics.js';

const attemptsThatFailed = 'share of the attempts that failed because';

it.each([
  ['throughput', 'hz', 'throughputHz', 'successful acquires per second'],
  ['handoffs', 'hz', 'handoffHz', 'handoffs per second: how often the lock passed from one client to another'],
  ['acquire.p50', 'us', 'acquireP50Us', 'duration of the successful attempt only, excluding any wait for a busy lock'],
  ['release.mean', 'us', 'releaseMeanUs', 'time to release a lock'],
  ['extend.count', 'count', 'extendCount', 'time to renew a lease'],
  ['service.max', 'us', 'serviceMaxUs', 'time from the first attempt until the client acquired the lock or gave up'],
  [
    'response.p90',
    'us',
    'responseP90Us',
    "like service, but with --rate it is measured from the request's scheduled start",
  ],
  ['sendDelay.p95', 'us', 'sendDelayP95Us', 'with --rate: how far behind schedule the first attempt was sent'],
  [
    'wait.p999',
    'us',
    'waitP999Us',
    'time from the scheduled start until the acquire succeeded or failed. Includes unfinished requests',
  ],
  [
    'violations',
    'count',
    undefined,
    'highest number of violations found by any one check, such as two holders of the same lock',
  ],
  ['jain', 'ratio', undefined, "fairness from 0 to 1 (Jain's index). 1: all clients acquired the lock equally often"],
  ['starved', 'count', undefined, 'clients that others kept from the lock for longer than luck explains'],
  ['attempts', 'count', undefined, 'number of lock requests, not counting retries'],
  ['grants', 'count', undefined, 'number of successful acquires'],
  ['unknown', 'count', undefined, 'acquires whose outcome is unknown, because no reply arrived'],
  [
    'errors',
    'count',
    null,
    'errors that the lock threw, except for acquires of a key that another client held or wanted',
  ],
  ['commandsPerGrant', 'number', undefined, 'server commands per successful acquire'],
  ['roundTripsPerGrant', 'number', undefined, 'round trips per successful acquire'],
  ['trialsViolated', 'count', undefined, 'trials in which the lock broke (see --trials)'],
  ['refused.busy', 'ratio', null, `${attemptsThatFailed} the lock was busy until the client gave up`],
  ['refused.tooLate', 'ratio', null, `${attemptsThatFailed} the servers replied too late`],
  ['refused.unreachable', 'ratio', null, `${attemptsThatFailed} too few servers replied`],
  ['failed', 'ratio', 'failedShare', 'share of completed requests that failed to acquire the lock'],
  [
    'outage',
    'us',
    'outageUs',
    'longest period in which clients requested the lock and nobody acquired it. Waiting behind a healthy holder does not count',
  ],
  ['overruns', 'count', null, 'application tests: how often a call held a lock for longer than its TTL'],
  ['hold.p99', 'us', null, 'application tests: how long a lock is held, for the key pattern with the highest value'],
  ['cost.acquire', 'us', null, 'adapters, on the simulated clock: uncontended acquire latency'],
  ['growth.keys.commands', 'number', null, 'adapters, on the simulated clock: commands, 100,000 other keys'],
])('the metric %s has the unit %s and the field %s', (name, ...expected) => {
  const { unit, field, help } = metricNamed(name)!;
  expect([unit, field, help]).toEqual(expected);
});

it.each([
  ['wait', ['mean', 'p50', 'p90', 'p95', 'p99', 'p999', 'max', 'count']],
  ['hold', ['mean', 'p50', 'p90', 'p95', 'p99', 'max']],
])('%s has the statistics %j', (group, statistics) => {
  const names = metrics.map(({ name }) => name.split('.')).filter(([first]) => first === group);
  expect(names.map(([, statistic]) => statistic)).toEqual(statistics);
});

it('names the columns of the detailed table, and their ranks on a narrow terminal', () => {
  expect(metrics.flatMap(({ column }) => column ?? [])).toEqual([
    { rank: 6, title: 'handoffs' },
    { group: 'wait', head: ['', 'p95'], rank: 0, title: 'wait p95' },
    { group: 'acquire', head: ['', 'p50'], rank: 2, title: 'acquire p50' },
    { group: 'acquire', head: ['', 'p99'], rank: 2, title: 'acquire p99' },
    { group: 'release', head: ['', 'p50'], rank: 1, title: 'release p50' },
    { group: 'release', head: ['', 'p99'], rank: 1, title: 'release p99' },
    { head: ['fair-', 'ness'], rank: 3, title: 'fairness (Jain)' },
  ]);
});

it.each([
  ['wait.p50', true, 20],
  ['acquire.p95', true, 200],
  ['release.p999', true, 10_000],
  ['wait.max', true, 0],
  ['hold.p99', false, 1000],
  ['cost.wait', false, 0],
  ['waiters', false, 0],
])('%s is a latency: %s, and needs %i samples', (name, ...expected) => {
  expect([isLatency(name), neededSamples(name)]).toEqual(expected);
});
