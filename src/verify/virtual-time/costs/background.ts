/**
 * The conditions of `growth.ts` in which no caller waits for a command: a long job, the time after all releases, and the
 * time after waiters have given up. Each figure is the commands per second to one server, without the heartbeat that
 * the client sends anyway.
 */
import { usualTtlMs, type Client, type CostStage } from './cost-stage.js';
import { longestWaitMs, mostWaitCommands, patienceMs } from './growing-queues.js';
import { commandsIn, usualCause, type Reading, type Readings } from './readings.js';

/** A rate is known well enough after this many commands to each server. */
const mostCommands = 500;
const watchedMs = 30_000;
/** Time for a last attempt, and for the commands that clean up. */
const settleMs = 1000;
/** A heartbeat with random pauses can differ by this share between two counts. */
const heartbeatTolerance = 0.2;
/** A renewal is ordinary up to this many commands in the time of one lease. */
const ordinaryPerLease = 20;

/** Waits for `ms`, or less if the clients send many commands. */
async function watch(stage: CostStage, ms: number): Promise<void> {
  await stage.within(mostCommands * stage.servers.length, stage.sleep(ms));
}

async function rateOf(stage: CostStage, { process }: Client, ms: number): Promise<Reading> {
  const [from, fromMs] = [stage.sent.length, stage.nowMs];
  stage.isTraced = true;
  await watch(stage, ms);
  stage.isTraced = false;
  const sent = commandsIn(stage.sent.slice(from)).filter((one) => one.process === process);
  const seconds = Math.max(1, stage.nowMs - fromMs) / 1000;
  return { value: sent.length / stage.servers.length / seconds, cause: usualCause('sends', sent) };
}

function withoutHeartbeat(rate: Reading, heartbeat: Reading): Reading {
  const value = rate.value - heartbeat.value;
  if (value <= heartbeatTolerance * heartbeat.value) return { value: 0 };
  // The most frequent command is the cause only if it cannot be the heartbeat.
  return value > heartbeat.value ? { value, cause: rate.cause } : { value };
}

function leaseMsOf({ setup: { facts } }: CostStage): number {
  return facts.followsTtl ? usualTtlMs : facts.leaseMs;
}

/** Runs a job for each name, and returns the rate after the last lease would have ended. */
async function rateAfterJobs(stage: CostStage, client: Client, names: readonly string[]): Promise<Reading> {
  const { runsJobs, keptMs } = stage.setup.facts;
  stage.isTraced = false;
  for (const [at, name] of names.entries())
    await stage.job(client, { name, jobMs: 2, fails: runsJobs && at % 2 === 1 });
  await watch(stage, Math.min(longestWaitMs, Math.max(leaseMsOf(stage), keptMs)) + settleMs);
  return rateOf(stage, client, watchedMs);
}

function manyNames(length: number): readonly string[] {
  return Array.from({ length }, (_, at) => `name-${at}`);
}

export async function longJob(stage: CostStage, jobMs: number): Promise<Readings> {
  if (jobMs === 0) return { 'growth.longJob.commands': { value: 0 } };
  const client = await stage.start();
  const heartbeat = await rateAfterJobs(stage, client, ['first']);
  await stage.hold(client, { name: 'long', jobMs: jobMs + settleMs });
  const rate = withoutHeartbeat(await rateOf(stage, client, jobMs), heartbeat);
  const perLease = (rate.value * leaseMsOf(stage)) / 1000;
  return { 'growth.longJob.commands': { ...rate, isBounded: perLease <= ordinaryPerLease } };
}

export async function released(stage: CostStage, size: number): Promise<Readings> {
  if (size === 0) return { 'growth.released.commands': { value: 0 } };
  const client = await stage.start();
  const heartbeat = await rateAfterJobs(stage, client, ['first']);
  const rate = await rateAfterJobs(stage, client, manyNames(size));
  return { 'growth.released.commands': withoutHeartbeat(rate, heartbeat) };
}

export async function abandoned(stage: CostStage, size: number): Promise<Readings> {
  if (size === 0) return { 'growth.abandoned.commands': { value: 0 } };
  const [holder, waiter] = [await stage.start(), await stage.start()];
  stage.isTraced = false;
  const jobMs = 3 * longestWaitMs;
  /** Returns the rate while the locks are still held. Null if the waiters do not give up. */
  const rateAfterWaits = async (names: readonly string[]): Promise<Reading | null> => {
    for (const name of names) await stage.hold(holder, { name, jobMs, ttlMs: 2 * jobMs });
    const calls = Promise.all(names.map((name) => stage.tryOnce(waiter, name, patienceMs)));
    const haveGivenUp = Promise.race([
      calls.then((grants) => !grants.includes(true)),
      stage.sleep(longestWaitMs).then(() => false),
    ]);
    const haveEnded = await stage.within(mostWaitCommands * stage.servers.length * names.length, haveGivenUp);
    if (!haveEnded || !(await haveGivenUp)) return null;
    await watch(stage, settleMs);
    return rateOf(stage, waiter, usualTtlMs);
  };
  // The first waiter can start a heartbeat. If it leaves the process silent, further waiters are not needed.
  const heartbeat = await rateAfterWaits(['first']);
  if (heartbeat === null) return {};
  const rate = heartbeat.value === 0 ? heartbeat : await rateAfterWaits(manyNames(size));
  return rate === null ? {} : { 'growth.abandoned.commands': withoutHeartbeat(rate, heartbeat) };
}
