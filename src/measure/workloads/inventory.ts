/**
 * Simulates a shop that sells one to three units at a time. The lock protects the number of the last sold unit. Without
 * a lock, two clients could sell the same unit.
 */
import type { Workload } from '../../contract/index.js';

const batchUnits = 100;
const largestOrder = 3;

export default {
  name: 'inventory',
  help: 'sells one to three items from a stock, which is refilled when it is empty',
  harm: { one: 'item sold twice', many: 'items sold twice', costOnly: false },
  oneItem: true,
  async section(resource, guard, { holdMs }) {
    if (!guard.mayProceed()) return 0;
    const sold = await resource.read(0);
    await guard.pause(holdMs);
    if (sold === null) return 0;
    const onShelf = batchUnits - (sold % batchUnits);
    const wanted = Math.min(onShelf, 1 + (sold % largestOrder));
    let given = 0;
    while (given < wanted && guard.mayProceed() && (await resource.write(0, sold + given + 1))) given += 1;
    return given;
  },
} satisfies Workload;
