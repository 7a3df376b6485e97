/**
 * Simulates a user's workload in virtual time. Servers execute commands instantly, so only the lock and the network
 * limit the throughput.
 */
import { burstArrivals, evenArrivals, randomArrivals } from '../../../rules/arrivals.js';
import { jobMsAt } from '../../../rules/hold.js';
import { keyChooser } from '../../../rules/keys.js';
import { seededRandom, shuffled } from '../../../base/random.js';
import type { LoadFigures, LoadTrial } from '../../../contract/index.js';
import { CostStage, type Client, type CostSetup } from './cost-stage.js';
import { sum } from '../../../base/sum.js';

/** Maximum number of simulated processes. If there are more clients, they share processes. */
const mostProcesses = 25;
const mostEvents = 1_000_000;
/** Round trip to a server on the same machine. */
const localMs = 0.2;

/** Returns the throughput and waiting times under the given load, or an error message if the jobs did not finish. */
export function runLoad(setup: CostSetup, trial: LoadTrial): Promise<LoadFigures | string> {
  const roundTripsMs = (trial.load.latencyMs.length === 0 ? [0] : trial.load.latencyMs).map((ms) =>
    Math.max(ms, localMs),
  );
  return CostStage.run(setup, { seed: 1, jitterMs: 0.05, mostEvents, roundTripsMs }, (stage) => script(stage, trial));
}

async function script(stage: CostStage, trial: LoadTrial): Promise<LoadFigures> {
  const { load, jobs, thinkMs, hasCrash = false, ttlMs, retryMs, waitMs = Infinity } = trial;
  const processes = await Promise.all(
    Array.from({ length: Math.min(load.clients, mostProcesses) }, () => stage.start()),
  );
  const random = seededRandom(1, 'keys');
  const nextKey = keyChooser(load.keyChoice ?? 'uniform', load.keys, 0, random);
  const names = Array.from({ length: jobs }, () => `key-${nextKey()}`);
  const [startMs, sentBefore] = [stage.nowMs, stage.sent.length];
  // Every length gets its exact share, so that a few long jobs do not decide the result by chance.
  const lengthsMs = shuffled(
    names.map((_, at) => jobMsAt(load, (at + 0.5) / jobs)),
    seededRandom(1, 'jobs'),
  );
  const shapeOf = { rate: evenArrivals, random: randomArrivals, bursts: burstArrivals }[load.shape ?? 'rate'];
  const arrivals = shapeOf({
    rateHz: load.rateHz,
    thinkMs: load.burstMs ?? 0,
    workers: 1,
    workerIndex: 0,
    startMs,
    random: seededRandom(1, 'arrivals'),
  });
  const waits: number[] = [];
  const entries: number[] = [];
  let next = 0;
  const work = async (client: Client): Promise<void> => {
    while (next < jobs) {
      const at = next++;
      const dueMs = thinkMs === undefined ? arrivals.nextMs(0) : stage.nowMs + thinkMs * (0.5 + client.random());
      if (dueMs > stage.nowMs) await stage.sleep(dueMs - stage.nowMs);
      const order = { name: names[at]!, jobMs: lengthsMs[at]!, ttlMs, retryMs };
      // Simulates a crashed holder with a job that never ends.
      if (hasCrash && at === 0) return void stage.job(client, { ...order, jobMs: 1e9 });
      const { enteredMs } = await stage.job(client, order);
      waits.push(1000 * (enteredMs - dueMs));
      entries.push(enteredMs);
    }
  };
  const clients = load.clients + Number(hasCrash);
  await Promise.all(Array.from({ length: clients }, (_, at) => work(processes[at % processes.length]!)));
  const at = (values: readonly number[], share: number): number =>
    values.toSorted((a, b) => a - b)[Math.min(values.length - 1, Math.floor(share * values.length))]!;
  // Measures throughput over the middle 60 % of the jobs, to exclude the ramp-up and the ramp-down.
  const [from, until] = [0.2, 0.8];
  return {
    reachedHz: (1000 * (until - from) * entries.length) / (at(entries, until) - at(entries, from)),
    waitUs: { p50: at(waits, 0.5), p90: at(waits, 0.9), p99: at(waits, 0.99), max: at(waits, 1) },
    meanWaitUs: sum(waits) / waits.length,
    // The last job of a burst may wait for all others.
    lateShare: waits.filter((us) => us / 1000 > waitMs + (load.burstMs ?? 0)).length / jobs,
    commandsPerJob: (stage.sent.length - sentBefore) / jobs,
  };
}
