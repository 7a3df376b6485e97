import { expect, it } from 'vitest';
import type { Client } from './client.js';
import { confirmed, measureHeld, type HeldReading } from './held-cpu.js';

/** Returns a client whose job takes 50 us, and `usPerLock` more for each held lock. */
function clientWith(usPerLock: number, capacity = Infinity): Client {
  let held = 0;
  const steps = {
    keepIfPossible: (count: number) => (held += count) <= capacity,
    countInside: (names: readonly string[]) => Math.min(names.length, capacity - held),
    jobs: (count: number) => ({ user: count * (50 + usPerLock * held), system: 0 }),
  };
  return ((kind: keyof typeof steps, value: never) => Promise.resolve(steps[kind](value))) as unknown as Client;
}

it.each([
  [100, null],
  [2000, null],
  [2008, { locks: 2000, us: [50, 1050] }],
])('measures a lock that can hold %i keys only if the jobs have room too', async (capacity, expected) => {
  expect({ reading: await measureHeld([clientWith(0), clientWith(0.5, capacity)]) }).toMatchObject({
    reading: expected,
  });
});

it('ignores a burst of CPU time in one round', async () => {
  const steady = clientWith(0);
  let batches = 0;
  const bursting: Client = (kind, ...values) => {
    const isBurst = kind === 'jobs' && (batches += 1) === 20;
    return isBurst ? Promise.resolve({ user: 1e6, system: 0 } as never) : steady(kind, ...values);
  };
  expect(await measureHeld([clientWith(0), bursting])).toMatchObject({ us: [50, 50] });
});

const taking = (us: number): HeldReading => ({ us: [50, us], userUs: [50, us], jobs: 800, locks: 2000 });

it.each<[string, HeldReading, HeldReading, number, unknown]>([
  ['confirmed', taking(1050), taking(550), 1, { verdict: 'worse', us: [50, 550] }],
  ['not confirmed', taking(1050), taking(60), 1, { verdict: 'same', us: [50, 60] }],
  ['below the limit', taking(99), taking(550), 1, { verdict: 'same', us: [50, 99] }],
  ['explained by an accepted cost', taking(150), taking(150), 2, { verdict: 'same' }],
  ['not measured again', taking(1050), null, 1, expect.stringContaining('to confirm')],
  ['not measured at all', null, taking(550), 1, null],
])('evaluates an increase that is %s', async (_, first, second, allowance, found) => {
  expect({ found: await confirmed(first, () => Promise.resolve(second), allowance) }).toMatchObject({ found });
});
