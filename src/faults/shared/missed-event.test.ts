import { expect, it } from 'vitest';
import { eventTimeout, noSuitableHolder, whyMissed } from './missed-event.js';

const inOneWorker = 'it watches only one of the 2 workers at a time, and in that worker';

it.each([
  [1, 1, 'no client acquired the lock within 999 ms'],
  [2, 1, `${inOneWorker} no client acquired the lock within 999 ms`],
  [2, 5, `${inOneWorker} the event "granted" happened fewer than 5 times within 999 ms`],
])('speaks only of the watched clients if %i workers take turns', (workers, nth, reason) => {
  expect(whyMissed(eventTimeout('granted', 999.2, nth), workers)).toBe(reason);
});

it('does not deny the acquires of holders that the fault could not use', () => {
  const error = noSuitableHolder(3, 500, 'was in worker 0');
  expect(whyMissed(error, 2)).toBeNull();
  expect(error.message).toBe('it found no holder within 500 ms that was in worker 0 (3 checked)');
  expect(whyMissed(noSuitableHolder(0, 500, 'was in worker 0'), 1)).toBe('no client acquired the lock within 500 ms');
});
