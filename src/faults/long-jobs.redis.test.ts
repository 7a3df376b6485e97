/** Faults with long jobs, as in `npm run bench:long-jobs`. The key is held for more than 98 % of the time. */
import { afterAll, expect, it } from 'vitest';
import { bench, removeTempFolders } from '../cli/testing.js';

afterAll(removeTempFolders);

const longJobs = '--hold 1s --ttl 3s --duration 9s --warmup 300ms --quiet';
const run = (options: string) => bench(`${options} ${longJobs}`.split(' ')).ended;

it.concurrent(
  'a failover to a lagging replica loses the lock, and the job before it is no outage',
  async () => {
    const { code, out } = await run('--strategy failover --fault promote-lagging');
    expect([code, out]).toEqual([5, expect.stringContaining('two clients held the lock at the same time')]);
    expect(out).toMatch(/\nstrategy +outage.*\nfailover +none/);
  },
  60_000,
);

it.concurrent(
  'a stall before a write hits one client, whichever worker keeps winning',
  async () => {
    const { code, out } = await run('--strategy single --workload inventory --fault pause-before-write');
    expect([code, out]).toEqual([5, expect.stringContaining('1 stale write')]);
  },
  60_000,
);

it.concurrent(
  'a lock that waits for all replicas has an outage after a promotion, but no violation',
  async () => {
    const { code, out } = await run('--strategy failover@waitReplicas=all --fault promote-current');
    expect([code, out]).toEqual([0, expect.stringContaining('did not recover')]);
  },
  60_000,
);

it.concurrent(
  'a lock with a queue has an outage while its server is frozen, although every request waits for seconds',
  async () => {
    const { code, out } = await run('--strategy single-fair --wait 20s --fault freeze@2s+3s');
    expect([code, out]).toEqual([0, expect.stringContaining('single-fair had an outage of')]);
  },
  60_000,
);
