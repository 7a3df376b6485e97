/**
 * Makes the clocks of servers run faster or slower. A server with a fast clock ends leases too early. Source: Redis
 * documentation, "Distributed locks with Redis", "Is the algorithm asynchronous?"
 */
import type { Fault, FaultLab, FaultServer } from '../contract/index.js';
import { keepHoldersInside, names } from './shared/held-lock.js';

interface DriftOptions {
  readonly rate: number;
}

/** The fault counts as effective only if the measured clock drift is more than half of the planned drift. */
const minShare = 0.5;
const samples = 8;

/**
 * Returns how many ms the clock of the server is ahead. Asks several times and uses the fastest answer, because the
 * fastest answer is the most accurate.
 */
async function measureAheadMs(lab: FaultLab, server: FaultServer): Promise<number> {
  let soonestMs = Infinity;
  let best = NaN;
  for (let i = 0; i < samples; i += 1) {
    const sentMs = lab.nowMs();
    const ms = await server.clockAheadMs();
    const tookMs = lab.nowMs() - sentMs;
    if (tookMs < soonestMs) [soonestMs, best] = [tookMs, ms];
  }
  return best;
}

export default {
  name: 'clock-drift',
  help: 'makes the wall clock of servers run too fast or too slow',
  hits: 'servers',
  defaultTarget: 'all',
  breaksClocks: true,
  options: {
    rate: {
      kind: 'number',
      default: 1.1,
      min: 0.1,
      max: 10,
      help: 'speed of the clock: 1 is correct, 1.1 is 10 % too fast',
    },
  },
  backends: ['redis'],
  scorecard: {
    options: { duration: '5s' },
    predictions: [
      { locks: ['never-expires'], outcome: 'held', why: 'The lock has no lease, so the clock does not matter.' },
      { outcome: 'BROKEN', why: 'Leases expire on the servers 10 % earlier than their holders expect.' },
    ],
  },
  needs: { ownServers: true, clockShim: true },
  async strike(lab, { rate }) {
    const { targets } = lab;
    const atMs = lab.nowMs();
    for (const server of targets) server.setClock({ stepMs: 0, rate });
    const holders = keepHoldersInside(lab, lab.ttlMs);
    lab.onHeal(async () => {
      const holdersGone = holders.stop();
      // Corrects only the speed of the clock, not its time. A correction of the time would make the clock jump, which
      // is a different fault.
      for (const server of targets) server.setClock({ stepMs: await server.clockAheadMs(), rate: 1 });
      await holdersGone;
    });
    return {
      what:
        `the clock of ${names(targets)} ran at ${rate} times the normal speed. To expose the drift, each client ` +
        'held its lock until the end of its lease',
      atMs,
      async probe() {
        if (rate === 1) return 'the clocks did not change, because rate=1 is the normal speed';
        const plannedMs = (lab.nowMs() - atMs) * (rate - 1);
        const ahead = await Promise.all(targets.map((server) => measureAheadMs(lab, server)));
        if (ahead.every((ms) => ms / plannedMs > minShare)) return holders.whyMissed();
        const measured = ahead.map((ms) => Math.round(ms)).join(', ');
        return `the clocks should have drifted by ${Math.round(plannedMs)} ms, but drifted by ${measured} ms`;
      },
    };
  },
} satisfies Fault<DriftOptions>;
