/** Measures two stalls that short jobs and equal latencies hide: a backoff after a long wait, and a split vote. */
import type { CostName, Costs } from '../../../contract/index.js';
import { CostStage, roundTripMs, usualTtlMs, type CostSetup } from './cost-stage.js';

export type Stalls = Pick<Costs, 'values' | 'skipped' | 'sleepsThroughRelease'>;

interface Stall {
  readonly ms: number;
  readonly hasOpenCalls?: boolean;
  /** True if the waiter's first command after the release followed a timer that was already running. */
  readonly hasSlept?: boolean;
}

/** One stall, or the reason why there is none to measure. */
type Sample = Stall | { readonly why: string };
type Script = (stage: CostStage, seed: number) => Promise<Sample>;

const name = 'the-lock';
const [leastSeeds, mostSeeds] = [4, 12];
/** No further seed runs after this many commands. A lock that sends so many polls often, so its results vary little. */
const commandBudget = 3000;
const mostEvents = 30_000;
const [shortestJobMs, longestJobMs] = [3000, 6000];
/** Steps of this share spread any number of seeds evenly, and never fall in step with a retry delay. */
const goldenRatio = 0.618_034;

interface Timer {
  readonly startMs: number;
  readonly endMs: number;
}

/** Returns true if a waiter sent its next command at the end of a timer that was already running at the release. */
export function hasSleptThrough(releasedMs: number, sentMs: number, timers: readonly Timer[]): boolean {
  // Node.js rounds the delay of a timer to whole milliseconds.
  return timers.some(({ startMs, endMs }) => startMs <= releasedMs && Math.abs(endMs - sentMs) < 1);
}

async function handoffAfterLongWait(stage: CostStage, seed: number): Promise<Sample> {
  const [holder, waiter] = [await stage.start(), await stage.start()];
  const jobMs = Math.round(longestJobMs - (longestJobMs - shortestJobMs) * (((seed - 1) * goldenRatio) % 1));
  const { time } = stage.setup.world;
  const timers: Timer[] = [];
  time.onTimer = ({ delayMs }) => {
    if (time.current === waiter.process) timers.push({ startMs: time.nowMs, endMs: time.nowMs + delayMs });
  };
  let waiting: Promise<number | null> = Promise.resolve(null);
  const onEntered = (): void => void (waiting = stage.acquireOnce(waiter, name));
  const { leftMs } = await stage.job(holder, { name, jobMs, onEntered });
  const enteredMs = await waiting;
  if (enteredMs === null) return { why: 'it needs a lock that waits for at least 6 s, and this one gives up earlier' };
  if (enteredMs < leftMs) return { why: 'the lease expires during a job of 6 s' };
  const sent = stage.sent.filter(({ atMs }) => atMs <= enteredMs);
  const releasedMs = sent.findLast(({ process }) => process === holder.process)?.atMs ?? leftMs;
  const next = sent.find(({ process, atMs }) => process === waiter.process && atMs > releasedMs);
  const sentMs = (next?.atMs ?? Infinity) - roundTripMs / 2;
  return { ms: enteredMs - leftMs, hasSlept: hasSleptThrough(releasedMs, sentMs, timers) };
}

/** Starts clients together, each closer to another minority of the servers, and waits until one holds the lock. */
async function splitVote(stage: CostStage): Promise<Sample> {
  const clients = await Promise.all(stage.servers.slice(0, 3).map(() => stage.start()));
  // A first job loads the scripts, so that the vote is each client's next request.
  for (const [at, client] of clients.entries()) await stage.job(client, { name: `${name}-${at}`, jobMs: 1 });
  await stage.sleep(20 * roundTripMs);
  const startMs = stage.nowMs;
  stage.extraDelayMs = (process, server) => {
    const isNear = clients[server % clients.length].process === process;
    return isNear || stage.nowMs > startMs + 10 * roundTripMs ? 0 : 2 * roundTripMs;
  };
  let enteredMs = Infinity;
  const onEntered = (): void => void (enteredMs = Math.min(enteredMs, stage.nowMs));
  const jobs = Promise.all(clients.map((client) => stage.job(client, { name, jobMs: 1, onEntered })));
  // A lock that stays blocked counts with the time until here.
  const hasEnded = await Promise.race([
    stage.within(commandBudget, jobs),
    stage.sleep(3 * usualTtlMs).then(() => false),
  ]);
  return { ms: Math.min(enteredMs, stage.nowMs) - startMs, hasOpenCalls: !hasEnded };
}

/** Returns one stall for each seed, or the reason why a seed has none. */
async function sample(setup: CostSetup, script: Script): Promise<readonly Stall[] | string> {
  const stalls: Stall[] = [];
  let commands = 0;
  for (let seed = 1; seed <= (commands < commandBudget ? mostSeeds : leastSeeds); seed += 1) {
    const result = await CostStage.run(setup, { seed, mostEvents }, async (stage) => ({
      ...(await script(stage, seed)),
      sent: stage.sent.length,
    }));
    if (typeof result === 'string') return result;
    if ('why' in result) return result.why;
    if (result.hasOpenCalls === true) setup.forget(false);
    stalls.push(result);
    commands += result.sent;
  }
  return stalls;
}

export async function measureStalls(setup: CostSetup): Promise<Stalls> {
  const values: Partial<Record<CostName, readonly number[]>> = {};
  const skipped: Partial<Record<CostName, string>> = {};
  // The simulated processes of such a lock would share a connection, so its waits would mean nothing.
  if (setup.keepsConnection === true) return { values };
  const scripts = new Map<CostName, Script>([['cost.longWaitHandoff', handoffAfterLongWait]]);
  if (setup.facts.servers > 1 && setup.facts.isSharded !== true) scripts.set('cost.splitVote', splitVote);
  let wakeUp: Pick<Stalls, 'sleepsThroughRelease'> = {};
  for (const [cost, script] of scripts) {
    const stalls = await sample(setup, script);
    if (typeof stalls === 'string') {
      skipped[cost] = stalls;
      continue;
    }
    values[cost] = stalls.map(({ ms }) => Math.round(1000 * ms));
    if (cost === 'cost.longWaitHandoff')
      wakeUp = { sleepsThroughRelease: stalls.filter(({ hasSlept }) => hasSlept).length > stalls.length / 2 };
  }
  return { values, ...wakeUp, ...(Object.keys(skipped).length > 0 && { skipped }) };
}
