/**
 * Simulates a user's workload in virtual time. Servers execute commands instantly, so only the lock and the network
 * limit the throughput.
 */
import { burstArrivals, evenArrivals, randomArrivals } from '../../../rules/arrivals.js';
import { jobMsAt } from '../../../rules/hold.js';
import { keyChooser } from '../../../rules/keys.js';
import { mostReplayedCommands, simulatedReplay, tooManyCommands } from '../../../rules/replay.js';
import { seededRandom, shuffled } from '../../../base/random.js';
import type { LoadFigures, LoadTrial } from '../../../contract/index.js';
import { CostStage, type Client, type CostSetup, type JobOrder } from './cost-stage.js';
import { sum } from '../../../base/sum.js';

/** Maximum number of simulated processes. If there are more clients, they share processes. */
const mostProcesses = 25;
const mostEvents = 1_000_000;
const eventsPerCommand = 50;
/** Round trip to a server on the same machine. */
const localMs = 0.2;
/** Each seed delays each recorded request by up to this many ms, so that no exact coincidence decides the result. */
const mostShiftMs = 4;
/** A replayed job calls `extend` after this share of its lease. */
const extendShare = 0.4;

/** Returns the throughput and waiting times under the given load, or an error message if the jobs did not finish. */
export async function runLoad(setup: CostSetup, trial: LoadTrial): Promise<LoadFigures | string> {
  const { load, recorded } = trial;
  const roundTripsMs = (load.latencyMs.length === 0 ? [0] : load.latencyMs).map((ms) => Math.max(ms, localMs));
  const mostCommands = recorded ? mostReplayedCommands(recorded.retry) : mostEvents;
  const options = {
    seed: recorded?.seed ?? 1,
    jitterMs: 0.05,
    mostEvents: recorded ? eventsPerCommand * mostCommands : mostEvents,
    roundTripsMs,
  };
  const result = await CostStage.run(setup, options, async (stage) => {
    const running = script(stage, trial);
    return { figures: (await stage.within(mostCommands, running)) ? await running : null };
  });
  return typeof result === 'string' ? result : (result.figures ?? tooManyCommands(mostCommands));
}

interface Requests {
  readonly keys: ArrayLike<number>;
  readonly lengthsMs: ArrayLike<number> | null;
  /** Returns the time at which a request is due. It is called once for each, in their order. */
  dueMs(at: number): number;
}

function generatedRequests({ load, jobs }: LoadTrial, startMs: number): Requests {
  const nextKey = keyChooser(load.keyChoice ?? 'uniform', load.keys, 0, seededRandom(1, 'keys'));
  const shapeOf = { rate: evenArrivals, random: randomArrivals, bursts: burstArrivals }[load.shape ?? 'rate'];
  const arrivals = shapeOf({
    rateHz: load.rateHz,
    thinkMs: load.burstMs ?? 0,
    workers: 1,
    workerIndex: 0,
    startMs,
    random: seededRandom(1, 'arrivals'),
  });
  return { keys: Array.from({ length: jobs }, () => nextKey()), lengthsMs: null, dueMs: () => arrivals.nextMs(0) };
}

function recordedRequests({ requests, seed }: NonNullable<LoadTrial['recorded']>, startMs: number): Requests {
  const random = seededRandom(seed, 'shifts');
  const { keys, jobsMs, atMs } = requests;
  return { keys, lengthsMs: jobsMs, dueMs: (at) => startMs + atMs[at] + mostShiftMs * random() };
}

/**
 * Returns whether a job of this length outlasts its lease, by letting a rival ask at its end. The replay shows that only
 * if a request happens to arrive in time.
 */
async function outlastsLease(stage: CostStage, clients: readonly Client[], order: JobOrder): Promise<boolean> {
  const { overlaps, nowMs: askedMs } = stage;
  const { promise: entered, resolve: onEntered } = Promise.withResolvers<void>();
  await Promise.race([entered, stage.job(clients[0], { ...order, jobMs: Infinity, onEntered })]);
  const acquireMs = stage.nowMs - askedMs;
  await stage.sleep(order.jobMs);
  void stage.job(clients[clients.length - 1], order);
  await stage.sleep(2 * acquireMs);
  return stage.overlaps > overlaps;
}

async function script(stage: CostStage, trial: LoadTrial): Promise<LoadFigures> {
  const { load, jobs, thinkMs, hasCrash = false, ttlMs, retryMs, waitMs = Infinity, recorded } = trial;
  const count = Math.min(load.clients, recorded ? simulatedReplay.processes : mostProcesses);
  const processes = await Promise.all(Array.from({ length: count }, () => stage.start()));
  const [startMs, sentBefore] = [stage.nowMs, stage.sent.length];
  const requests = recorded ? recordedRequests(recorded, startMs) : generatedRequests(trial, startMs);
  // Every length gets its exact share, so that a few long jobs do not decide the result by chance.
  const lengthsMs =
    requests.lengthsMs ??
    shuffled(
      Array.from({ length: jobs }, (_, at) => jobMsAt(load, (at + 0.5) / jobs)),
      seededRandom(1, 'jobs'),
    );
  const { followsTtl, leaseMs } = stage.setup.facts;
  const extendAfterMs = recorded && extendShare * (followsTtl ? ttlMs : Math.min(ttlMs, leaseMs));
  const settings = { ttlMs, retryMs, patience: recorded, extendAfterMs };
  const waits: number[] = [];
  const entries: number[] = [];
  let next = 0;
  const work = async (client: Client): Promise<void> => {
    while (next < jobs) {
      const at = next++;
      const dueMs = thinkMs === undefined ? requests.dueMs(at) : stage.nowMs + thinkMs * (0.5 + client.random());
      if (dueMs > stage.nowMs) await stage.sleep(dueMs - stage.nowMs);
      const order = { name: `key-${requests.keys[at]}`, jobMs: lengthsMs[at]!, ...settings };
      // Simulates a crashed holder with a job that never ends.
      if (hasCrash && at === 0) return void stage.job(client, { ...order, jobMs: 1e9 });
      const { enteredMs, returnedMs } = await stage.job(client, order);
      waits.push(1000 * (Math.min(enteredMs, returnedMs) - dueMs));
      if (enteredMs < Infinity) entries.push(enteredMs);
    }
  };
  const clients = load.clients + Number(hasCrash);
  await Promise.all(Array.from({ length: clients }, (_, at) => work(processes[at % processes.length]!)));
  const gaveUp = waits.length - entries.length;
  const at = (values: readonly number[], share: number): number =>
    values.toSorted((a, b) => a - b)[Math.min(values.length - 1, Math.floor(share * values.length))]!;
  // Measures throughput over the middle 60 % of the jobs, to exclude the ramp-up and the ramp-down.
  const [from, until] = [0.2, 0.8];
  const figures = {
    reachedHz: (1000 * (until - from) * entries.length) / (at(entries, until) - at(entries, from)),
    waitUs: { p50: at(waits, 0.5), p90: at(waits, 0.9), p99: at(waits, 0.99), max: at(waits, 1) },
    meanWaitUs: sum(waits) / waits.length,
    // The last job of a burst may wait for all others.
    lateShare: (gaveUp + waits.filter((us) => us / 1000 > waitMs + (load.burstMs ?? 0)).length) / jobs,
    commandsPerJob: (stage.sent.length - sentBefore) / Math.max(1, jobs - gaveUp),
  };
  if (recorded === undefined) return figures;
  const { overlaps } = stage;
  const longestMs = Array.from(lengthsMs).reduce((most, ms) => Math.max(most, ms));
  const hasLongJob = await outlastsLease(stage, processes, { name: 'key-longest', jobMs: longestMs, ...settings });
  return { ...figures, exclusion: { overlaps, outlastsLease: hasLongJob } };
}
