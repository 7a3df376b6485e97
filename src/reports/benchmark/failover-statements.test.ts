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
    note.shown === shown && !note.text.startsWith('Without a lock,') ? note.text : [],
  );
  return shown === 'always' ? [...answer, ...texts] : texts;
}
const containing = (words: string): unknown => expect.stringContaining(words);

const notRecovered = 'ours did not recover from a crash of the primary, although the servers did.';
const notDecided = 'Not decided: whether ours can recover from a crash of the primary.';
const noFreeLock = 'crash: an old process did not get even a free lock.';
const causes = `Usual causes: ${documentPath('failover.md')}`;
const replica = containing('A failover to a replica can grant a lock twice');
const stayOpen = 'Old connections stay open. If your provider closes them, use failover,connections=closed.';
const hosted = `The hosted address is a model: it moves after 3s (LOCK@downAfter), or at once if planned. ${stayOpen}`;
const timer = 'The servers wait for a timer of 1.2s (LOCK@downAfter; Redis has 30s).';
const twice = { verdicts: [passed('mutual-exclusion-recheck'), failed('mutual-exclusion', 3)] };
const twoHolders = (event: string): unknown =>
  containing(
    `ours: two clients held the lock at the same time in the run with ${event} (3 times); the check mutual-exclusion`,
  );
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
const grave = 'ours: it stays away [never-reconnects].';

it.each<[string, RunInFailover[], ...unknown[]]>([
  ['a hosted address', [switched()], hosted, replica],
  [
    'two locks, of which one has replicas',
    [switched({ newProcessMs: null }), switched({ lock: 'other', newProcessMs: null }, quorum)],
    'ours (crash): a new process did not get the lock.',
    hosted,
    replica,
  ],
  [
    'a stuck lock without a spare server',
    [switched(stuck, {}), switched({ ...stuck, lock: 'other', unansweredMs: 2999 }, { ...quorum, nodeFailures })],
    'ours and other did not recover from a crash of the primary.',
    'other (crash): an old process did not get even a free lock.',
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
    'ours (crash): free keys worked again, but no client got a key that was in use.',
    'ours (silent): its last error was "Closed. Try again".',
  ],
  [
    'a command to the old primary',
    [switched(stuck, { ...replicated, nodeFailures }), switched({ how: 'silent', newProcessMs: null })],
    notRecovered,
    'crash: it sent 1 command to the old primary, which answered READONLY.',
    'silent: a new process did not get the lock.',
    causes,
    hosted,
    replica,
  ],
  [
    'a short run',
    [switched(open, quorum)],
    notDecided,
    'crash: watched for only 4.00s. A verdict can need 12s on working servers. Use a longer -d, or none.',
  ],
  [
    'a failover that did not happen',
    [switched(open, { ...quorum, faults: [fault({ effective: false })] })],
    containing('not valid, because the fault cut had no effect'),
    notDecided,
  ],
  [
    'a run that is not valid',
    [switched({}, { ...quorum, grants: 0 })],
    containing('no client got the lock'),
    containing('A wait also ends'),
  ],
  ['Sentinel', [switched({}, sentinel)], timer, replica],
  [
    'Sentinel with the built-in lock',
    [switched({ how: 'planned' }, { ...sentinel, design: 'failover-sentinel' })],
    'ours is the best case: its client asks the sentinels ten times a second.',
    replica,
  ],
  [
    'Sentinel with a lock file',
    [switched({ how: 'planned' }, { ...sentinel, ...twice, design: 'failover-sentinel', file: 'lock.mjs' })],
    twoHolders('a planned switch'),
    'After a planned switch, Sentinel leaves two primaries for about 10s.',
    replica,
  ],
  [
    'two holders in a Redis Cluster',
    [switched({ how: 'planned' }, { ...twice, topology: { kind: 'redis-cluster', nodes: 3, replicas: 3 } })],
    twoHolders('a planned switch'),
    replica,
  ],
  [
    'replicas of another server',
    [switched({}, { ...replicated, backend: 'postgres' })],
    `The hosted address is a model: it moves after 3s. ${stayOpen}`,
    replica,
  ],
  ['jobs that never overlap', [switched({}, { ...quorum, ...powerless })], containing('not decided: no jobs overlap')],
  [
    'two holders although jobs rarely overlap',
    [switched({}, { ...quorum, ...powerless }), switched({ how: 'silent' }, { ...quorum, ...twice })],
    twoHolders('a silent primary'),
    containing('not decided: no jobs overlap'),
  ],
  ['no control run', [switched({}, { ...quorum, detectionPower: null })]],
  ['a missed threshold', [switched({}, { ...quorum, thresholds })], '1 of 1 threshold was not met: x.'],
  ['a missed threshold of a stuck lock', [switched(stuck, { ...quorum, thresholds })], notRecovered, noFreeLock],
  ['a grave note', [switched({}, { ...quorum, lockTest })], grave],
  ['a grave note about a stuck lock', [switched(stuck, { ...quorum, lockTest })], notRecovered, grave, noFreeLock],
])('tells a failover with %s', (_, runs, ...texts) => expect(textsOf('always', runs)).toEqual(texts));

it('says first that the results are incomplete, and names the run without a lock later', () => {
  const runs = [switched({}, quorum)];
  expect(textsOf('always', runs, { partial: true, runs: [control(4), ...runs] })).toEqual([
    containing('The results are incomplete'),
    containing('Without a lock (none)'),
  ]);
});

it('keeps the notes about times and the search for the full report', () => {
  const changes = { ...quorum, lockTest };
  expect(textsOf('in full report', [switched({}, changes), switched({ how: 'silent' }, changes)])).toEqual([
    'Times count from the start of the failover, and are those of the worst process.',
    'ours: inconclusive: clients that wait.',
  ]);
});
