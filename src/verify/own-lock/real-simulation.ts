/** Runs `lockbench simulate` with real processes and servers instead of simulated time. */
import type { Plan, Simulation } from '../../contract/index.js';
import { simulationOf, type SimulationRequest } from '../virtual-time/simulate.js';
import { testInRealTime, withOwnServers } from './lock-test.js';

export function simulateInRealTime(
  request: SimulationRequest,
  servers: Pick<Plan, 'servers' | 'image'>,
): Promise<Simulation> {
  const { strategy, signal } = request;
  return withOwnServers(strategy, servers, async (setup, version) => {
    const { test, result } = await testInRealTime({ ...setup, signal }, request);
    return simulationOf(request, test, result, { [strategy.backend]: version });
  });
}
