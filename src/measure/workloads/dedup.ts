/**
 * Simulates a queue that redelivers each message until a client marks it as handled. Without a lock, two clients could
 * handle the same message. The lock protects the ID of the last handled message.
 */
import type { Workload } from '../../contract/index.js';

export default {
  name: 'dedup',
  help: 'consumes a queue that redelivers each message until it is marked as handled',
  harm: { one: 'message handled twice', many: 'messages handled twice', costOnly: false },
  oneItem: true,
  async section(resource, guard, { holdMs }) {
    if (!guard.mayProceed()) return 0;
    const handled = await resource.read(0);
    await guard.pause(holdMs);
    if (handled === null || !guard.mayProceed()) return 0;
    return (await resource.write(0, handled + 1)) ? 1 : 0;
  },
} satisfies Workload;
