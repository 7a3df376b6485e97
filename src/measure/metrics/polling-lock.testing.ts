/**
 * A discrete-event model of clients that poll for locks under `--rate`. It gives the result of a run in a few
 * milliseconds, so a test can evaluate many seeds. Its true capacity follows from a long run.
 */
import { evenArrivals, randomArrivals } from '../../rules/arrivals.js';
import { jobMsAt } from '../../rules/hold.js';
import { hottestShare } from '../../rules/keys.js';
import { wantedHz } from '../../rules/ramp.js';
import { seededRandom, type Random } from '../../base/random.js';
import { retryPolicy } from '../../base/retry.js';
import { defaultRetry } from '../../contract/index.js';
import type { Arrivals, Hold, RetryPlan, RunResult, SeriesPoint } from '../../contract/index.js';
import { run } from '../../reports/benchmark/testing.js';
import { outcomeIndex, RequestLog, type OutcomeIndex } from '../record/request-log.js';
import { requestsIn, seriesOfCall } from '../record/request-series.js';

export interface PollingLock extends Hold {
  readonly shape: 'rate' | 'random';
  readonly clients: number;
  /** More than one key is chosen by Zipf's law. Only the most popular keys are ever busy. */
  readonly keys: number;
  /** Time in ms for which a job keeps its key beyond its own length. */
  readonly handOverMs: number;
  /** Default: that of `--retry` */
  readonly retry?: RetryPlan;
  /** Default: 5000 */
  readonly waitMs?: number;
}

export interface Load {
  readonly rateHz: number;
  readonly rampToHz?: number;
  readonly durationMs: number;
  readonly seed: number;
}

const workers = 2;
const warmupMs = 1000;
const drainMs = 2000;
const busyKeys = 20;

interface Client {
  readonly arrivals: Arrivals;
  /** Time of the client's next attempt. */
  nextMs: number;
  plannedMs: number;
  startMs: number;
  key: number;
  tries: number;
}

interface FinishedRun {
  readonly log: RequestLog;
  /** Number of requests that began during the measurement. */
  readonly started: number;
  readonly retries: number;
}

function keyOf(keys: number, share: number, random: Random): number {
  if (keys === 1) return 0;
  let left = random();
  for (let key = 0; key < busyKeys; key += 1) {
    left -= share / (key + 1) ** 0.99;
    if (left < 0) return key;
  }
  return busyKeys;
}

/** A real machine sometimes stalls. The requests that collide then start a queue, even under an even load. */
function handOverMsOf({ handOverMs }: PollingLock, random: Random): number {
  return random() < 0.01 ? 25 * random() : -handOverMs * Math.log(1 - random());
}

function clientsOf(lock: PollingLock, load: Load): Client[] {
  const schedules = Array.from({ length: workers }, (_, workerIndex) =>
    (lock.shape === 'rate' ? evenArrivals : randomArrivals)({
      rateHz: load.rateHz,
      thinkMs: 0,
      workers,
      workerIndex,
      startMs: -warmupMs,
      random: seededRandom(load.seed, `arrivals ${workerIndex}`),
      rampHz: (ms) => wantedHz(load, ms, ms) ?? load.rateHz,
    }),
  );
  return Array.from({ length: lock.clients }, (_, at) => {
    return { arrivals: schedules[at % workers], nextMs: -warmupMs, plannedMs: NaN, startMs: NaN, key: 0, tries: 0 };
  });
}

function runTestCase(lock: PollingLock, load: Load): FinishedRun {
  const { durationMs } = load;
  const { waitMs = 5000 } = lock;
  const stopMs = durationMs + drainMs;
  const log = new RequestLog(1000, Float64Array.of(0, 1e6 * durationMs));
  const random = seededRandom(load.seed, 'clients');
  const retry = retryPolicy(lock.retry ?? defaultRetry);
  const share = hottestShare('zipf', lock.keys);
  const freeMs = new Float64Array(busyKeys + 1).fill(-Infinity);
  const clients = clientsOf(lock, load);
  let started = 0;
  let retries = 0;

  const record = (plannedMs: number, endMs: number, outcome: OutcomeIndex): void => {
    if (plannedMs < durationMs) log.add(0, 1e6 * plannedMs, 1e6 * endMs, outcome, plannedMs >= 0);
  };
  const begin = (client: Client): void => {
    client.plannedMs = client.arrivals.nextMs(client.nextMs);
    client.startMs = Math.max(client.plannedMs, client.nextMs);
    client.nextMs = client.startMs < durationMs ? client.startMs : Infinity;
    client.key = keyOf(lock.keys, share, random);
    client.tries = 1;
    if (client.startMs >= 0 && client.startMs < durationMs) started += 1;
  };
  const attempt = (client: Client): void => {
    const { nextMs: nowMs, key } = client;
    const leftMs = client.startMs + waitMs - nowMs;
    if (key === busyKeys || freeMs[key] <= nowMs) {
      client.nextMs += jobMsAt(lock, random()) + handOverMsOf(lock, random);
      freeMs[key] = client.nextMs;
      record(client.plannedMs, client.nextMs, outcomeIndex.succeeded);
      client.tries = 0;
    } else if (leftMs <= 1e-6) {
      record(client.plannedMs, nowMs, outcomeIndex.gaveUp);
      client.tries = 0;
    } else {
      client.nextMs += Math.min(leftMs, retry.delayMs(client.tries, random) ?? Infinity);
      client.tries += 1;
      retries += 1;
    }
  };

  for (;;) {
    const client = clients.reduce((first, one) => (one.nextMs < first.nextMs ? one : first));
    if (client.nextMs >= stopMs) break;
    if (client.tries === 0) begin(client);
    else attempt(client);
  }
  for (const client of clients) {
    if (client.tries > 0) record(client.plannedMs, stopMs, outcomeIndex.open);
    for (const ms of client.arrivals.missed(durationMs)) record(ms, stopMs, outcomeIndex.open);
  }
  return { log, started, retries };
}

export function modelledRun(lock: PollingLock, load: Load): RunResult {
  const { rateHz, rampToHz, durationMs } = load;
  const { log, started, retries } = runTestCase(lock, load);
  const points = Array.from({ length: durationMs / 1000 }, (_, at) => {
    return { tMs: 1000 * (at + 1), wantedHz: wantedHz(load, 1000 * at, 1000 * (at + 1)) } as SeriesPoint;
  });
  const [{ slots }] = log.list();
  const series = seriesOfCall(points, [{ call: null, slots, responseNs: null }], 1000, 1);
  const requests = requestsIn(slots);
  const perSecond = (count: number): number => (1000 * count) / durationMs;
  return run('single', {
    holdMs: lock.holdMs,
    ...(lock.holdSpread && { holdSpread: lock.holdSpread }),
    ttlMs: 5000,
    keys: lock.keys,
    keyChoice: 'zipf',
    workers,
    contenders: lock.clients,
    durationMs,
    load: { shape: lock.shape, targetHz: rateHz, achievedHz: perSecond(started), ...(rampToHz && { rampToHz }) },
    throughputHz: perSecond(series.reduce((sum, { grants }) => sum + grants, 0)),
    retry: lock.retry ?? defaultRetry,
    attempts: requests.asked,
    tries: requests.asked + retries,
    requests,
    series,
  });
}
