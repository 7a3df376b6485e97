/** Thresholds and CSV files of users depend on the names, units and fields of the metrics. */
import { expect, it } from 'vitest';
import { isLatency, metricNamed, metrics, neededSamples } from './metrics.js';

const attemptsThatFailed = 'share of the attempts that failed because';

it.each([
  ['throughput', 'hz', 'throughputHz', 'locks per second'],
  ['handoffs', 'hz', 'handoffHz', 'how often per second the lock went from one client to another'],
  [
    'acquire.p50',
    'us',
    'acquireP50Us',
    'time of the successful attempt alone. It leaves out all waiting for a busy lock',
  ],
  ['release.mean', 'us', 'releaseMeanUs', 'time to release a lock'],
  ['extend.count', 'count', 'extendCount', 'time to extend a lease'],
  ['service.max', 'us', 'serviceMaxUs', 'time from the first request until the client got the lock or gave up'],
  [
    'response.p90',
    'us',
    'responseP90Us',
    'like service, but with --rate, it begins at the planned time of the first request',
  ],
  ['sendDelay.p95', 'us', 'sendDelayP95Us', 'with --rate, how much later than planned the first request was sent'],
  [
    'wait.p999',
    'us',
    'waitP999Us',
    'whole time from the planned start until the lock or a failure. Unfinished requests count too',
  ],
  [
    'violations',
    'count',
    undefined,
    'highest number of violations that one check found, such as two clients with the same lock',
  ],
  ['jain', 'ratio', undefined, "fairness from 0 to 1 (Jain's index). 1: all clients got the lock equally often"],
  ['starved', 'count', undefined, 'clients that never got the lock'],
  ['attempts', 'count', undefined, 'how often a client asked for a lock, not counting retries'],
  ['grants', 'count', undefined, 'how often a client got a lock'],
  ['unknown', 'count', undefined, 'how often it is unknown whether the client got the lock, because no answer came'],
  ['errors', 'count', null, 'errors that the lock threw, not counting those after which the client tried again'],
  ['commandsPerGrant', 'number', undefined, 'commands to the servers each time a client gets a lock'],
  ['roundTripsPerGrant', 'number', undefined, 'round trips to the servers each time a client gets a lock'],
  ['trialsViolated', 'count', undefined, 'trials in which the lock broke (see --trials)'],
  ['refused.busy', 'ratio', null, `${attemptsThatFailed} the lock was busy until the client gave up`],
  ['refused.tooLate', 'ratio', null, `${attemptsThatFailed} the servers answered too late`],
  ['refused.unreachable', 'ratio', null, `${attemptsThatFailed} too few servers answered`],
  ['failed', 'ratio', 'failedShare', 'share of the finished requests that did not get the lock'],
  [
    'outage',
    'us',
    'outageUs',
    'longest time in which requests waited or failed, none succeeded, and no live holder explains it',
  ],
  ['overruns', 'count', null, 'for a file of calls: how often a call held a lock for longer than its TTL'],
  [
    'hold.p99',
    'us',
    null,
    'for a file of calls: how long a lock is held. The kind of lock with the highest value counts',
  ],
  ['cost.acquire', 'us', null, 'for a lock file, in virtual time: time for a free lock'],
  [
    'growth.keys.commands',
    'number',
    null,
    'for a lock file, in virtual time: commands for each job with 100,000 other keys',
  ],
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
