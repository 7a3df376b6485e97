/**
 * Gives the evaluation small histories that are written out. Each rule has one that it passes and one that it fails.
 */
import { describe, expect, it } from 'vitest';
import type { Job, LockProfile } from './history.js';
import { evaluate, type StrictRules } from './evaluate.js';
import { leaseOf } from './lease.js';
import { Written } from './written.testing.js';

const short = (facts?: Partial<LockProfile>): Written => new Written(facts);
const long = (facts?: Partial<LockProfile>): Written => new Written(facts, 140_000);
const renewing = { renewal: { everyMs: 300, requests: ['PEXPIRE'], lastsMs: 300_000 } };
const every = (ms: number, untilMs: number): number[] => Array.from({ length: untilMs / ms }, (_, at) => ms * (at + 1));
const extension = (calledMs: number): Partial<Job> => ({
  extensions: [{ calledMs, returnedMs: calledMs + 2, reportedMs: Infinity }],
});

/** A leads an election, and `renewer` renews the lease for minutes after A's job. */
const idleLeader = (renewer: 'A' | 'B' = 'A'): Written =>
  long({ ...renewing, isLeaderElection: true, keptMs: 1000 })
    .holds('A', 10, 100)
    .each(every(500, 139_500), (one, ms) => one.extends(renewer, ms, 'A'));

/** Every process is busy for `forMs`. The lock is free from 101 ms until the end, at 50 s. */
function busy(forMs = 50_000, kind = 'busy-processes'): Written {
  const written = new Written({}, 50_000).holds('A', 10, 100).deletes('A', 101);
  written.history.faults.push({ kind, process: 1, step: 0, forMs, atMs: 0, server: 0 });
  return written;
}

type Case = readonly [what: string, written: Written, verdict: string, strict?: StrictRules];

const rules: Readonly<Record<string, readonly Case[]>> = {
  'one holder': [
    ['one after the other', short().holds('A', 10, 100).deletes('A', 101).holds('B', 200, 300).deletes('B', 301), ''],
    ['a job after its lease', short().holds('A', 10, 1500).holds('B', 1100, 1200).deletes('B', 1201), ''],
    [
      'a job after a refusal',
      short().holds('A', 10, 500).sends('B', 100, 'SET the-lock token-B', '$-1').works('B', 101, 200),
      'overlap not-refused',
    ],
    [
      'a job after an error',
      short().holds('A', 10, 500).sends('B', 100, 'SET the-lock token-B', '-BUSY').works('B', 101, 200),
      'overlap fails-open',
    ],
    ['a job without a command', short().holds('A', 10, 500).works('B', 101, 200), 'overlap no-command'],
    [
      'a release during the job',
      short().holds('A', 10, 900).deletes('A', 500).holds('B', 600, 700),
      'overlap released-early',
    ],
    ['a short key', short().takes('A', 10, 100).works('A', 11, 500).holds('B', 200, 300), 'overlap short-lease'],
    [
      'extend without an effect',
      short().holds('A', 10, 1300, extension(400)).holds('B', 1100, 1200),
      'overlap false-extension',
    ],
    [
      'extend after another holder',
      short().holds('A', 10, 1600, extension(1500)).holds('B', 1100, 1200).deletes('B', 1201),
      'overlap false-extension',
    ],
  ],
  'no write to the lock of another client': [
    [
      'a refusal after a tiny renewal, and a rounded expiry',
      short()
        .holds('A', 10, 500)
        .extends('A', 11)
        .sends('B', 100, 'SET the-lock token-B', '$-1', ['token-A', 1012])
        .deletes('A', 501),
      '',
    ],
    [
      'a late release',
      short().holds('A', 10, 1250).holds('B', 1100, 1700).deletes('A', 1251),
      'foreign-write late-release',
    ],
    [
      'a late release, and a third client',
      short().holds('A', 10, 1250).holds('B', 1100, 1700).deletes('A', 1251).holds('C', 1300, 1400),
      'overlap late-release',
    ],
    [
      'a late renewal',
      short().holds('A', 10, 1500).holds('B', 1100, 1700).extends('A', 1300, 'B'),
      'foreign-write false-extension',
    ],
    [
      'a heartbeat',
      short().holds('A', 10, 1500).holds('B', 1100, 1700).takes('A', 1300),
      'foreign-write overwrites-lock',
    ],
    ['a delete after the job of the owner', short().holds('A', 10, 100).deletes('B', 150), ''],
    [
      'a waiter that joins the key',
      short()
        .holds('A', 10, 500)
        .sends('B', 100, 'HSET the-lock token-B', ':1', ['token-A token-B', 1100])
        .deletes('A', 501),
      '',
    ],
    [
      'a hand-over',
      short()
        .holds('A', 10, 100)
        .sends('A', 101, 'EVAL the-lock', ':1', ['token-B', 1101])
        .works('B', 103, 600)
        .extends('B', 400)
        .deletes('B', 601),
      '',
    ],
  ],
  'the renewal goes on': [
    [
      'renewed',
      short(renewing)
        .holds('A', 10, 2000)
        .each(every(300, 1800), (one, ms) => one.extends('A', ms))
        .deletes('A', 2001),
      '',
    ],
    ['renewed once', short(renewing).holds('A', 10, 2000).extends('A', 300), 'renewal-stops renewal-stops'],
    ['not renewed in a pause', short(renewing).holds('A', 10, 2000).impaired('A', 'pause', 100, 1500), ''],
    [
      'aborted after a wait',
      short(renewing).holds('A', 1500, 1502, { calledMs: 100, isAborted: true }).deletes('A', 1503),
      'renewal-stops renewal-missing-after-wait',
    ],
    [
      'aborted in an outage',
      short(renewing).holds('A', 10, 900, { isAborted: true }).impaired('A', 'connection', 100, 1500),
      '',
    ],
  ],
  'tokens grow': [
    [
      '1, 2',
      short()
        .holds('A', 10, 100, { fence: 1n })
        .deletes('A', 101)
        .holds('B', 200, 300, { fence: 2n })
        .deletes('B', 301),
      '',
    ],
    [
      '2, 2',
      short().holds('A', 10, 100, { fence: 2n }).deletes('A', 101).holds('B', 200, 300, { fence: 2n }),
      'fence-not-growing fence-not-growing',
    ],
  ],
  'a lease has a bound': [
    [
      'a long lease',
      long()
        .takes('A', 10, 600_000)
        .works('A', 11, 900, { returnedMs: 900 })
        .impaired('A', 'pause', 900, 901)
        .waits('B', 100),
      '',
    ],
    ['no expiry', long().takes('A', 10, Infinity).waits('B', 100), 'never-expires never-expires'],
    ['seconds', short().takes('A', 10, 1_000_000), 'never-expires wrong-unit'],
  ],
  'everybody gets the lock again': [
    ['refused for a short time', short().waits('B', 100), ''],
    ['refused for minutes', long().waits('B', 100), 'locked-out locked-out'],
    ['refused during a fault', long().waits('B', 100).impaired('B', 'connection', 50, Infinity), 'stuck stuck'],
    [
      'renewed without a job',
      long(renewing)
        .holds('A', 10, 100)
        .each(every(500, 139_500), (one, ms) => one.extends('A', ms)),
      'renewal-goes-on renewal-goes-on',
    ],
    ['a leader without a job, and its follower', idleLeader().waits('B', 200), ''],
    ['a leader that runs no more jobs', idleLeader().waits('A', 200), 'locked-out locked-out'],
    ["a follower that renews the leader's lease", idleLeader('B'), 'renewal-goes-on renewal-goes-on'],
  ],
  'busy processes get a free lock': [
    ['all ask in vain', busy().waits('B', 200).waits('C', 300), 'locked-out livelock'],
    ['nobody asks', busy(), ''],
    ['they are busy for less than 30 s', busy(30_000).waits('B', 200), ''],
    ['another fault', busy(50_000, 'outage').waits('B', 200), ''],
    ['one has hardly asked, and it may be its turn', busy().waits('B', 200).waits('C', 40_000), ''],
    ['the key is taken in between', busy().waits('B', 200).takes('C', 25_000, 100), ''],
  ],
  'every call returns': [
    ['a release that asks for seconds', short().holds('A', 10, 1250, { returnedMs: Infinity }).polls('A', 1251), ''],
    [
      'a release that asks for ever',
      long().holds('A', 10, 1250, { returnedMs: Infinity }).polls('A', 1251),
      'never-returns never-returns',
    ],
    [
      'the same during a fault',
      long().holds('A', 10, 1250, { returnedMs: Infinity }).polls('A', 1251).impaired('A', 'server', 1200, Infinity),
      '',
    ],
  ],
  'only with --fault': [
    [
      'a late grant, unasked',
      short().takes('A', 10).impaired('A', 'pause', 10, 1300).works('A', 1301, 1400, { calledMs: 5 }),
      '',
    ],
    [
      'a late grant',
      short().takes('A', 10).impaired('A', 'pause', 10, 1300).works('A', 1301, 1400, { calledMs: 5 }),
      'granted-late granted-late',
      { lateGrants: true },
    ],
    [
      'a late write',
      short().holds('A', 10, 1500).holds('B', 1100, 1200),
      'late-write late-write',
      { lateWrites: true },
    ],
    [
      'a late write with a token',
      short().holds('A', 10, 1500, { fence: 1n }).holds('B', 1100, 1200, { fence: 2n }).deletes('B', 1201),
      '',
      { lateWrites: true },
    ],
  ],
  notes: [
    ['no release', short().holds('A', 10, 100), 'kept-after-job kept-after-job'],
    [
      'no release after a failure',
      short().holds('A', 10, 100, { hasFailed: true }),
      'kept-after-job kept-after-failure',
    ],
  ],
};

describe.each(Object.entries(rules))('the rule: %s', (_, cases) => {
  it.each(cases.map(([what, written, verdict, strict]) => [what, verdict, written, strict] as const))(
    '%s gives "%s"',
    (_what, verdict, { history }, strict) => {
      expect(
        evaluate(history, strict)
          .violations.map(({ rule, name }) => `${rule} ${name}`)
          .join(),
      ).toBe(verdict);
    },
  );
});

it.each([
  ['only during the job', [20, 90], []],
  ['until 299 ms after the job', [20, 399], []],
  ['300 ms after the job', [20, 400], ['kept-after-job']],
  ['again after its expiry', [20, 1010], []],
])('in real time, a key that was read %s', (_, seenTakenMs, names) => {
  const { history } = short().holds('A', 10, 100);
  expect(evaluate({ ...history, isVirtual: false, seenTakenMs }).violations.map(({ name }) => name)).toEqual(names);
});

describe('a lease', () => {
  const endOf = ({ history }: Written): number => leaseOf(history, history.jobs[0]!).spans.at(-1)!.untilMs;

  it.each([
    [
      'counts from the command, and is 5 % shorter than the TTL',
      960,
      short().takes('A', 10).works('A', 500, 3000, { calledMs: 0 }),
    ],
    ['ends with the job', 300, short().holds('A', 10, 300)],
    ['ends when the lock says so', 697, short().holds('A', 10, 3000, { reportedMs: 700 })],
    ['grows with a renewal', 1450, short().holds('A', 10, 3000).extends('A', 500)],
    ['does not grow with the renewal of another process', 960, short().holds('A', 10, 3000).extends('B', 500, 'A')],
    ['counts from the call of extend', 1350, short().holds('A', 10, 3000, extension(400))],
  ])('%s', (_, untilMs, written) => expect(endOf(written)).toBeCloseTo(untilMs));
});
