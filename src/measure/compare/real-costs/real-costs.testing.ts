import type { BackendName, Costs } from '../../../contract/index.js';
import { planOf } from '../../run/testing.js';
import { countAtRealServer } from './real-costs.js';

export async function costsOfFile(name: string, backend: BackendName): Promise<Costs> {
  const plan = await planOf({ strategy: `./test-data/round-trips/${name}.mjs`, backend });
  return countAtRealServer(plan.strategies[0], plan, new AbortController().signal);
}
