import { expect, it } from 'vitest';
import type { LockFinding, ThresholdResult } from '../../contract/index.js';
import { cleanSearch } from '../scorecard/cards.testing.js';
import { caseLinesOf, csvRowsOf, textsOf } from '../shared/lines.testing.js';
import { checkedPage, runPage } from './page.js';
import {
  control,
  failed,
  fault,
  passed,
  result,
  round,
  run,
  series,
  undecided,
  type RunChanges,
  withSetupWarnings,
} from './testing.js';
import type { Block } from '../shared/page.js';

const limit = (text: string, ok: boolean, observed: number | null = 7) =>
  ({ text, ok, observed, metric: 'grants', unit: 'count', why: '' }) as ThresholdResult;
const rate = { shape: 'rate', targetHz: 200, achievedHz: 199 };
const eventful = run('a', {
  load: rate,
  options: { x: 1, y: 2 },
  latencyMs: [1, 30],
  errors: { DOWN: 3 },
  repeats: [round(1, 90), round(2, 140)],
  trials: { count: 2, violated: 1 },
  harm: { words: 'updates lost', count: 5, costOnly: false },
  orphans: { count: 4, longestMs: 1900 },
  series: series([5, 6]),
  seriesRound: 2,
  faults: [
    fault({ firstGrantMs: 12, recoveredMs: null }),
    fault({ round: 2, servers: [], healedMs: null, firstGrantMs: 44 }),
  ],
  outages: [1, 2].map((one) => ({ round: one, fromMs: 2100, untilMs: 3000 * one, hasEnded: true })),
  thresholds: [limit('x', true), limit('y', false), limit('z', true)],
  verdicts: [
    passed('mutual-exclusion'),
    failed('lost-updates', 5),
    failed('keys-left', 1, [], false),
    undecided('overstay', 'it hung'),
    failed('accounting', 1, ['a record is missing']),
  ],
});

it('fails in CI only what sets the exit code', () => {
  const page = runPage(result([eventful]));
  expect(caseLinesOf(page)).toEqual([
    'passed | check | mutual-exclusion',
    'failure | check | lost-updates | an update of the protected data was lost (5 times)',
    'skipped | check | keys-left | not guaranteed by this lock: keys remained after all clients had released the lock (1 key)',
    'skipped | check | overstay | inconclusive: it hung',
    'error | check | accounting | the results cannot be trusted, because the records contradict each other',
    'passed | threshold | x | 7 (200 requests/s, 16 clients, 1 key)',
    'failure | threshold | y | 7, failed (200 requests/s, 16 clients, 1 key)',
    'passed | threshold | z | 7 (200 requests/s, 16 clients, 1 key)',
    'error | validity | validity | a record is missing',
  ]);
  expect(page.suites[0].summary).toBe(
    'throughput 3,120/s, wait.mean 8.12ms, wait.p99 41.2ms, 5 violations found in 31,204 acquires',
  );
});

it('gives the settings, the faults and the checks to a spreadsheet', () => {
  expect(csvRowsOf(runPage(result([eventful], { folder: 'here' })))[0]).toMatchObject({
    schemaVersion: 2,
    partial: false,
    folder: 'here',
    options: 'x=1;y=2',
    client: 'ioredis',
    topology: 'single',
    nodes: 1,
    replicas: 0,
    load: 'rate',
    targetHz: 200,
    achievedHz: 199,
    rounds: 2,
    refusedTooLate: 0,
    errors: 'DOWN=3',
    throughputMinHz: 90,
    throughputMaxHz: 140,
    limitedBy: 'lock',
    serverCpuPerGrantUs: 31.7,
    machineBusyRatio: 0.41,
    runQueueWaitRatio: 0.01,
    eventLoopDelayP99Us: 1200,
    pacerCpuRatio: null,
    checksFailed: 'lost-updates;keys-left;accounting',
    checksUndecided: 'overstay',
    checksPassed: 'mutual-exclusion',
    addedLatencyMs: '1;30',
    trials: 2,
    trialsViolated: 1,
    harm: 'updates lost',
    harmCount: 5,
    harmIsCostOnly: false,
    orphans: 4,
    orphansLongestMs: 1900,
    faults: 'cut master 2+master 4 2001..6004;cut 2001..',
    faultsWithoutEffect: 0,
    firstGrantAfterHealingMaxMs: 44,
    longestTimeWithoutGrantMaxMs: 31.2,
    rateRecoveredAfterMaxMs: null,
    thresholds: 'x met 7;y crossed 7;z met 7',
    thresholdsCrossed: 1,
  });
});

it('draws only the faults and outages of the round that it shows', () => {
  const plain = run('b', {
    series: series([1]),
    joinedSeries: series([1, 2, 3]),
    fairness: { jain: 1, starved: 0, grantsOf: [4, 9] },
  });
  const page = runPage(result([eventful, plain]));
  const isShown = (block: Block): boolean =>
    block.kind !== 'diagnostic' && !('label' in block && block.label === 'count');
  expect(page.blocks.filter(isShown).slice(2)).toMatchObject([
    {
      kind: 'table',
      isDetail: true,
      rows: [{ remark: 'violations in 1 of 2 trials: throughput 90.0..140/s' }, {}],
      remarks: [expect.stringContaining('acquire'), expect.stringContaining('median')],
    },
    {
      title: 'Timeline of one round',
      isDetail: true,
      locks: [{ windowMs: 1000, faults: [{ round: 2 }], outages: [{ untilMs: 6000, silentServers: [] }] }],
    },
    { title: 'Arrival rate', isDetail: true },
    { title: 'Findings' },
    { title: 'Thresholds', isDetail: false },
    { title: 'Faults' },
    { title: 'Setup' },
    { title: 'Checks' },
  ]);
  expect(page).toMatchObject({
    overTime: [{ label: 'b', windowMs: 1500, isJoined: true, faults: [] }],
    shares: [{ label: 'b', grantsOf: [4, 9], waitUsOf: [] }],
  });
});

it('says where it ran, and how to repeat it', () => {
  const servers = ['Redis 7', 'Redis 7', 'etcd 3'].map((version) => ({ name: '', version, mode: '', settings: {} }));
  const environment = { ...result([]).environment, servers, commit: 'abc' };
  expect(runPage(result([run('a')], { environment, folder: null, seed: 4 }))).toMatchObject({
    environment: 'Redis 7, etcd 3, 8 cores, a processor, linux 6.8, Node 20.20.2, commit abc.',
    repeat: { command: '--seed 4' },
    suites: [{ properties: { plan: 'not stored' } }],
  });
  expect(
    runPage(result([run('a', { lockTest: { ...cleanSearch, usedServers: [] } })], { environment })).servers,
  ).toEqual(['servers that lockbench did not provide']);
});

it('says nothing about speed if only the records are checked', () => {
  const page = checkedPage(result([run('a')], withSetupWarnings('a file is missing')));
  expect(textsOf(page)).toEqual([
    'No lock was held by two clients at the same time (31,204 acquires checked).',
    'Control run with no lock: 41 % of jobs overlapped, so violations are detectable.',
  ]);
  expect(page.blocks).toMatchObject([
    { kind: 'facts', title: 'Checks' },
    { findings: [{ level: 'warning', text: 'a file is missing' }] },
  ]);
});

const bug: LockFinding = { name: 'late-release', isMistake: true, text: 'A deleted the lock of B' };
it.each<[RegExp, RunChanges]>([
  [
    /^a: two clients held the lock at the same time \(1 time\)\.\na: keys remained/,
    { verdicts: [failed('keys-left', 1), failed('mutual-exclusion', 1)] },
  ],
  [
    /^a failed the simulation that runs before the benchmark: 1 bug \[late-release]\.\nTo generate a lock/,
    {
      lockTest: { ...cleanSearch, findings: [bug] },
      verdicts: [
        {
          ...failed('real-jobs', 1),
          evidence: [
            { kind: 'lock-finding', finding: bug },
            { kind: 'untested', parts: ['waiting'] },
          ],
        },
      ],
    },
  ],
  [
    /^a: the simulation is inconclusive for clients that wait\./,
    { lockTest: { ...cleanSearch, untested: ['waiting'] }, verdicts: [passed('overstay'), undecided('real-jobs', '')] },
  ],
  [
    /^a: the simulation found 1 serious warning/,
    {
      lockTest: {
        ...cleanSearch,
        findings: [
          { name: 'fixed-lease', isMistake: false },
          { name: 'never-reconnects', isMistake: false, text: 'it stays away' },
        ],
      },
    },
  ],
  [
    /^a: after 2,000 lock names/m,
    {
      lockTest: {
        ...cleanSearch,
        growth: { missing: {}, figures: [{ name: 'growth.names.keys', small: 1, large: 2000, grows: true }] },
      },
    },
  ],
  [
    /\na: .*bad TTL.*\na: the lock worked with a TTL of 1s, but not with --ttl 1\.5s.* use --ttl 2s\./,
    {
      grants: 0,
      grantsInWindow: 0,
      ttlMs: 1500,
      lockTest: cleanSearch,
      nodeFailures: [
        { node: 0, code: 'DOWN', count: 1 },
        { node: 0, code: 'NOSCRIPT', count: 1, message: 'bad TTL' },
      ],
    },
  ],
  [/^a: reached only/, { load: { ...rate, achievedHz: 100 } }],
  [/^2 of 3 thresholds failed: x and y\./, { thresholds: [limit('x', false), limit('y', false), limit('z', true)] }],
  [/^3 of 3 thresholds failed\./, { thresholds: ['x', 'y', 'z'].map((text) => limit(text, false)) }],
  [/^a had to stop 31 of its jobs early/, { cutShortJobs: 31 }],
  [/^a: this lock runs in a separate process.* at least 140us/m, { clientOptions: { processRoundTripUs: 140 } }],
  [/^Mutual exclusion is inconclusive: one client/m, { contenders: 1 }],
  [/^Mutual exclusion is inconclusive: .* its own key/m, { keyChoice: 'own' }],
  [/^With no lock \(none\).* as expected\.$/m, control(3)],
  [
    /^With no lock .* This did no harm\./,
    { ...control(3), verdicts: [{ ...failed('mutual-exclusion', 3), isHarmless: true }] },
  ],
])('concludes %s', (text, changes) => expect(textsOf(runPage(result([run('a', changes)]))).join('\n')).toMatch(text));
