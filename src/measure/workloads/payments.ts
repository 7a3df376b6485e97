/**
 * Simulates payments: the holder of the lock charges the oldest open invoice. The lock protects the number of the last
 * charged invoice.
 */
import type { Workload } from '../../contract/index.js';

export default {
  name: 'payments',
  help: 'charges the oldest invoice that is not paid yet',
  harm: { one: 'invoice charged twice', many: 'invoices charged twice', costOnly: false },
  oneItem: true,
  async section(resource, guard, { holdMs }) {
    if (!guard.mayProceed()) return 0;
    const charged = await resource.read(0);
    await guard.pause(holdMs / 2);
    if (charged === null || !guard.mayProceed()) return 0;
    const accepted = await resource.write(0, charged + 1);
    await guard.pause(holdMs / 2);
    return accepted ? 1 : 0;
  },
} satisfies Workload;
