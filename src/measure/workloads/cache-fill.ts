/**
 * Simulates a cache whose entries must be computed again every 50 ms. The lock only saves work, because computing an
 * entry twice does no harm.
 */
import type { Workload } from '../../contract/index.js';

const entries = 4;
const generationMs = 50;

export default {
  name: 'cache-fill',
  help: 'recomputes stale cache entries; a duplicate computation only wastes time',
  harm: { one: 'entry computed twice', many: 'entries computed twice', costOnly: true },
  oneItem: false,
  async section(resource, guard, { holdMs, nowMs }) {
    if (!guard.mayProceed()) return 0;
    const atMs = nowMs();
    const entry = Math.floor(atMs) % entries;
    const generation = Math.floor(atMs / generationMs);
    const computed = await resource.read(entry);
    const stale = computed !== null && computed < generation;
    await guard.pause(stale ? holdMs : 0);
    if (!stale || !guard.mayProceed()) return 0;
    return (await resource.write(entry, generation)) ? 1 : 0;
  },
} satisfies Workload;
