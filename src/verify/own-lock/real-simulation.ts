/** Runs `lockbench simulate` with real processes and servers instead of simulated time. */
import type { Plan } from '../../contract/index.js';
import { simulationOf, type Simulated, type SimulationRequest } from '../virtual-time/simulate.js';
import { testInRealTime, withOwnServers } from './lock-test.js';

export function simulateInRealTime(
  request: SimulationRequest,
  servers: Pick<Plan, 'servers' | 'image'>,
): Promise<Simulated> {
  const { strategy, signal } = request;
  return withOwnServers(strategy, servers, async (setup, { version, isInContainer }) => {
    const { test, result } = await testInRealTime({ ...setup, signal }, request);
    const { backend, topology } = strategy;
    const simulation = simulationOf(request, test, result, { [backend]: version });
    const testedOn = { backend, topology, ...(isInContainer && { isInContainer }) };
    return { simulation: { ...simulation, testedOn }, test };
  });
}
