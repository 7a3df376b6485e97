import { expect, it, vi } from 'vitest';
import { grantedLeaseOf } from '../../rules/own-lease.js';
import { sampleLeases } from './sample-leases.js';

/** Samples a lock on a clock that only its commands advance. `leaseOf` gets the number of the grant, from 1. */
async function sample(leaseOf: (grant: number) => number, roundTripMs: number) {
  let [clockMs, grants] = [0, 0];
  using _clock = vi.spyOn(process, 'hrtime').mockImplementation(() => [0, clockMs * 1e6]);
  const reply = <T>(value: T): Promise<T> => ((clockMs += roundTripMs), Promise.resolve(value));
  const session = {
    acquire: () => reply({ kind: 'granted', grant: { key: String((grants += 1)) } }),
    leaseLeftMs: () => reply(leaseOf(grants) - roundTripMs),
    release: () => reply(null),
  };
  const readings = await sampleLeases({ session, request: {}, nameOf: String } as never, 1);
  return grantedLeaseOf(readings, 2000, 2000);
}

it.each([1, 10, 100])(
  'sees that the ninth grant gets another lease, with round trips of %i ms',
  async (roundTripMs) => {
    expect(await sample((grant) => (grant > 8 ? 5000 : 3000), roundTripMs)).toMatchObject({
      ms: expect.closeTo(3000, -3),
      longestMs: expect.closeTo(5000, -3),
    });
  },
);

it('does not take a slow network for a shorter lease', async () => {
  expect(await sample(() => 2000, 200)).toEqual({ ttlMs: 2000, ms: 2000 });
});
