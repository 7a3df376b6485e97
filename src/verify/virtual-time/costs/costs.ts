/**
 * Measures the round trips, commands and waiting times of a lock in three cases: uncontended, with 8 competing clients,
 * and with one client that waits for a long time.
 */
import { median } from '../../../base/statistics.js';
import type { CostName, Costs, JobCommand, Origin } from '../../../contract/index.js';
import { request } from '../resp.js';
import {
  CostStage,
  withKeptConnections,
  roundTripMs,
  usualOrigin,
  type CostSetup,
  type JobTimes,
  type Sent,
} from './cost-stage.js';
import { findLeaks } from './leaks.js';
import { frequentCommands } from './readings.js';
import { measureStalls } from './stalls.js';
import { sum } from '../../../base/sum.js';

type Values = Partial<Record<CostName, number>>;

/** Waiting times vary most, so a test by ranks needs more seeds for them. */
const contendedSeeds = 12;

/** The workload for measuring a contended lock. `thinkMs` is a client's mean pause between two jobs. */
export const contention = { clients: 8, holdMs: 10, thinkMs: 120, jobsOfClient: 25 } as const;
const seeds = 8;
const mostEvents = 150_000;
/** Number of initial jobs that are not measured, because they load Lua scripts and fill connection pools. */
const warmUpJobs = 3;
const freeJobs = 10;
const longWaitMs = 2_000;
const name = 'the-lock';

/** The uncontended costs take a small fraction of the time that all costs take. */
export type CostScope = 'all' | 'uncontended';

export async function measureCosts(given: CostSetup, scope: CostScope = 'all'): Promise<Costs> {
  const setup = await withKeptConnections(given);
  const values: Partial<Record<CostName, number[]>> = {};
  let whyMissing: string | null = null;
  /**
   * Runs a test case once per random seed, and collects the measurements. Returns the result for the first seed.
   * Returns null if any run fails.
   */
  const measure = async <T extends { readonly values: Values }>(
    jitterMs: number,
    script: (stage: CostStage) => Promise<T>,
  ): Promise<T | null> => {
    const results: T[] = [];
    for (let seed = 1; seed <= (jitterMs === 0 ? seeds : contendedSeeds); seed += 1) {
      const result = await CostStage.run(setup, { seed, jitterMs, mostEvents }, (stage) => {
        stage.isTraced = seed === 1 && jitterMs === 0;
        return script(stage);
      });
      if (typeof result === 'string') return ((whyMissing ??= result), null);
      results.push(result);
    }
    for (const result of results)
      for (const [cost, value] of Object.entries(result.values))
        (values[cost as CostName] ??= []).push(Number(value.toFixed(3)));
    return results[0]!;
  };
  const free = await measure(0, freeLock);
  const commands = free?.commands ?? [];
  if (scope === 'uncontended') {
    whyMissing ??= 'only the uncontended costs were requested';
    return { values, whyMissing, commands, retry: null, waiterCommands: null, leaks: [] };
  }
  const busy = await measure(0.05, contended);
  const waiter = await measure(0, longWait);
  const leaks = await findLeaks(setup, true);
  if (typeof leaks === 'string') whyMissing ??= leaks;
  else values['cost.leaks'] = [sum(leaks, (leak) => leak.perThousandJobs)];
  const stalls = await measureStalls(setup);
  return {
    ...stalls,
    values: { ...values, ...stalls.values },
    whyMissing,
    commands,
    ...(busy?.givesUpAfterMs !== undefined && { givesUpAfterMs: busy.givesUpAfterMs }),
    retry: waiter?.retry ?? null,
    waiterCommands: waiter?.waiterCommands ?? [],
    leaks: typeof leaks === 'string' ? [] : leaks,
  };
}

function mean(values: readonly number[]): number {
  return sum(values) / Math.max(1, values.length);
}

function between(sent: readonly Sent[], fromMs: number, untilMs: number): readonly Sent[] {
  return sent.filter(({ atMs }) => atMs > fromMs && atMs <= untilMs);
}

/** Returns the time of each round trip. Commands that reach the server at the same time count as one round trip. */
function roundTripsOf(sent: readonly Sent[]): readonly number[] {
  return [...new Set(sent.map(({ atMs }) => atMs))];
}

async function freeLock(stage: CostStage): Promise<{ values: Values; commands: readonly JobCommand[] }> {
  const client = await stage.start();
  const jobs: (JobTimes & { readonly sent: readonly Sent[] })[] = [];
  for (let at = 0; at < warmUpJobs + freeJobs; at += 1) {
    const times = await stage.job(client, { name: stage.setup.facts.keptMs > 0 ? `${name}-${at}` : name, jobMs: 2 });
    // Waits for commands that are still in flight, because a lock may send its release without awaiting the reply.
    await stage.sleep(20 * roundTripMs);
    if (at >= warmUpJobs) jobs.push({ ...times, sent: between(stage.sent, times.askedMs, stage.nowMs) });
  }
  const each = (count: (job: (typeof jobs)[number]) => number): number => mean(jobs.map(count));
  const usual = jobs.toSorted((a, b) => a.sent.length - b.sent.length)[freeJobs / 2]!;
  return {
    values: {
      'cost.roundTrips': each(({ sent, askedMs, enteredMs }) => roundTripsOf(between(sent, askedMs, enteredMs)).length),
      'cost.releaseRoundTrips': each(
        ({ sent, leftMs, returnedMs }) => roundTripsOf(between(sent, leftMs, returnedMs)).length,
      ),
      'cost.acquire': each(({ askedMs, enteredMs }) => 1000 * (enteredMs - askedMs)),
      'cost.connections': each(({ sent }) => sent.filter(({ words }) => words === null).length),
      'cost.commands': each(({ sent }) => sent.filter(({ words }) => words !== null).length),
      'cost.bytes': each(({ sent }) => sent.map(({ words }) => (words ? request(...words) : '')).join('').length),
    },
    commands: usual.sent.flatMap(({ atMs, words, origin }) =>
      words === null
        ? []
        : {
            name: words[0]!.toUpperCase(),
            roundTrip: roundTripsOf(usual.sent).indexOf(atMs) + 1,
            isRelease: atMs > usual.leftMs,
            origin,
          },
    ),
  };
}

/** A request that gives up is counted, and then repeated, so that every lock runs the same jobs. */
async function contended(stage: CostStage): Promise<{ values: Values } & Pick<Costs, 'givesUpAfterMs'>> {
  const { clients, holdMs, thinkMs, jobsOfClient } = contention;
  const started = await Promise.all(Array.from({ length: clients }, () => stage.start()));
  const jobs: JobTimes[] = [];
  await Promise.all(
    started.map(async (client) => {
      const pauses = Array.from({ length: jobsOfClient }, () => thinkMs * (0.5 + client.random()));
      for (const pauseMs of pauses) {
        await stage.sleep(pauseMs);
        jobs.push(await stage.job(client, { name, jobMs: holdMs }));
      }
    }),
  );
  jobs.sort((a, b) => a.enteredMs - b.enteredMs);
  const waits = jobs.map(({ askedMs, enteredMs }) => enteredMs - askedMs).toSorted((a, b) => a - b);
  const handOvers = jobs.slice(1).flatMap(({ enteredMs }, at) => {
    const { leftMs } = jobs[at]!;
    return jobs.slice(at + 1).some(({ askedMs }) => askedMs < leftMs) ? Math.max(0, enteredMs - leftMs) : [];
  });
  // A job overtakes if it gets the lock before a client that asked earlier. Ignore differences of up to two round
  // trips.
  const overtakes = ({ askedMs }: JobTimes, at: number): boolean =>
    jobs.slice(at + 1).some((later) => later.askedMs < askedMs - 2 * roundTripMs);
  const refusalsMs = jobs.flatMap(({ refusedAfterMs }) => refusedAfterMs ?? []);
  return {
    ...(refusalsMs.length > 0 && { givesUpAfterMs: Number(median(refusalsMs).toPrecision(2)) }),
    values: {
      'cost.gaveUp': refusalsMs.length / jobs.length,
      'cost.wait': 1000 * waits[Math.floor(0.9 * waits.length)]!,
      'cost.handOver': 1000 * mean(handOvers),
      'cost.overtaking': jobs.filter(overtakes).length / jobs.length,
    },
  };
}

async function longWait(stage: CostStage): Promise<{ values: Values } & Pick<Costs, 'retry' | 'waiterCommands'>> {
  const { facts, world } = stage.setup;
  const [holder, waiter] = [await stage.start(), await stage.start()];
  const jobMs = facts.followsTtl ? longWaitMs : Math.min(longWaitMs, Math.round(0.8 * facts.leaseMs));
  const pauses: (Origin | null)[] = [];
  world.time.onTimer = (timer) => {
    const origin = world.time.current === waiter.process ? stage.origin() : null;
    if (origin !== null && timer.delayMs > 0) timer.onEnd = () => void pauses.push(origin);
  };
  const holding = stage.job(holder, { name, jobMs });
  await stage.sleep(0.05 * jobMs);
  const [{ askedMs }, { leftMs }] = await Promise.all([stage.job(waiter, { name, jobMs: 2 }), holding]);
  const sent = between(stage.sent, askedMs, leftMs).filter(({ process, words }) => process === waiter.process && words);
  const times = roundTripsOf(sent);
  const gaps = times.slice(1).map((atMs, at) => atMs - times[at]! - roundTripMs);
  const long = gaps.filter((ms) => ms > 0.1);
  // Estimates the retry delay: 0 for a busy loop, null if the client does not poll. A busy loop needs at least 20
  // retries, because a client that uses notifications also sends a few commands in a row.
  const ms = long.length > 0 && gaps.length < 20 * long.length ? median(long) : gaps.length >= 20 ? 0 : null;
  const origin = (ms === 0 ? null : usualOrigin(pauses)) ?? usualOrigin(sent.slice(-100).map((one) => one.origin));
  return {
    values: { 'cost.waiterCommands': (1000 * sent.length) / Math.max(1, leftMs - askedMs) },
    retry: ms === null ? null : { ms: Number(ms.toFixed(1)), origin },
    waiterCommands: frequentCommands(sent),
  };
}
