import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { stateOf } from './manual.testing.js';
import { UnconfirmedReleases, type Attempt, type Outcome } from './unconfirmed-releases.js';

function failing(times: number, outcome: Outcome): { readonly attempt: Attempt; attempts(): number } {
  let attempts = 0;
  return {
    attempt: () => Promise.resolve((attempts += 1) > times ? 'settled' : outcome),
    attempts: () => attempts,
  };
}

class ManualTimers {
  readonly running = new Set<{ ms: number; fn: () => void }>();

  after(ms: number, fn: () => void): () => void {
    const timer = { ms, fn };
    this.running.add(timer);
    return () => this.running.delete(timer);
  }

  /** Fires the only running timer, and returns its delay. */
  async fire(): Promise<number> {
    expect(this.running.size).toBe(1);
    const [timer] = this.running;
    this.running.clear();
    timer.fn();
    await nextTurn();
    return timer.ms;
  }
}

function prepare(isPolled = true) {
  const timers = new ManualTimers();
  return { timers, releases: new UnconfirmedReleases(isPolled ? timers : null) };
}

describe.each([
  ['reports that it is back', false],
  ['must be polled', true],
])('unconfirmed releases for a server that %s', (_, isPolled) => {
  it.each([
    ['settled', 0, 0],
    ['dropped', 0, 1],
    ['unanswered', 1, 0],
    ['unreachable', 1, 0],
  ] as const)('count the outcome %s as %d pending and %d dropped', async (outcome, pending, dropped) => {
    const { releases } = prepare(isPolled);
    expect(await releases.send(failing(1, outcome).attempt)).toBe(outcome);
    expect(releases.backlog()).toEqual({ pending, peak: 1, dropped });
  });

  it('delay every quiesce until the last running release has ended', async () => {
    const { releases } = prepare(isPolled);
    releases.begin(2);
    const quiet = [releases.quiesce(), releases.quiesce()];
    releases.end();
    expect(await stateOf(Promise.race(quiet))).toBe('pending');
    releases.end();
    expect(await stateOf(Promise.all(quiet))).toEqual([undefined, undefined]);
  });

  it('are not kept or sent again after close', async () => {
    const { releases, timers } = prepare(isPolled);
    const { attempt, attempts } = failing(Infinity, 'unanswered');
    await releases.send(attempt);
    const quiet = releases.quiesce();
    releases.close();
    expect(await stateOf(quiet)).toBeUndefined();
    await releases.send(failing(1, 'unanswered').attempt);
    releases.retry();
    expect([attempts(), releases.backlog().pending, timers.running.size]).toEqual([1, 0, 0]);
  });
});

describe('unconfirmed releases', () => {
  it('are sent again only to the server that is back, as often as necessary', async () => {
    const releases = new UnconfirmedReleases();
    const [one, other] = [failing(2, 'unreachable'), failing(1, 'unreachable')];
    await Promise.all([releases.send(other.attempt, 'other'), releases.send(one.attempt, 'one')]);
    for (const attempts of [2, 3, 3]) {
      releases.retry('one');
      expect(await stateOf(releases.quiesce())).toBeUndefined();
      expect([one.attempts(), other.attempts()]).toEqual([attempts, 1]);
    }
    expect(releases.backlog()).toEqual({ pending: 1, peak: 2, dropped: 0 });
  });

  it('count stored and running releases together, and keep their peak after clear', async () => {
    const releases = new UnconfirmedReleases();
    await releases.send(failing(1, 'unanswered').attempt);
    releases.begin(9999);
    expect(releases.isFull).toBe(false);
    releases.begin(1);
    expect(releases.isFull).toBe(true);
    expect(releases.backlog()).toEqual({ pending: 10_001, peak: 10_001, dropped: 0 });
    releases.clear();
    releases.end();
    releases.begin(1);
    expect(releases.backlog()).toEqual({ pending: 10_000, peak: 10_001, dropped: 0 });
  });

  it('are limited to 10,000, and the oldest is dropped', async () => {
    const releases = new UnconfirmedReleases();
    const all = Array.from({ length: 10_001 }, () => failing(1, 'unanswered'));
    for (const [server, { attempt }] of all.entries()) await releases.send(attempt, server);
    expect(releases.backlog()).toEqual({ pending: 10_000, peak: 10_001, dropped: 1 });
    releases.retry(0);
    releases.retry(1);
    expect([all[0].attempts(), all[1].attempts()]).toEqual([1, 2]);
  });
});

describe('polling', () => {
  it('doubles its delay from 50 to 800 ms, and starts again at 50 ms after a success', async () => {
    const { releases, timers } = prepare();
    await releases.send(failing(6, 'unanswered').attempt);
    for (const delayMs of [50, 100, 200, 400, 800, 800]) expect(await timers.fire()).toBe(delayMs);
    expect(timers.running.size).toBe(0);
    await releases.send(failing(1, 'unanswered').attempt);
    expect(await timers.fire()).toBe(50);
  });

  it('tries one release at a time, and sends all others when it is confirmed', async () => {
    const { releases, timers } = prepare();
    const all = [failing(2, 'unreachable'), failing(1, 'unreachable'), failing(1, 'unreachable')];
    for (const { attempt } of all) await releases.send(attempt, 'server');
    await timers.fire();
    expect(all.map(({ attempts }) => attempts())).toEqual([2, 1, 1]);
    await timers.fire();
    expect(all.map(({ attempts }) => attempts())).toEqual([3, 2, 2]);
    expect(releases.backlog()).toEqual({ pending: 0, peak: 3, dropped: 0 });
  });

  it('delays quiesce until an unanswered release is confirmed', async () => {
    const { releases, timers } = prepare();
    await releases.send(failing(2, 'unanswered').attempt);
    const quiet = releases.quiesce();
    await timers.fire();
    expect(await stateOf(quiet)).toBe('pending');
    await timers.fire();
    expect(await stateOf(quiet)).toBeUndefined();
  });

  it('delays quiesce for only one more attempt if the server is unreachable', async () => {
    const { releases, timers } = prepare();
    await releases.send(failing(Infinity, 'unreachable').attempt);
    const quiet = releases.quiesce();
    expect(await stateOf(quiet)).toBe('pending');
    await timers.fire();
    expect(await stateOf(quiet)).toBeUndefined();
    expect(releases.backlog().pending).toBe(1);
  });
});
