import { expect, it } from 'vitest';
import type { FailoverResult } from '../../contract/failover.js';
import type { RunResult } from '../../contract/index.js';
import { linesOf } from '../shared/lines.testing.js';
import { stuck, switched } from './failover-runs.testing.js';
import { failoverBars, failoverRuns, failoverTable, isOneLock } from './failover-table.js';
import { runPage } from './page.js';
import { control, etcd, failed, quorum, replicated, result, run, sentinel } from './testing.js';

const twice = {
  verdicts: [failed('mutual-exclusion', 3), failed('mutual-exclusion-recheck', 2), failed('overstay', 9)],
};

it('has a row and two bars for each kind of failover', () => {
  const page = runPage(
    result([
      switched(),
      switched({ ...stuck, how: 'silent', newProcessMs: null }),
      switched({ how: 'planned', serversReadyMs: 0, worksMs: 0 }, { ...replicated, ...twice }),
      control(1),
    ]),
  );
  expect(linesOf(page.blocks[0])).toEqual([
    'failover | servers ready | lock works again | failed | held twice',
    'primary crashes | 3.00s | 3.40s | 0 % | not seen',
    'primary is silent | 3.00s | not within 15s [warning] | 0 % | not decided [warning]',
    'planned switch | at once | no outage | 0 % | 3 times [violation]',
  ]);
  expect(page.failovers?.slice(0, 2)).toMatchObject([
    { servers: { ms: 3000, hasEnded: true }, lock: { ms: 3400, hasEnded: true } },
    { label: 'primary is silent', lock: { ms: 15_900, hasEnded: false } },
  ]);
});

it('leaves the row empty for a lock without a planned switch', () => {
  const other = (how: FailoverResult['how']) => switched({ lock: 'redlock', how, serversReadyMs: null }, quorum);
  expect(
    linesOf(runPage(result([other('crash'), other('silent'), switched({ how: 'planned' })])).blocks[0]).slice(1),
  ).toEqual([
    'redlock (crash) | - | 3.40s | 0 % | not seen',
    'redlock (silent) | - | 3.40s | 0 % | not seen',
    'redlock (planned) | - | - | - | -',
    'ours (planned) | 3.00s | 3.40s | 0 % | not seen',
  ]);
});

it('is used only if all locks went through a failover', () => {
  expect(failoverRuns([control(1), switched()])).toEqual([switched()]);
  expect(failoverRuns([run('other'), switched()])).toEqual([]);
});

it('names its rows by the failover only for different failovers of one lock', () => {
  const others = [{ how: 'silent' }, { how: 'crash' }, { how: 'silent', lock: 'other' }] as const;
  expect(others.map((other) => isOneLock([switched(), switched(other)]))).toEqual([true, false, false]);
});

it('has the values of its cells, and keeps mistakes of the code out of a row', () => {
  const evidence = [{ kind: 'lock-finding', finding: { name: 'renewal-too-rare', isMistake: true } }] as const;
  const verdicts = [...run('').verdicts, { ...failed('real-jobs', 1), evidence }];
  const runs = [
    switched({ serversReadyMs: 0, newProcessMs: null }, { ...quorum, verdicts }),
    switched({ recovery: 'not decided', worksMs: null }, { ...replicated, contenders: 1 }),
  ];
  const undecided = { text: 'not decided', level: 'warning' };
  expect(failoverTable(runs)).toEqual({
    kind: 'table',
    label: 'strategy',
    rows: [{ label: 'ours (crash)' }, { label: 'ours (crash)' }],
    columns: [
      {
        title: 'servers ready',
        head: ['servers', 'ready'],
        cells: [
          { text: 'at once', value: 0 },
          { text: '3.00s', value: 3000 },
        ],
      },
      { title: 'lock works again', head: ['lock works', 'again'], cells: [{ text: '3.40s', value: 3400 }, undecided] },
      expect.objectContaining({ title: 'failed' }),
      { title: 'held twice', head: ['held', 'twice'], cells: [{ text: 'not seen' }, undecided] },
    ],
    remarks: [],
  });
});

it('adds no empty row if no lock has a planned switch', () => {
  expect(failoverTable([switched({ how: 'silent' }, quorum)]).rows).toEqual([{ label: 'primary is silent' }]);
});

it('draws the bar of servers that were never ready to the end of the watched time', () => {
  expect(failoverBars([switched({ serversReadyMs: null })])).toEqual([
    {
      label: 'primary crashes',
      servers: { ms: 15_900, text: '-', hasEnded: false },
      lock: { ms: 3400, text: '3.40s', hasEnded: true },
    },
  ]);
});

const hosted = [
  'moves after 3s (LOCK@downAfter), or at once if planned. Old connections stay open',
  'can grant a lock twice',
];
const readOnly = {
  ...replicated,
  nodeFailures: [
    { node: 1, code: 'READONLY', count: 9 },
    { node: 0, code: 'DOWN', count: 5 },
    { node: 0, code: 'READONLY', count: 70 },
  ],
} as const;

it.each<[RunResult[], ...string[]]>([
  [
    [switched(), switched({ how: 'silent', worksMs: 5200 })],
    'ours recovered from 2 failovers within 5.20s.',
    ...hosted,
  ],
  [
    ['a', 'b', 'c'].map((lock) => switched({ lock, worksMs: 0 }, quorum)),
    '3 locks recovered from a crash of the primary without an outage.',
  ],
  [[switched(stuck, {})], 'ours did not recover from a crash of the primary.', 'no other server can take over'],
  [
    [switched({ how: 'silent' }, { ...etcd, timerMs: 1000 })],
    'from a silent primary',
    "1s here (the lock's option electionTimeout).",
  ],
  [
    [
      switched(),
      switched({ ...stuck, how: 'silent', unansweredMs: 3000 }),
      switched({ ...stuck, how: 'planned' }, readOnly),
      switched({ lock: 'other' }),
    ],
    'ours did not recover from 2 of 3 failovers, although the servers did.',
    'ours (silent): a call of the lock had not returned after 3.00s.',
    'it sent 70 commands to the old primary',
    'A new process got the lock. Usual causes',
    ...hosted,
  ],
  [
    [switched({ ...stuck, lastError: 'It is closed.', newProcessMs: null })],
    'did not recover',
    'crash: its last error was "It is closed".',
    'a new process did not get the lock',
    'Usual causes',
    ...hosted,
  ],
  [[switched(stuck, quorum)], 'did not recover', 'did not get even a free lock'],
  [[switched({ ...stuck, stuckProcesses: 0 }, quorum)], 'did not recover', 'free keys worked again'],
  [
    [switched({ recovery: 'not decided', watchedMs: 4000 }, quorum)],
    'Not decided: whether ours can recover',
    'watched for only 4.00s. A verdict can need 12s',
  ],
  [
    [switched({ closesConnections: true }, { ...replicated, detectionPower: { grants: 9, violationsPer1000: 0 } })],
    'recovered',
    'It closes old connections.',
    'Held twice is not decided',
  ],
  [
    [switched({}, { ...sentinel, design: 'failover-sentinel', timerMs: 1200 })],
    'recovered',
    'a timer of 1.2s (LOCK@downAfter; Redis has 30s)',
    'ours is the best case',
    'twice',
  ],
  [
    [switched({ how: 'planned' }, { ...sentinel, ...twice })],
    'in the run with a planned switch (3 times).',
    'recovered',
    'two primaries',
    'twice',
  ],
  [
    [switched({}, { ...quorum, verdicts: [failed('keys-left', 2), failed('real-jobs', 1, ['it has a bug'])] })],
    'ours: it has a bug.',
    'ours (crash): 2 keys',
    'recovered',
  ],
])('tells the failovers %# on the first screen', (runs, ...texts) => {
  const { answer, notes = [] } = runPage(result(runs));
  const shown = notes.flatMap((note) => (note.shown === 'always' ? note.text : []));
  expect([...answer, ...shown]).toEqual(texts.map((text): unknown => expect.stringContaining(text)));
});
