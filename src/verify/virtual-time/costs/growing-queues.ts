/** The conditions of `growth.ts` in which clients wait: many waiters, a late waiter, and waiters that give up. */
import { tracedProcesses, type Client, type CostStage, type JobTimes } from './cost-stage.js';
import { commandsIn, usualCause, type Reading, type Readings } from './readings.js';
import { sum } from '../../../base/sum.js';
import { shownNames } from '../../../base/outside-data.js';

const name = 'the-lock';
const jobMs = 10;
const mostCommands = 12_000;

/** Returns the command after which a client has sent nothing for a long time, although the lock was free. */
function sleptAfter(stage: CostStage, { process }: Client, leftMs: number, enteredMs: number): Reading['cause'] {
  const sent = commandsIn(stage.sent).filter((one) => one.process === process && one.atMs <= enteredMs);
  const at = sent.findLastIndex(
    ({ atMs }, i) => (sent[i + 1]?.atMs ?? atMs) - Math.max(atMs, leftMs) > (enteredMs - leftMs) / 2,
  );
  return usualCause('sleeps', [sent[at]]);
}

export function waiters(kind: 'waiters' | 'localWaiters'): (stage: CostStage, size: number) => Promise<Readings> {
  return async (stage, size) => {
    // The time for which such a lock stays taken hides all waiting.
    if (stage.setup.facts.keptMs > 0) return {};
    const processes = await Promise.all(Array.from({ length: kind === 'waiters' ? size : 1 }, () => stage.start()));
    await stage.job(processes[0], { name, jobMs });
    const from = stage.sent.length;
    const jobs: (JobTimes & { readonly client: Client })[] = [];
    const all = Array.from({ length: size }, async (_, at) => {
      const client = processes[at % processes.length];
      await stage.sleep((at * jobMs) / size);
      jobs.push({ client, ...(await stage.job(client, { name, jobMs })) });
    });
    const isAtLeast = !(await stage.within(mostCommands * stage.servers.length, Promise.all(all)));
    const sent = commandsIn(stage.sent.slice(from));
    jobs.sort((a, b) => a.enteredMs - b.enteredMs);
    const gaps = jobs.slice(1).map((next, at) => ({ ...next, freeMs: jobs[at].leftMs }));
    const lengthOf = ({ enteredMs, freeMs }: (typeof gaps)[number]): number => Math.max(0, enteredMs - freeMs);
    const [worst] = gaps
      .filter(({ client }) => client.process.number <= tracedProcesses)
      .sort((a, b) => lengthOf(b) - lengthOf(a));
    const meanMs = sum(gaps, (gap) => lengthOf(gap)) / Math.max(1, gaps.length);
    // In one process, the commands of the waiters cannot be told apart.
    const slept =
      worst && kind === 'waiters' && lengthOf(worst) >= meanMs / 2
        ? sleptAfter(stage, worst.client, worst.freeMs, worst.enteredMs)
        : undefined;
    return {
      [`growth.${kind}.commands`]: { value: sent.length / size, isAtLeast, cause: usualCause('sends', sent) },
      [`growth.${kind}.idle`]: {
        value: 1000 * meanMs,
        cause: usualCause('blocks', stage.blockers) ?? slept,
      },
    };
  };
}

/** A waiter asks this long before the release. */
const earlyMs = 10;
/** A lock can need several requests until its waiter listens for the release. Each of them is the late one once. */
const firstRequests = 5;

/** Finds a lost wake-up: the release happens while a waiter is between two of its requests. */
export async function lateWaiter(stage: CostStage, lateMs: number): Promise<Readings> {
  if (stage.setup.facts.keptMs > 0) return {};
  const [holder, waiter] = [await stage.start(), await stage.start()];
  const meet = async (lock: string, lateRequest: number): Promise<Reading> => {
    const { promise: entered, resolve: onEntered } = Promise.withResolvers<void>();
    const holding = stage.job(holder, { name: lock, jobMs: 5 * earlyMs, onEntered });
    await entered.then(() => stage.sleep(4 * earlyMs));
    stage.delayAnswer(waiter.process, lateRequest, lateMs);
    const [{ leftMs }, { enteredMs }] = await Promise.all([holding, stage.job(waiter, { name: lock, jobMs: 2 })]);
    return { value: 1000 * Math.max(0, enteredMs - leftMs), cause: sleptAfter(stage, waiter, leftMs, enteredMs) };
  };
  // The first meeting opens the connections on which the waiter listens.
  await meet('first', Infinity);
  const all: Reading[] = [];
  for (let request = 0; request < firstRequests; request += 1) all.push(await meet(`late-${request}`, request));
  return { 'growth.lateWaiter.idle': all.sort((a, b) => b.value - a.value)[0] };
}

/** The time that a waiter may wait, if the lock takes that time from its caller. */
export const patienceMs = 500;
/** A lock whose waiters have not given up after this time or this number of commands counts as one that never does. */
export const [longestWaitMs, mostWaitCommands] = [65_000, 2000];

export async function quitters(stage: CostStage, size: number): Promise<Readings> {
  const { followsTtl, leaseMs, renewal, keptMs } = stage.setup.facts;
  if (keptMs > 0) return {};
  const [holder, next] = [await stage.start(), await stage.start()];
  const others = await Promise.all(Array.from({ length: size }, () => stage.start()));
  await stage.job(next, { name: 'first', jobMs });
  const holdMs = followsTtl || renewal !== null ? longestWaitMs : 0.8 * leaseMs;
  /** Returns the wait of the next client in ms. Null if the waiters do not give up. */
  const waitAfter = async (
    lock: string,
    quitting: readonly Client[],
    onFree = (): void => {},
  ): Promise<number | null> => {
    const held = await stage.hold(holder, {
      name: lock,
      jobMs: holdMs,
      ttlMs: followsTtl ? 2 * longestWaitMs : leaseMs,
    });
    const calls = Promise.all(quitting.map((client) => stage.tryOnce(client, lock, patienceMs)));
    const haveEnded = await stage.within(mostWaitCommands * stage.servers.length * (quitting.length || 1), calls);
    if (!haveEnded || (await calls).includes(true)) return null;
    await held.release();
    onFree();
    const { askedMs, enteredMs } = await stage.job(next, { name: lock, jobMs });
    return enteredMs - askedMs;
  };
  // One waiter shows cheaply whether this lock ever gives up.
  if (size > 0 && (await waitAfter('trial', others.slice(0, 1))) === null) return {};
  const from = stage.sent.length;
  const keysNow = (): string[] => stage.servers[0].keys().map((key) => key.name);
  let keys: readonly string[] = [];
  const waitMs = await waitAfter(name, others, () => (keys = keysNow().filter((key) => key.includes(name))));
  if (waitMs === null) return {};
  const sent = stage.sent.slice(from).filter(({ process }) => others.some((one) => one.process === process));
  // The keys that the waiters have left are the cause only if the wait is short without them.
  const flush = (): void => stage.servers.forEach((server) => server.call('FLUSHALL'));
  const isProven =
    keys.length > 0 && waitMs > 50 && ((await waitAfter('cleaned', others, flush)) ?? Infinity) < waitMs / 5;
  const cause = isProven ? usualCause('leaves', sent) : undefined;
  const shortest = keys.toSorted((a, b) => a.length - b.length).slice(0, 1);
  return {
    'growth.quitters.wait': {
      value: 1000 * waitMs,
      cause: cause && { ...cause, keys: shownNames(shortest, { names: RegExp.escape(name), label: 'NAME' }) },
    },
  };
}
