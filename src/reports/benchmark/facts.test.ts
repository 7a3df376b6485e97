import { expect, it } from 'vitest';
import type { ThresholdResult } from '../../contract/index.js';
import { cleanSearch } from '../scorecard/cards.testing.js';
import { shop } from '../../apps/reports/load/call-figures.testing.js';
import { checkFacts, planLines, rateFacts, setupFacts, thresholdFacts, thresholdText } from './facts.js';
import {
  control,
  etcd,
  failed,
  failing,
  latency,
  nothingMeasured,
  passed,
  quorum,
  replicated,
  result,
  round,
  run,
  sentinel,
  undecided,
  type RunChanges,
} from './testing.js';
import { runPage } from './page.js';
import appReport from '../../apps/parts/report.js';

it.each<[RegExp, RunChanges]>([
  [/^1 server; no persistence .*; connected with ioredis 6\.0\.0$/, { resource: 'none', latencyMs: [0] }],
  [/^no server; the protected data is in shared memory$/, control(1)],
  [/^servers that lockbench did not provide; the protected/, { lockTest: { ...cleanSearch, usedServers: [] } }],
  [/persistence unknown .*; connected with its own client;/, { lockTest: cleanSearch, persistence: 'unknown' }],
  [
    /every second .*; connected with mutex 2 on ioredis/,
    { clientOptions: { package: 'mutex 2' }, persistence: 'everysec' },
  ],
  [
    /^5 independent masters; .*: 0ms for server 1, 40ms for server 2 and all further servers;/,
    { ...quorum, latencyMs: [0, 40] },
  ],
  [
    /^a primary with 2 replicas; .* 3ms for server 3; .* before every reply/,
    { ...replicated, latencyMs: [1, 2, 3, 4], persistence: 'always' },
  ],
  [
    /^a primary with 2 replicas and 3 sentinels; --latency makes each round trip 5ms longer;/,
    { ...sentinel, latencyMs: [5] },
  ],
  [/^a Redis Cluster with 3 primaries and 6 replicas;/, { topology: { kind: 'redis-cluster', nodes: 3, replicas: 6 } }],
  [
    /^1 server; zone 2, 30ms away: a, b; no/,
    { zones: { roundTripsMs: [1, 30], servers: [[], ['a', 'b']], raisedMs: {} } },
  ],
  [
    /^a cluster of 3 nodes; locks are not stored .* HTTP\/2 of Node\.js;/,
    { ...etcd, clientOptions: { library: 'node:http2' } },
  ],
  [/when most nodes have written it to disk \(assumed/, { ...etcd, durability: 'quorum fsync (assumed)' }],
  [
    /^1 node; .* the server has written it to disk;/,
    { ...etcd, topology: { ...etcd.topology, nodes: 1 }, durability: 'fsync' },
  ],
  [/even if it is not on disk/, { ...etcd, durability: 'quorum, not synced' }],
  [/it is unknown whether/, { ...etcd, durability: 'unknown' }],
  [/does not check fencing tokens$/, { resource: 'server' }],
  [/rejects duplicates with a unique key$/, { resource: 'server', fencing: 'unique' }],
  [/rejects writes with/, { resource: 'server', fencing: 'writes' }],
  [/rejects reads and writes with/, { resource: 'server', fencing: 'reads+writes' }],
])('describes the servers: %s', (text, changes) =>
  expect(setupFacts(result([run('a', changes)]))[0].text).toMatch(text),
);

it('describes the load, and each TTL that differs from --ttl', () => {
  expect(planLines(result([run('a', { repeats: [round(1, 5)] })])).slice(1)).toEqual([
    '16 clients in 4 threads (--contenders 4 in each) used 1 key for 10.0s. Each client held the lock for 2ms, with a think time of 10ms.',
    'options: --ttl 2s, --wait 5s, --workload counter',
  ]);
  const load = { shape: 'random', targetHz: 100, rampToHz: 900, achievedHz: 1 };
  const ramp = run('a', {
    load,
    workers: 1,
    isolate: 'process',
    keys: 7,
    holder: 'naive',
    repeats: [round(1, 5), round(2, 5)],
    lockTest: cleanSearch,
    lateHolders: { grants: 1, ttlMs: 50 },
  });
  expect(planLines(result([ramp, run('b', { lateHolders: { grants: 1, ttlMs: 3000 } })])).slice(1)).toEqual([
    '16 clients in 1 process used 7 keys (--key-choice uniform) for 10.0s (2 rounds). Together, they requested the lock 100 to 900 times per second (--load random), and held each lock for 2ms.',
    expect.stringContaining('--holder naive'),
    'TTL in the simulation: 1s',
    'TTL in the late-release phase: 50ms (a), 3s (b)',
  ]);
  expect(
    rateFacts(result([ramp, run('b'), run('c', { load: { shape: 'rate', targetHz: 200, achievedHz: 150 } })])),
  ).toEqual([
    { labels: ['c'], text: '150 requests/s (75.0 % of --rate), p99 response time 41.2ms, started 120us late (p99)' },
  ]);
});

it('lists the two checks of mutual exclusion once', () => {
  const verdicts = [
    failed('keys-left', 2, [], false),
    failed('mutual-exclusion', 4),
    failed('mutual-exclusion-recheck', 5),
    undecided('overstay', ''),
    passed('accounting'),
  ];
  expect(checkFacts(result([run('a', { verdicts }), run('b', { verdicts: [] })]))).toEqual([
    {
      labels: ['a'],
      text: 'FAILED: keys-left (2 times, not guaranteed by this lock), mutual-exclusion (5 times). Inconclusive: overstay. 1 check passed',
    },
    { labels: ['b'], text: 'no checks ran' },
  ]);
});

it.each<[string, Partial<ThresholdResult>, RunChanges]>([
  ['✓ limit: 631us', {}, { contenders: 1 }],
  ['✗ limit: at least 631us, failed', { ok: false }, { waitUs: { ...latency(1, 1, 1), atLeast: ['max', 'p99'] } }],
  ['✗ limit: failed, because it hung', { ok: false, observed: null, why: 'it hung' }, {}],
  ['✓ limit: 631us, but 9.00 % of requests failed. To check that, add --threshold failed==0', {}, failing(9)],
  ['✓ limit: 631', { metric: 'violations', unit: 'count' }, failing(9)],
  [
    '? limit: inconclusive, because this run could not have shown a violation',
    { metric: 'violations' },
    { contenders: 1 },
  ],
  [
    '? limit: inconclusive, because this run could not have shown a violation',
    { metric: 'trialsViolated' },
    { keyChoice: 'own' },
  ],
])('tells a threshold as "%s"', (text, more, changes) => {
  const thresholds = [
    { text: 'limit', metric: 'wait.p99', ok: true, observed: 631, unit: 'us', ...more } as ThresholdResult,
  ];
  expect(thresholdFacts(result(['a', 'b'].map((name) => run(name, { ...changes, thresholds }))))).toEqual([
    { labels: ['a', 'b'], text },
  ]);
});

const memory = 'the protected data is in shared memory';
const lost = '(a restart deletes all locks)';
const apart = 'the protected data is in a separate process, which';

it.each<[RunChanges, ...string[]]>([
  [
    { topology: { kind: 'quorum', nodes: 1, replicas: 0 }, client: 'node-redis', resource: 'server' },
    '1 independent master',
    `no persistence ${lost}`,
    'connected with node-redis 6.3.1',
    `${apart} does not check fencing tokens`,
  ],
  [
    { topology: { kind: 'replicated', nodes: 1, replicas: 1 }, nodes: 2, latencyMs: [4, 9], persistence: 'everysec' },
    'a primary with 1 replica',
    '--latency makes each round trip longer: 4ms for server 1, 9ms for server 2',
    'append-only file, written to disk every second (a crash can delete the locks of the last second)',
    'connected with ioredis 6.0.0',
    memory,
  ],
  [etcd, 'a cluster of 3 nodes', `locks are not stored on disk ${lost}`, 'connected with etcd', memory],
  [
    { backend: 'postgres', client: null, durability: 'fsync every second' },
    '1 server',
    'an acquire succeeds when the server has confirmed it, even if it is not on disk yet',
    'connected with postgres',
    memory,
  ],
])('has all parts of the setup %#', (changes, ...parts) =>
  expect(setupFacts(result([run('a', changes), run('b', changes)]))).toEqual([
    { labels: ['a', 'b'], text: parts.join('; ') },
  ]),
);

it('begins the plan with the version, the seed and the start, also without a run', () => {
  expect(planLines(result([]))).toEqual([
    'lockbench 0.1.0, seed 3735928559, 2026-03-02T10:15:30.000Z',
    'no run was measured',
  ]);
});

const rate = { shape: 'rate', targetHz: 50, achievedHz: 49 };
const machine = {
  name: 'near',
  throughputHz: 1,
  acquireUs: nothingMeasured,
  waitUs: nothingMeasured,
  roundTripsUs: [],
  clockErrorMs: 0,
};

it.each([
  [
    run('a', { contenders: 1, workers: 1, load: rate, machines: [machine], holder: 'naive' }),
    '1 client in 1 thread on 1 machine used 1 key for 10.0s. Together, they requested the lock 50.0 times per second (--load rate), and held each lock for 2ms.',
    'options: --ttl 2s, --wait 5s, --workload counter, --holder naive (clients did not check their lease)',
  ],
  [
    shop({}, { contenders: 1, workers: 1, load: rate }),
    '1 client in 1 thread made calls with 1 id for 10.0s. Together, they started 50.0 calls per second (--load rate).',
  ],
  [
    shop({}, { load: { ...rate, rampToHz: 700 }, repeats: [round(1, 5), round(2, 5)] }),
    '16 clients in 4 threads made calls with 1 id for 10.0s (2 rounds). Together, they started 50.0 to 700 calls per second (--load rate).',
  ],
])('describes the load at a rate: case %#', (one, ...lines) =>
  expect(runPage(result([one]), { appReport }).intro.slice(1)).toEqual(lines),
);

it('lists the locks with the same TTL together', () => {
  const runs = [50, 70, 50].map((ttlMs, at) => run('abc'[at], { lateHolders: { grants: 1, ttlMs } }));
  expect(planLines(result(runs)).at(-1)).toBe('TTL in the late-release phase: 50ms (a, c), 70ms (b)');
});

it('does not ignore a failed check of the measurement itself', () => {
  const verdicts = [failed('accounting', 1, [], false), failed('overstay', 2)];
  expect(checkFacts(result([run('a', { verdicts })]))[0].text).toBe('FAILED: accounting (1 time), overstay (2 times)');
});

const errors: ThresholdResult = {
  text: 'errors<5',
  metric: 'errors',
  operator: '<',
  limit: 5,
  unit: 'count',
  observed: 3,
  ok: true,
  why: '',
};

it.each<[string, Partial<ThresholdResult>, RunChanges | null]>([
  ['3', {}, null],
  ['3, failed', { ok: false }, failing(9)],
  [
    '3, but 9.00 % of requests failed. To check that, add --threshold failed==0',
    {},
    { ...failing(9), thresholds: [errors] },
  ],
  ['3', {}, { ...failing(9), thresholds: [errors, { ...errors, metric: 'failed' }] }],
  ['3', {}, { attempts: 0, grants: 0 }],
  ['3, failed', { metric: 'violations', ok: false }, { contenders: 1 }],
])('gives the value of a threshold as "%s": case %#', (text, more, changes) =>
  expect(thresholdText({ ...errors, ...more }, changes === null ? undefined : run('a', changes))).toBe(text),
);
