import { describe, expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import { behaviourFindings } from './behaviour.js';
import { control, etcd, latency, nothingMeasured, quorum, result, round, run, type RunChanges } from './testing.js';

const linesOf = (...runs: RunResult[]): string[] =>
  behaviourFindings(result(runs)).map(({ level, labels, text }) => `${level} [${labels.join()}] ${text}`);
const said = (changes: RunChanges): string[] => linesOf(run('a', changes));

describe('a lock that was free although clients waited', () => {
  const unheld = { key: 3, ms: 1000, gaps: 1, shortestMs: 900, longestMs: 950, waiting: 5, leaseLongWaits: 1 };
  const warning = (share: string): string =>
    `warning [a] no client held the lock on key 3 for ${share} % of the measured time, although 5 of 16 clients waited for it`;
  const courseWith = (...silentServers: string[]) => ({
    startedAt: '2026-03-02T10:00:00.000Z',
    limits: [],
    outages: [
      { fromMs: 1000, untilMs: 2000, silentServers: [] },
      { fromMs: 4000, untilMs: 7000, silentServers },
    ],
  });

  it.each<[string, RunChanges, ...string[]]>([
    ['from a tenth of the time', {}, warning('10.0')],
    ['not below a tenth', { unheld: { ...unheld, ms: 999 } }],
    ['for at most the whole time', { unheld: { ...unheld, ms: 12_000 } }, warning('100')],
    ['as a share of one round', { repeats: [round(1, 9), round(2, 9)] }, warning('20.0')],
    ['not after a crash of a holder', { orphans: { count: 1, longestMs: 950 } }],
    ['not if a server was silent', { course: courseWith('primary') }],
    [
      'with the start of the longest outage',
      { course: courseWith() },
      `${warning('10.0')}. The longest outage began at 10:00:04 UTC, 4.00s after the start.`,
    ],
  ])('is reported %s', (_, changes, ...lines) => expect(said({ unheld, ...changes })).toEqual(lines));

  const unnotified = 'waiting clients did not retry, and were not notified when the lock became free';
  const oneTry = { tries: 7, grants: 7 };

  it.each<[RunChanges, ...unknown[]]>([
    [
      {
        errors: { HUNG: 1 },
        nodeFailures: [
          { node: 0, code: 'DOWN', count: 9 },
          { node: 1, code: 'OOM', count: 4 },
        ],
      },
      'server 2 refused 4 commands: OOM',
    ],
    [{ errors: { HUNG: 1 } }, '1 client is stuck, because its call to acquire or release the lock never returned'],
    [{ ...oneTry, commandsPerGrant: null }],
    [{ ...oneTry, ...quorum, commandsPerGrant: 20 }, unnotified],
    [
      { ...oneTry, ...quorum, commandsPerGrant: 21 },
      'waiting clients retried again and again, and sent 21.0 commands per grant',
    ],
    [
      { tries: 80, grants: 1, commandsPerGrant: null },
      'waiting clients retried again and again, but 80 attempts led to only 1 grant',
    ],
  ])('has the cause that the records show with %j', (changes, ...causes) => {
    expect(behaviourFindings(result([run('a', { unheld, ...changes })]))[0].evidence).toEqual([
      'the lock was free once, for 950ms',
      '1 request for the lock had to wait for at least 2s, which is the length of a lease',
      ...causes,
    ]);
  });

  it('is not reported for the run without a lock, and neither is unfairness', () => {
    expect(linesOf({ ...control(1), unheld, fairness: { jain: 0.1, starved: 9 } })).toEqual([]);
  });
});

describe('an unfair lock', () => {
  const start = 'some clients got the lock much more often than others:';
  const starving = { fairness: { jain: 0.9, starved: 1 } };
  const atRate = { ...starving, load: { shape: 'rate', targetHz: 8, achievedHz: 8 } };
  const keeping = { throughputHz: 1000, handoffHz: 490 };

  it.each<[RunChanges, ...string[]]>([
    [{ fairness: { jain: 0.8, starved: 0 } }],
    [{ fairness: { jain: null, starved: null } }],
    [{ fairness: { jain: 0.79, starved: 0 } }, "Jain's fairness index 0.790. An index of 1 means equal shares."],
    [{ ...starving, grants: 0 }],
    [{ ...starving, contenders: 1 }],
    [{ ...starving, contenders: 2, grants: 3 }, '1 of 2 clients never got the lock'],
    [{ ...atRate, grants: 79 }],
    [{ ...atRate, grants: 80 }, '1 of 16 clients never got the lock'],
    [keeping, 'in 51.0 % of all cases, the last holder got the lock again'],
    [{ ...keeping, handoffHz: 500 }],
    [{ ...keeping, handoffHz: null }],
    [{ ...keeping, throughputHz: null }],
  ])('is judged with %j', (changes, ...texts) =>
    expect(said(changes)).toEqual(texts.map((text) => `warning [a] ${start} ${text}`)),
  );

  it('shares one warning with the other unfair locks', () => {
    const both = run('c', { fairness: { jain: 0.5, starved: 2 } });
    expect(linesOf(run('a', starving), run('b'), both)).toEqual([
      `warning [] ${start} a (1 of 16 clients never got the lock), c (2 of 16 clients never got the lock; Jain's fairness index 0.500). An index of 1 means equal shares.`,
    ]);
  });
});

describe('failed attempts', () => {
  const none = { busy: 0, tooLate: 0, unreachable: 0 };
  const of = '[a] of 1,000 attempts to get the lock,';
  const busy = `note ${of} 10 (1.00 %) failed because another client still held the lock`;

  it.each<[RunChanges, ...string[]]>([
    [{ refused: { ...none, busy: 9 } }],
    [{ refused: none, attempts: 0 }],
    [{ refused: { busy: null, tooLate: null, unreachable: null } }],
    [{ refused: { ...none, busy: 10 } }, `${busy} after 5s`],
    [{ refused: { ...none, busy: 10 }, retry: { ...run('').retry, limit: 3 } }, `${busy} at the last try`],
    [
      { refused: { ...none, tooLate: 1 } },
      `note ${of} 1 (0.100 %) failed because the servers answered only after the lease had ended`,
    ],
    [{ refused: { ...none, unreachable: 2 } }, `warning ${of} 2 (0.200 %) failed because too few servers answered`],
  ])('are judged with %j', (changes, ...lines) => expect(said({ attempts: 1000, ...changes })).toEqual(lines));
});

describe('failed commands', () => {
  it('are listed once for all servers with the same counts', () => {
    const nodeFailures = [
      { node: 0, code: 'TIMEOUT', count: 1200 },
      { node: 1, code: 'DOWN', count: 7 },
      { node: 1, code: 'RESET', count: 3 },
      { node: 2, code: 'TIMEOUT', count: 1200 },
      { node: 4, code: 'OOM', count: 5, message: 'no memory' },
    ] as const;
    expect(said({ ...quorum, nodeFailures })).toEqual([
      'warning [a] some commands failed on server 1 and server 3 (1,200 without an answer in time) and ' +
        'server 2 (7 not sent because there was no connection, 3 without an answer because the connection closed)',
      'warning [a] server 5 refused 5 commands: no memory',
    ]);
  });

  it('are left out if they already make the run invalid', () => {
    expect(said({ nodeFailures: [{ node: 0, code: 'OOM', count: 5 }] })).toEqual([]);
  });
});

it('warns about a lock that was not released', () => {
  expect(said({ backlog: { peak: 4096, dropped: 0 } })).toEqual([]);
  expect(said({ backlog: { peak: 4096, dropped: 1 } })).toEqual([
    'warning [a] 1 lock was not released, because too many other releases were unfinished (up to 4,096). A lock that is not released blocks other clients until its TTL ends.',
  ]);
});

it.each<[RunChanges, ...(readonly [needed: string, usual: number])[]]>([
  [{ commandsPerGrant: 5.9 }],
  [{ commandsPerGrant: null }],
  [{ commandsPerGrant: 6, tries: 50, grants: 10 }, ['6.00 commands and 5.00 tries', 2]],
  [{ commandsPerGrant: 6, grants: 0 }, ['6.00 commands', 2]],
  [{ ...etcd, commandsPerGrant: 8.9 }],
  [{ ...etcd, commandsPerGrant: 9, grants: 0 }, ['9.00 commands', 3]],
  [{ ...control(1), commandsPerGrant: 9 }],
])('blames retries from three times the usual commands: case %#', (changes, ...notes) => {
  expect(said(changes)).toEqual(
    notes.map(
      ([needed, usual]) =>
        `note [a] most commands were retries of waiting clients: each grant needed ${needed}. Without contention, a grant needs about ${usual} commands.`,
    ),
  );
});

it('says that acquire latencies are missing from 1 of 100 grants', () => {
  const known = (count: number, grants = 1000): string[] =>
    said({ grants, latencyUs: { acquire: latency(1, 2, 3, count) } });
  expect([known(991), known(0, 0)]).toEqual([[], []]);
  expect(known(990)).toEqual([
    'note [a] the acquire latency is missing for 10 of 1,000 grants, because lockbench could not tell it apart from the time in which the client waited for another holder. ' +
      'This happens if clients wait in a queue on the server, or if the lock library retries by itself.',
  ]);
});

it('names the locks without a p99, and the smallest number of samples', () => {
  const few = (count: number) => latency(1, null, 3, count);
  expect(
    linesOf(
      run('a', { waitUs: few(700) }),
      run('b', { latencyUs: { release: nothingMeasured } }),
      run('c', { waitUs: few(800), latencyUs: { release: few(60) } }),
    ),
  ).toEqual([
    'note [a,c] some p99 latencies are missing, because a p99 needs about 1,000 samples, and the smallest number was 60. Use a longer --duration.',
  ]);
});
