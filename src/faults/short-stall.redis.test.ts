/** Runs stalls on a real Redis, from the fault to the exit code. */
import { expect, it } from 'vitest';
import { repeatIfMissed } from '../base/repeat.testing.js';
import { assess } from '../measure/metrics/assessment.js';
import { whyAllMissed } from './missed.testing.js';
import { runPlan } from './testing.js';

// With many keys, the client that pause-acquire stalls has usually requested a free one.
const load = {
  strategy: 'single',
  keys: '100',
  ttl: '30s',
  workload: 'counter',
  contenders: '1',
  warmup: '0',
  duration: '1s',
};

it.each(['pause-holder', 'pause-before-write', 'pause-acquire'])(
  '%s passes if the lease outlasts the stall',
  async (name) => {
    const { runs, exitCode } = await repeatIfMissed(
      () => runPlan({ ...load, fault: `${name}@100ms+200ms` }),
      whyAllMissed,
    );
    expect(runs[0].faults).toMatchObject([{ effective: true, outlastedStallMs: 200 }]);
    expect(assess(runs[0]).violations).toBe(0);
    expect(exitCode).toBe(0);
  },
);

it('a short stall that misses is inconclusive, and says what to change', async () => {
  const { runs, exitCode } = await runPlan({ ...load, workers: '2', fault: 'pause-holder@granted#100000+200ms' });
  expect(runs[0].faults[0].whyNoEffect).toContain('Use a lower number than #100000');
  expect(exitCode).toBe(6);
});
