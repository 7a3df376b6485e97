import { expect, it } from 'vitest';
import { documentPath } from '../../base/documents.js';
import type { Result, ThresholdResult } from '../../contract/index.js';
import { cleanSearch } from '../scorecard/cards.testing.js';
import { failoverSummary } from './failover-answer.js';
import { stuck, switched } from './failover-runs.testing.js';
import type { RunInFailover } from './failover-table.js';
import { control, failed, fault, passed, quorum, replicated, result, sentinel } from './testing.js';

function textsOf(shown: string, runs: readonly RunInFailover[], changes: Partial<Result> = {}): string[] {
  const { answer, notes } = failoverSummary(result(runs, changes), runs);
  const texts = notes.flatMap((note) =>
    note.shown === shown && !note.text.startsWith('Control run') ? note.text : [],
  );
  return shown === 'always' ? [...answer, ...texts] : texts;
}
const containing = (words: string): unknown => expect.stringContaining(words);

const notRecovered = 'ours did not recover from a crash of the primary, although the servers did.';
const notDecided = 'Inconclusive: this run cannot tell whether ours can recover from a crash of the primary.';
const noFreeLock =
  'primary crashes: a process that was started before the failover could not even acquire an unused key.';
const causes = `Usual causes: ${documentPath('failover.md')}`;
const replica = containing('a failover to a lagging replica can leave two holders');
const stayOpen = 'Old connections stay open. If your provider closes them, use failover,connections=closed.';
const hosted = `The managed endpoint is simulated. It moves to the new primary after 3s (LOCK@downAfter), or immediately in a planned switchover. ${stayOpen}`;
const timer = 'The failure detection timeout is 1.2s (LOCK@downAfter; the Redis default is 30s).';
const twice = { verdicts: [passed('mutual-exclusion-recheck'), failed('mutual-exclusion', 3)] };
const twoHolders = (how: string): string => `ours (${how}): two clients held the lock at the same time (3 times).`;
const powerless = { detectionPower: { grants: 9, violationsPer1000: 0 } };
const open = { recovery: 'not decided', watchedMs: 4000 } as const;
const nodeFailures = [{ node: 0, code: 'READONLY', count: 1 }] as const;
const thresholds: ThresholdResult[] = [
  { text: 'x', metric: 'grants', operator: '>', limit: 1, unit: 'count', observed: 0, ok: false, why: '' },
];
const lockTest = {
  ...cleanSearch,
  findings: [{ name: 'never-reconnects', isMistake: false, text: 'it stays away' }],
  untested: ['waiting'],
} as const;
const grave = [
  'ours: the simulation found 1 serious warning.',
  'ours: the simulation is inconclusive for clients that wait.',
];

it.each<[string, RunInFailover[], ...unknown[]]>([
  ['simulated managed endpoint', [switched()], hosted, replica],
  [
    'two locks, of which one has replicas',
    [switched({ newProcessMs: null }), switched({ lock: 'other', newProcessMs: null }, quorum)],
    'ours (crash): a newly started process could not acquire the lock.',
    hosted,
    replica,
  ],
  [
    'a stuck lock without a spare server',
    [switched(stuck, {}), switched({ ...stuck, lock: 'other', unansweredMs: 2999 }, { ...quorum, nodeFailures })],
    'ours and other did not recover from a crash of the primary.',
    'other (crash): a process that was started before the failover could not even acquire an unused key.',
    'ours: no other server can take over.',
  ],
  [
    'one stuck lock of two',
    [
      switched({ ...stuck, stuckProcesses: 0 }, quorum),
      switched({ ...stuck, how: 'silent', lastError: 'Closed. Try again.' }, quorum),
      switched({ lock: 'other' }, quorum),
    ],
    'ours did not recover from 2 failovers, although the servers did.',
    'ours (crash): unused keys worked again, but no client acquired a key that was in use before the failover.',
    'ours (silent): at the end, clients got the error "Closed. Try again".',
  ],
  [
    'a command to the old primary',
    [switched(stuck, { ...replicated, nodeFailures }), switched({ how: 'silent', newProcessMs: null })],
    notRecovered,
    'primary crashes: it sent 1 command to the old primary, which replied READONLY.',
    'primary is unresponsive: a newly started process could not acquire the lock.',
    causes,
    hosted,
    replica,
  ],
  [
    'a short run',
    [switched(open, quorum)],
    notDecided,
    'primary crashes: the run ended 4.00s after the failover, but a lock gets up to 12s to recover once the servers work. Use a longer --duration, or omit it.',
  ],
  [
    'a failover that did not happen',
    [switched(open, { ...quorum, faults: [fault({ effective: false })] })],
    containing('inconclusive, because the fault cut had no effect'),
    notDecided,
  ],
  [
    'a run that is not valid',
    [switched({}, { ...quorum, grants: 0, grantsInWindow: 0 })],
    containing('no client acquired the lock'),
    containing('The waits include failed requests'),
  ],
  ['Sentinel', [switched({}, sentinel)], timer, replica],
  [
    'Sentinel with the built-in lock',
    [switched({ how: 'planned' }, { ...sentinel, design: 'failover-sentinel' })],
    'ours is the best case: its client polls the sentinels ten times a second.',
    replica,
  ],
  [
    'Sentinel with a lock file',
    [switched({ how: 'planned' }, { ...sentinel, ...twice, design: 'failover-sentinel', file: 'lock.mjs' })],
    twoHolders('planned'),
    'After a planned switchover, Sentinel leaves two primaries for about 10s.',
    replica,
  ],
  [
    'two holders in a Redis Cluster',
    [switched({ how: 'planned' }, { ...twice, topology: { kind: 'redis-cluster', nodes: 3, replicas: 3 } })],
    twoHolders('planned'),
    replica,
  ],
  [
    'replicas of another server',
    [switched({}, { ...replicated, backend: 'postgres' })],
    `The managed endpoint is simulated. It moves to the new primary after 3s. ${stayOpen}`,
    replica,
  ],
  [
    'jobs that never overlap',
    [switched({}, { ...quorum, ...powerless })],
    containing('Mutual exclusion is inconclusive: at this load'),
  ],
  [
    'two holders although jobs rarely overlap',
    [switched({}, { ...quorum, ...powerless }), switched({ how: 'silent' }, { ...quorum, ...twice })],
    twoHolders('silent'),
    containing('Mutual exclusion is inconclusive: at this load'),
  ],
  ['no control run', [switched({}, { ...quorum, detectionPower: null })]],
  ['a missed threshold', [switched({}, { ...quorum, thresholds })], '1 of 1 threshold failed: x (measured 0).'],
  ['a missed threshold of a stuck lock', [switched(stuck, { ...quorum, thresholds })], notRecovered, noFreeLock],
  ['a grave note', [switched({}, { ...quorum, lockTest })], ...grave],
  ['a grave note about a stuck lock', [switched(stuck, { ...quorum, lockTest })], notRecovered, ...grave, noFreeLock],
])('tells a failover with %s', (_, runs, ...texts) => expect(textsOf('always', runs)).toEqual(texts));

it('says first that the results are incomplete, and names the run without a lock later', () => {
  const runs = [switched({}, quorum)];
  expect(textsOf('always', runs, { partial: true, runs: [control(4), ...runs] })).toEqual([
    containing('The results are incomplete'),
    containing('With no lock (none)'),
  ]);
});

it('tells the simulation once, and keeps the note about times for the full report', () => {
  const runs = [switched({}, { ...quorum, lockTest }), switched({ how: 'silent' }, { ...quorum, lockTest })];
  expect(textsOf('always', runs)).toEqual(grave);
  expect(textsOf('in full report', runs)).toEqual([containing('Recovery times are those')]);
});
