/** Calculates the results of each machine, if the workers run on several machines. */
import type { MachineResult, Plan, StrategyPlan } from '../../contract/index.js';
import { mergedHistogram } from '../record/histogram.js';
import { summariseLatency } from '../record/hdr.js';
import type { MachineRound, Round } from '../record/round.js';
import { liveIndex, type WorkerColumns } from '../record/shared.js';
import { workersByMachine } from './round-spec.js';
import type { Machine } from '../machines/machines.js';

export function machineRounds(
  { machines = 0 }: Pick<Plan, 'machines'>,
  workers: readonly WorkerColumns[],
): readonly MachineRound[] {
  return workersByMachine(machines, workers).map((own) => ({
    grants: own.reduce((sum, { live }) => sum + live[liveIndex.grantsInWindow], 0),
    acquire: mergedHistogram(own.map(({ histograms }) => histograms.acquire)),
    wait: mergedHistogram(own.map(({ histograms }) => histograms.response)),
  }));
}

export function machineResults(
  { external }: Plan,
  { backend, topology }: StrategyPlan,
  rounds: readonly { readonly round: Round; readonly machines: readonly MachineRound[] }[],
  members: readonly Machine[],
): readonly MachineResult[] {
  const ms = rounds.reduce((sum, { round: { history } }) => sum + (history.windowNs[1] - history.windowNs[0]) / 1e6, 0);
  const servers = (external[backend] ?? []).slice(0, topology.nodes + topology.replicas);
  return members.map(({ name, clockErrorMs, roundTripsUs }, at) => {
    const own = rounds.map(({ machines }) => machines[at]);
    return {
      name,
      throughputHz: ms === 0 ? 0 : (own.reduce((sum, { grants }) => sum + grants, 0) * 1000) / ms,
      acquireUs: summariseLatency(mergedHistogram(own.map(({ acquire }) => acquire))),
      waitUs: summariseLatency(mergedHistogram(own.map(({ wait }) => wait))),
      roundTripsUs: servers.map(({ host, port }) => roundTripsUs[`${host}:${port}`] ?? null),
      clockErrorMs,
    };
  });
}
