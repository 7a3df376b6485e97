import { expect, it } from 'vitest';
import type { FailoverResult } from '../../contract/failover.js';
import type { RunResult } from '../../contract/index.js';
import { linesOf } from '../shared/lines.testing.js';
import { runPage } from './page.js';
import { control, etcd, failed, fault, quorum, replicated, result, run, sentinel, type RunChanges } from './testing.js';

function switched(more: Partial<FailoverResult> = {}, changes: RunChanges = replicated): RunResult {
  const failover: FailoverResult = {
    lock: 'ours',
    how: 'crash',
    recovery: 'recovered',
    serversReadyMs: 3000,
    worksMs: 3400,
    watchedMs: 15_900,
    newProcessMs: 3100,
    stuckProcesses: 0,
    lastError: null,
    unansweredMs: 0,
    ...more,
  };
  return run(`${failover.lock} (${failover.how})`, { failover, faults: [fault({ name: 'failover' })], ...changes });
}
const stuck = { recovery: 'no recovery', worksMs: null, stuckProcesses: 2 } as const;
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

const hosted = [
  'Client settings',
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
    'A new process got the lock. Client',
    ...hosted.slice(1),
  ],
  [
    [switched({ ...stuck, lastError: 'It is closed.', newProcessMs: null })],
    'did not recover',
    'crash: its last error was "It is closed".',
    'a new process did not get the lock',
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
    'Client settings',
    'It closes old connections.',
    'Held twice is not decided',
  ],
  [
    [switched({}, { ...sentinel, design: 'failover-sentinel', timerMs: 1200 })],
    'recovered',
    'Client settings',
    'a timer of 1.2s (LOCK@downAfter; Redis has 30s)',
    'ours is the best case',
    'twice',
  ],
  [
    [switched({ how: 'planned' }, { ...sentinel, ...twice })],
    'in the run with a planned switch (3 times).',
    'recovered',
    'Client settings',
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
