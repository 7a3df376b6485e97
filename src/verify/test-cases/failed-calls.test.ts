/** Tests which failed calls are recorded, and which of them count as a bug. */
import { describe, expect, it } from 'vitest';
import type { HandleLock, ModuleLock } from '../../contract/index.js';
import { ExtensionRefused, runCall, type CallOrder } from './call.js';
import { lowExtensionLimit, type RunJob } from './extension-limit.js';
import type { FailedCall, TestCaseHistory, Job } from './history.js';
import { evaluate } from './evaluate.js';
import { hasBlockingBug, outcomeOf } from './outcome.js';
import { probeTestCase } from './facts.js';
import { failed, Written } from './written.testing.js';

describe('a call is recorded as failed', () => {
  const fail = (): Promise<never> => Promise.reject(new Error('no'));
  const gives = (value: unknown) => (): Promise<unknown> => Promise.resolve(value);
  const handle = (more: Partial<HandleLock>): HandleLock => ({ acquire: gives({}), release: gives(1), ...more });
  const throwsAtEnd: ModuleLock = { withLock: (_key, _ttlMs, job) => job().finally(fail) };

  it.each<[string, ModuleLock, string[], Partial<CallOrder>?]>([
    ['if extend is falsy', handle({ extend: gives(0) }), ['extend 0']],
    ['if extend throws', handle({ extend: fail }), ['extend Error: no']],
    ['not if a design refuses to extend', handle({ extend: () => Promise.reject(new ExtensionRefused()) }), []],
    ['if release throws', handle({ release: fail }), ['release Error: no']],
    ['not if release is falsy', handle({ release: gives(false), extend: gives(true) }), []],
    ['not if acquire throws', handle({ acquire: fail }), []],
    ['if withLock throws after its job', throwsAtEnd, ['withLock Error: no']],
    ['not if the job has failed', throwsAtEnd, [], { fails: true }],
    ['not if withLock throws without a job', { withLock: fail }, []],
  ])('%s', async (_, lock, expected, more) => {
    const failures: FailedCall[] = [];
    const order = { name: 'the-lock', ttlMs: 1000, waitMs: 0, jobMs: 2, fails: false, extendAfterMs: 1, ...more };
    await runCall(lock, order, (event) => event.kind === 'failed' && failures.push(event.failure));
    expect(failures.map(({ operation, result, error }) => `${operation} ${result ?? error?.text}`)).toEqual(expected);
  });
});

const namesIn = (history: TestCaseHistory): string[] =>
  evaluate(history)
    .violations.map(({ name }) => name)
    .filter((name) => name !== 'kept-after-job');
const releaseFails = (atMs: number): Written => new Written().holds('A', 10, atMs, failed('release', atMs));

/** Returns a job whose `extend` succeeds `count` times, every 400 ms, and then fails. */
function extendFailsAfter(count: number, written = new Written()): Written {
  const times = Array.from({ length: count }, (_, at) => 400 * (at + 1));
  const extensions = times.map((calledMs) => ({ calledMs, returnedMs: calledMs + 1, reportedMs: Infinity }));
  const atMs = 400 * (count + 1);
  return written
    .holds('A', 10, atMs, { ...failed('extend', atMs), extensions })
    .each(times, (one, ms) => one.extends('A', ms));
}

/** Returns a job under a lock that renews at `renewals`, and whose `withLock` throws when the job ends. */
function withLockFails(atMs: number, renewals: readonly number[], isAborted = false): Written {
  return new Written({ renewal: { everyMs: 300, requests: ['PEXPIRE'], lastsMs: 0 } })
    .holds('A', 10, atMs, { ...failed('withLock', atMs), isAborted })
    .each(renewals, (one, ms) => one.extends('A', ms));
}

describe('a failed call', () => {
  const bug = ['call-fails'];
  it.each<[string, Written, string[]]>([
    ['just before half of the TTL is a bug', releaseFails(509), bug],
    ['at half of the TTL is none', releaseFails(510), []],
    ['counts from its start, not from its error', new Written().holds('A', 10, 400, failed('release', 400, 1500)), bug],
    [
      'counts from the grant, not from the start of the wait',
      new Written().holds('A', 2000, 2400, { ...failed('release', 2400), calledMs: 0 }),
      bug,
    ],
    ['counts from the last renewal', releaseFails(900).extends('A', 600), bug],
    ['does not count from the grant to the next holder', releaseFails(1200).takes('B', 1100), []],
    [
      'does not count from a write that keeps the expiry',
      releaseFails(900).sends('A', 600, 'APPEND the-lock +', ':8', ['token-A+', 1010.9]),
      [],
    ],
    ['of a stalled process is none', releaseFails(400).impaired('A', 'pause', 100, 300), []],
    ['of the first extend is a bug', extendFailsAfter(0), bug],
    ['of the third extend is a bug', extendFailsAfter(2), bug],
    [
      'at a limit of the trial run is a warning',
      extendFailsAfter(2, new Written({ extensionLimit: 2 })),
      ['extension-limit'],
    ],
    ['of the fourth extend is a warning', extendFailsAfter(3), ['extension-limit']],
    [
      'of the fourth extend is a bug if the lock was overwritten',
      extendFailsAfter(3)
        .sends('A', 1300, 'SET the-lock data', '+OK', ['data', 2200])
        .sends('A', 1601, 'EVAL the-lock', ':0'),
      bug,
    ],
    ['of withLock is a bug while the lock renews', withLockFails(700, [300, 600]), bug],
    ['of withLock is none after the lock has stopped renewing', withLockFails(1000, [300, 600]), []],
    ['of withLock is a bug after an abort at the first renewal', withLockFails(301, [300], true), bug],
    ['of withLock is none after a later abort', withLockFails(601, [300, 600], true), []],
    ['of withLock is none after a timeout', withLockFails(200, [], true), []],
    ['is not listed after the bug that caused it', releaseFails(400).holds('B', 100, 200), ['overwrites-lock']],
    ['hides no later bug', releaseFails(400).holds('B', 1100, 1500).works('C', 1200, 1300), ['no-command', ...bug]],
  ])('%s', (_, { history }, names) => expect(namesIn(history)).toEqual(names));

  it.each<[string, Partial<TestCaseHistory>, string[]]>([
    ['is only a warning on the wall clock', { isVirtual: false }, ['call-fails-on-wall-clock']],
    ['is none after a fault', { faults: [{ atMs: 20, kind: 'error', process: 2, server: 0, step: 1, forMs: 0 }] }, []],
    ['is none after an injected crash', { deaths: [{ atMs: 20, process: 2, error: null }] }, []],
  ])('%s', (_, more, names) => expect(namesIn({ ...releaseFails(400).history, ...more })).toEqual(names));

  it('does not keep the search from injecting faults', () => {
    const blocks = ({ history }: Written): boolean =>
      hasBlockingBug(outcomeOf(probeTestCase(1000, {}), history, {}, 0));
    expect([releaseFails(400), releaseFails(400).holds('B', 100, 200)].map(blocks)).toEqual([false, true]);
  });
});

describe('the trial runs take a failing extend', () => {
  /** Models a lock whose `extend` fails if `refuses` says so. */
  const lockThat =
    (refuses: (count: number, heldMs: number, ttlMs: number) => boolean, text?: string): RunJob =>
    (ttlMs, { jobMs = 0, extendEveryMs = 0.4 * ttlMs }) => {
      const extensions: Job['extensions'] = [];
      let failure: FailedCall | null = null;
      for (let ms = extendEveryMs; ms < jobMs && failure === null; ms += extendEveryMs)
        if (refuses(extensions.length, ms, ttlMs))
          failure = { ...failed('extend', ms).failure, error: text === undefined ? null : { text, place: null } };
        else extensions.push({ calledMs: ms, returnedMs: ms, reportedMs: Infinity });
      return Promise.resolve(new Written().works('A', 0, jobMs, { extensions, failure }).history.jobs[0]);
    };

  it.each<[string, RunJob, number | undefined]>([
    ['for a limit of two', lockThat((count) => count >= 2, 'no'), 2],
    ['for a limit of one', lockThat((count) => count >= 1), 1],
    ['for a limit of one that the error names', lockThat((count) => count >= 1, 'Maximum reached'), 1],
    ['for a limit on the hold time', lockThat((_, heldMs, ttlMs) => heldMs + ttlMs > 2000), 2],
    ['for a bug if it never works', lockThat(() => true), undefined],
    ['for a bug if it ends with the first lease', lockThat((_, heldMs, ttlMs) => heldMs >= ttlMs), undefined],
    ['for a bug if the handle is outdated', lockThat((count) => count >= 1, 'already expired'), undefined],
  ])('%s', async (_, run, limit) => {
    expect(await lowExtensionLimit(run, new Written({ followsTtl: true }).history.facts)).toBe(limit);
  });
});
