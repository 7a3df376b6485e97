/** Runs jobs on many lock names at once in one process, and counts the round trips until all are done. */
import { probeSizes } from '../../../contract/probes.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { cannotFinish, withClients } from './client.js';
import type { Readings } from './verdicts.js';

export function manyNames(setup: RealSetup): Promise<Readings> {
  return withClients([setup], { readsRequests: true }, async (client) => {
    // This fills the pools of connections.
    await client('jobs', probeSizes.names, probeSizes.names);
    // A busy machine can only add round trips.
    const counts = [await client('manyNames'), await client('manyNames')];
    const [{ waits, sent }] = counts.toSorted((a, b) => a.waits - b.waits);
    if (waits === 0) throw cannotFinish('the requests of this lock cannot be seen');
    const tripsWith = (name: string): number =>
      new Set(sent.filter((one) => one.name === name).map(({ roundTrip }) => roundTrip)).size;
    const spread = sent.find(({ name }) => tripsWith(name) >= Math.min(waits, probeSizes.names) / 3);
    const cause = spread && {
      text: `${spread.name} is spread over ${tripsWith(spread.name)} of them`,
      origin: spread.origin,
    };
    return { 'cost.manyNames': { value: waits, ...(cause && { cause }) } };
  });
}
