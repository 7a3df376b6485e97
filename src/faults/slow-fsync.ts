/**
 * Simulates a slow disk by delaying each fsync. With `appendfsync always`, Redis replies only after the fsync, so a
 * part of the lease has already passed when the client gets the lock.
 *
 * Two servers are not supported:
 * - etcd: lockbench replaces fsync in the C library, but Go programs do not use that library function.
 * - PostgreSQL: advisory locks are never written to disk.
 */
import type { Fault, FaultServer } from '../contract/index.js';
import { names } from './shared/held-lock.js';
import { sum } from '../base/sum.js';

interface SlowFsyncOptions {
  readonly by: number;
}

function setDelay(servers: readonly FaultServer[], ms: number): number {
  return sum(servers, (server) => server.delayFsync(ms));
}

export default {
  name: 'slow-fsync',
  help: "slows down the servers' disks, which delays the reply to each acquire",
  hits: 'servers',
  defaultTarget: 'all',
  options: {
    by: { kind: 'duration', default: 100, minMs: 1, maxMs: 60_000, help: 'additional time for each fsync' },
  },
  backends: ['redis', 'zookeeper'],
  scorecard: {
    predictions: [{ outcome: 'held', why: 'If the reply arrives too late, the client does not use the lock.' }],
  },
  needs: { ownServers: true, fsyncShim: true },
  defaults: { persistence: 'always' },
  refuses: ({ persistence }) =>
    persistence === 'always'
      ? null
      : `the servers do not wait for the disk (--persistence ${persistence}). Use --persistence always`,
  strike({ targets, nowMs, onHeal }, { by }) {
    onHeal(() => Promise.resolve(setDelay(targets, 0)));
    const atMs = nowMs();
    const before = setDelay(targets, by);
    return Promise.resolve({
      what: `each fsync of ${names(targets)} took ${by} ms longer`,
      atMs,
      probe: () =>
        Promise.resolve(setDelay(targets, by) > before ? null : 'the servers wrote nothing to disk during the fault'),
    });
  },
} satisfies Fault<SlowFsyncOptions>;
