/** Holds the lock without doing any work, to measure the cost of the lock itself. */
import type { Workload } from '../../contract/index.js';

export default {
  name: 'hold',
  help: 'holds the lock for the time given by --hold, and does no work',
  harm: null,
  oneItem: true,
  async section(_resource, guard, { holdMs }) {
    await guard.pause(holdMs);
    return 0;
  },
} satisfies Workload;
