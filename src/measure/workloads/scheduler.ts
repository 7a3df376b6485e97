/**
 * Simulates a scheduler: a new job is due every 20 ms, and the holder of the lock runs the oldest one. If two clients
 * hold the lock at the same time, both run the same job.
 */
import type { Workload } from '../../contract/index.js';

const jobEveryMs = 20;

export default {
  name: 'scheduler',
  help: 'runs the oldest job that is due and has not run yet',
  harm: { one: 'job run twice', many: 'jobs run twice', costOnly: false },
  oneItem: true,
  async section(resource, guard, { holdMs, nowMs, startMs }) {
    if (!guard.mayProceed()) return 0;
    const last = await resource.read(0);
    const isDue = last !== null && nowMs() >= startMs + (last + 1) * jobEveryMs;
    await guard.pause(isDue ? holdMs : 0);
    if (!isDue || !guard.mayProceed()) return 0;
    return (await resource.write(0, last + 1)) ? 1 : 0;
  },
} satisfies Workload;
