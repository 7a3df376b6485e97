import { expect, it } from 'vitest';
import { waitingClients, waitsByItself } from './own-waiting.js';
import { Written } from './written.testing.js';

/** A needs 2 ms to acquire the lock, and holds it from 10 to 710 ms. B is refused in each of `calls`. */
function refused(calls: readonly (readonly [number, number])[], written = new Written()): Written {
  const [holder] = written.works('A', 10, 710).history.calls;
  for (const [calledMs, returnedMs] of calls)
    written.history.calls.push({ ...holder, client: 'B', process: 2, hasJob: false, calledMs, returnedMs });
  return written;
}

it.each<[string, boolean | null, ...[number, number][]]>([
  ['returns within three acquires and 5 ms', false, [100, 111]],
  ['takes longer', true, [100, 112]],
  ['waits beyond the end of the job', true, [100, 900]],
  ['is slow only once', false, [100, 300], [400, 402]],
  ['began long before the job, and returned early in it', false, [-100, 12]],
  ['returned before the job', null, [0, 9]],
  ['began at the end of the job', null, [700, 900]],
])('a call that %s: the lock waits by itself: %s', (_, expected, ...calls) => {
  expect(waitsByItself(refused(calls).history)).toBe(expected);
});

it('allows 30 ms of slack on the wall clock', () => {
  const after = (ms: number) => waitsByItself({ ...refused([[100, 100 + ms]]).history, isVirtual: false });
  expect([after(36), after(37)]).toEqual([false, true]);
});

it('sees the wait although the holder was slow to connect', () => {
  const written = new Written().works('A', 300, 1000, { calledMs: 0 }).works('B', 1001, 1002, { calledMs: 400 });
  expect(waitsByItself(written.history)).toBe(true);
});

it.each([
  ['SET', '$-1', true],
  ['GET', '$-1', false],
  ['SET', '-NOSCRIPT unknown', false],
])('a quick call sends %s after a SET with the reply %s: it retries: %s', (second, reply, expected) => {
  const written = refused([[100, 103]]).sends('B', 101, 'SET the-lock', reply);
  expect(waitsByItself(written.sends('B', 102, `${second} the-lock`, '$-1').history)).toBe(expected);
});

it('knows nothing without a holder', () => expect(waitsByItself(new Written().history)).toBeNull());

it('ends the job of the trial run within the lease', () => {
  expect(waitingClients({ leaseMs: 30_000 })).toEqual([{ jobMs: 700 }, { atMs: 100, jobMs: 1 }]);
  expect(waitingClients({ leaseMs: 500 })[0]).toEqual({ jobMs: 350 });
});
