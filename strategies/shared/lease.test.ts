import { describe, expect, it, vi } from 'vitest';
import { Lease, letGo } from './lease.js';

/** Returns a lease from 100 to 1000 ms with three listeners, which write their names to `calls`. */
function watchedLease() {
  const lease = new Lease('lock', 'token', 1000, 100);
  const calls: string[] = [];
  const removers = ['a', 'b', 'c'].map((name) => lease.onLost(() => calls.push(name)));
  return { lease, calls, removers };
}

describe('a lease', () => {
  it.each([undefined, 0n, 7n])('keeps its values, with the fencing token %s', (fence) => {
    expect(new Lease('lock', 'token', 1000, 100, fence)).toMatchObject({
      key: 'lock',
      token: 'token',
      validUntilMs: 1000,
      startedMs: 100,
      ...(fence !== undefined && { fence }),
      extensions: 0,
      isReleased: false,
    });
  });

  it.each([
    [999, 999],
    [1001, 1000],
  ])('that is shortened to %d ms ends at %d ms', (wantedMs, expectedMs) => {
    const { lease } = watchedLease();
    lease.shorten(wantedMs);
    expect(lease.validUntilMs).toBe(expectedMs);
  });

  it.each([
    [999, false],
    [1000, true],
    [1001, true],
  ])('until 1000 ms is over at %d ms: %s, and only isOver calls the listeners', (nowMs, expected) => {
    const { lease, calls } = watchedLease();
    expect(lease.hasEnded(nowMs)).toBe(expected);
    expect(calls).toEqual([]);
    expect(lease.isOver(nowMs)).toBe(expected);
    expect(calls).toEqual(expected ? ['a', 'b', 'c'] : []);
  });

  it('ends early if it is lost', () => {
    const lease = new Lease('lock', 'token', 1000, 100);
    lease.lose();
    expect([lease.isOver(200), lease.hasEnded(200), lease.isReleased]).toEqual([true, true, false]);
  });

  it('ends without a loss if it is released', () => {
    const { lease } = watchedLease();
    letGo(lease);
    expect([lease.isOver(200), lease.hasEnded(200), lease.isReleased]).toEqual([false, true, true]);
  });
});

describe('the listeners of a lease', () => {
  it('are called once, even if one of them reports the loss again', () => {
    const { lease, calls } = watchedLease();
    lease.onLost(() => lease.lose());
    lease.lose();
    lease.lose();
    expect(calls).toEqual(['a', 'b', 'c']);
  });

  it('are called at once if the lease is already lost', () => {
    const { lease } = watchedLease();
    const listener = vi.fn();
    lease.lose();
    lease.onLost(listener)();
    expect(listener).toHaveBeenCalledTimes(1);
  });

  it.each([
    [0, ['b', 'c']],
    [1, ['a', 'c']],
    [2, ['a', 'b']],
  ])('stay if listener %d is removed', (at, expected) => {
    const { lease, calls, removers } = watchedLease();
    removers[at]();
    lease.lose();
    expect(calls).toEqual(expected);
  });

  it('stay if an earlier listener is removed twice', () => {
    const { lease, calls, removers } = watchedLease();
    removers[0]();
    lease.onLost(() => calls.push('d'));
    removers[0]();
    lease.lose();
    expect(calls.toSorted()).toEqual(['b', 'c', 'd']);
  });

  it('are not called after the release, and can still be removed', () => {
    const { lease, calls, removers } = watchedLease();
    lease.letGo();
    removers.push(lease.onLost(() => calls.push('d')));
    lease.lose();
    for (const remove of removers) remove();
    expect(calls).toEqual([]);
  });
});

it('letGo accepts a grant that is not a Lease', () => {
  expect(() => letGo({ key: 'lock', token: 'token', validUntilMs: 1000, onLost: () => () => {} })).not.toThrow();
});
