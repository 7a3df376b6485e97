/**
 * Sets the wall clock of servers forward or back, so that leases end too early or too late. Source: Kleppmann, "How to
 * do distributed locking", "Making Redlock safe".
 */
import type { Fault, FaultServer } from '../contract/index.js';
import { waitForHeldLock, names } from './shared/held-lock.js';
import { losesLock } from './shared/predictions.js';

interface JumpOptions {
  readonly by: number;
  readonly back: boolean;
}

/** By default, the clock jumps by twice the lease duration (TTL). */
const defaultTtls = 2;

function toTrueTime(servers: readonly FaultServer[]): Promise<void> {
  for (const server of servers) server.setClock({ stepMs: 0, rate: 1 });
  return Promise.resolve();
}

export default {
  name: 'clock-jump',
  help: 'moves the wall clock forward on servers that store a held lock, so that the lease expires early',
  hits: 'servers',
  defaultTarget: '1',
  breaksClocks: true,
  options: {
    by: {
      kind: 'duration',
      default: 0,
      minMs: 0,
      maxMs: 86_400_000,
      help: 'how far to move the clock, such as 5s; 0 means twice the --ttl',
    },
    back: { kind: 'boolean', default: false, help: 'true: set the clock back instead of forward' },
  },
  backends: ['redis'],
  scorecard: {
    predictions: [
      { locks: ['never-expires'], outcome: 'held', why: 'The lock has no lease, so the clock does not matter.' },
      ...losesLock('The lease expires on this server while the holder is still working.'),
    ],
  },
  needs: { ownServers: true, clockShim: true },
  async strike(lab, { by, back }) {
    const stepMs = (by === 0 ? lab.ttlMs * defaultTtls : by) * (back ? -1 : 1);
    const { hitServers, when, markHit, probe } = await waitForHeldLock(lab);
    const atMs = lab.nowMs();
    // Does not correct a clock that was set back. Moving the clock forward again would end leases too early.
    if (!back) lab.onHeal(() => toTrueTime(hitServers));
    for (const server of hitServers) server.setClock({ stepMs, rate: 1 });
    markHit();
    return {
      what: `lockbench set the clock of ${names(hitServers)} ${back ? 'back' : 'forward'} by ${Math.abs(stepMs)} ms ${when}`,
      atMs,
      hit: hitServers,
      async probe() {
        const ahead = await Promise.all(hitServers.map((server) => server.clockAheadMs()));
        const short = ahead.find((ms) => Math.abs(ms) < Math.abs(stepMs) / 2);
        return short === undefined
          ? probe()
          : `the clock of a server should have moved by ${stepMs} ms, but it moved by ${Math.round(short)} ms`;
      },
    };
  },
} satisfies Fault<JumpOptions>;
