/**
 * Makes the clocks and timers of the clients run too slow or too fast. A client with a slow clock uses its lock after
 * the server has ended the lease. Source: Gray and Cheriton, "Leases" (1989).
 */
import type { Fault } from '../contract/index.js';
import { keepHoldersInside } from './shared/held-lock.js';

interface DriftOptions {
  readonly rate: number;
}

/** The fault counts as effective only if the measured clock drift is more than half of the planned drift. */
const minShare = 0.5;

export default {
  name: 'client-clock-drift',
  help: 'makes the clocks and timers of the clients run too slow or too fast. Of several workers, one keeps the right time',
  hits: 'contender',
  defaultTarget: '',
  breaksClocks: true,
  options: {
    rate: {
      kind: 'number',
      default: 0.9,
      min: 0.1,
      max: 10,
      help: 'speed of the clock: 1 is correct, 0.9 is 10 % too slow',
    },
  },
  scorecard: {
    options: { duration: '5s' },
    predictions: [
      {
        locks: ['never-expires', 'postgres'],
        outcome: 'held',
        why: 'The lock has no lease, so the clock does not matter.',
      },
      {
        locks: ['etcd', 'zookeeper'],
        outcome: 'held',
        why:
          'The servers check for expired leases only a few times per second. For a short lease, that delay ' +
          'outweighs the clock drift.',
      },
      { outcome: 'BROKEN', why: 'Leases expire on the servers earlier than their holders expect.' },
    ],
  },
  needs: { clientClock: true },
  async strike(lab, { rate }) {
    const { contenders } = lab;
    const atMs = lab.nowMs();
    // A waiter that sleeps until the lease expires would oversleep on a slow clock, and so never meet the late holder.
    const sparedWorker = lab.workerCount > 1 ? 0 : undefined;
    const startAheadMs = await contenders.setClockRate(rate, sparedWorker);
    const holders = keepHoldersInside(lab, lab.ttlMs / rate, sparedWorker);
    const whose = sparedWorker === undefined ? 'all clients' : `all clients outside worker ${sparedWorker}`;
    lab.onHeal(async () => {
      const holdersGone = holders.stop();
      // Corrects only the speed of the clocks, not their time. A correction of the time would make the clocks jump.
      await contenders.setClockRate(1);
      await holdersGone;
    });
    return {
      what:
        `the clocks of ${whose} ran at ${rate} times the normal speed. To expose the drift, each of these clients ` +
        'held its lock until the end of its lease',
      atMs,
      async probe() {
        if (rate === 1) return 'the clocks did not change, because rate=1 is the normal speed';
        const plannedMs = (lab.nowMs() - atMs) * (rate - 1);
        const aheadMs = (await contenders.setClockRate(rate, sparedWorker)) - startAheadMs;
        return aheadMs / plannedMs > minShare
          ? holders.whyMissed()
          : `the clocks should have drifted by ${Math.round(plannedMs)} ms, but drifted by ${Math.round(aheadMs)} ms`;
      },
    };
  },
} satisfies Fault<DriftOptions>;
