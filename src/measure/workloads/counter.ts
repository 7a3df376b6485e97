/** Reads a value, waits, and writes the value plus one. This is the simplest work that needs a lock. */
import type { Workload } from '../../contract/index.js';

export default {
  name: 'counter',
  help: 'reads a number, waits for the time given by --hold, and writes the number plus one',
  harm: { one: 'update lost', many: 'updates lost', costOnly: false },
  oneItem: true,
  async section(resource, guard, { holdMs }) {
    if (!guard.mayProceed()) return 0;
    const value = await resource.read(0);
    await guard.pause(holdMs);
    if (value === null || !guard.mayProceed()) return 0;
    return (await resource.write(0, value + 1)) ? 1 : 0;
  },
} satisfies Workload;
