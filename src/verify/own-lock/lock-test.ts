/** Searches for bugs in a lock from a user's file. Uses simulated time if possible, and real time otherwise. */
import { ServerHosts } from '../../backends/open-servers.js';
import { addressOf } from '../../user-code/connections.js';
import { isEndlessLoop } from '../../user-code/endless-loops.js';
import { otherServersText } from '../../user-code/server-use.js';
import {
  LockbenchError,
  troubles as allTroubles,
  type Environment,
  type LockFinding,
  type LockTest,
  type Plan,
  type StrategyPlan,
} from '../../contract/index.js';
import { lockWords } from '../virtual-time/refusal.js';
import { simulate, strictRulesOf, type SimulationRequest } from '../virtual-time/simulate.js';
import { lockTestOf } from '../findings/lock-test.js';
import { Search, type SearchResult } from '../findings/search.js';
import { progressShower } from '../findings/search-progress.js';
import { errorText } from '../findings/words.js';
import { withEnvHint } from './env-hint.js';
import { lookAtLock } from './first-look.js';
import { RealRunner, type RealSetup } from '../real-time/real-runner.js';
import type { StoredLocks } from '../real-time/stored-locks.js';
import { createTables } from './tables.js';
import { backends } from '../../backends/registry.js';
import { rangeText, repeated, type TimeRange } from '../../base/time-range.js';
import { countOf } from '../../base/words.js';
import { commandLine } from '../../base/command-line.js';

const wallClockTime = { search: [10_000, 90_000], baseCases: [6000, 40_000] } as const;

/** Returns how long the bug search takes. It is short if it soon finds a bug, and long for a lock that polls often. */
export function lockTestTime(strategy: StrategyPlan, tests: 'search' | 'baseCases' = 'search'): TimeRange {
  if (strategy.env === undefined) return [0, 0];
  if (!suitsSimulatedClock(strategy)) return wallClockTime[tests];
  return tests === 'search' ? [3000, 30_000] : [500, 3000];
}

/** Returns false if it is known in advance that the lock must be tested on the wall clock. */
export function suitsSimulatedClock(strategy: StrategyPlan): boolean {
  return whyRealTime(strategy) === null && !['sentinel', 'redis-cluster'].includes(strategy.topology.kind);
}

/** Returns why the lock cannot run in simulated time. Null if no reason is known in advance. */
function whyRealTime({ file, backend }: StrategyPlan): string | null {
  if (backend !== 'redis') return `${backends[backend].product} cannot run on a simulated clock`;
  return file?.startsWith('exec:') === true ? 'a program cannot run on a simulated clock' : null;
}

/** Maximum number of test cases in real time, so that the search takes about a minute. */
const mostRealTestCases = 130;
/** The three runs of the fault `failover` take a minute by themselves, so their search in real time is short. */
const testCasesBeforeFailover = 22;

export interface LockTestRequest extends RealSetup {
  /** True to also measure the costs of the lock, such as the commands it sends. Default: false */
  readonly hasCosts?: boolean;
  /** True to also count how the costs grow. Default: false */
  readonly hasGrowth?: boolean;
  /** True if the findings are compared with those of another version. Default: false */
  readonly isCompared?: boolean;
  /** True to run only the base cases, and to inject no faults into them. Default: false */
  readonly isUnsearched?: boolean;
  onPhase?(text: string): void;
}

export async function testLock(request: LockTestRequest): Promise<LockTest> {
  if (request.isUnsearched !== true) return searchLock(request, testCasesPerTest());
  request.onPhase?.('running the base cases');
  return { ...(await searchLock({ ...request, onPhase: () => {} }, 0)), isUnsearched: true };
}

/** @param stories The number of test cases. Null for the usual search. */
async function searchLock(request: LockTestRequest, stories: number | null): Promise<LockTest> {
  const { strategy, signal, hasCosts = false, hasGrowth = false, isCompared = false, onPhase } = request;
  const [other] = (await lookAtLock(strategy)).servers;
  let reason = whyRealTime(strategy);
  // Do not simulate a lock that also connects to outside servers. Those connections could reach a simulated server.
  if (other !== undefined) reason ??= `a lock that connects to ${other.address} cannot run on a simulated clock`;
  if (reason === null)
    try {
      onPhase?.('injecting faults on a simulated clock');
      const { test } = await simulate({
        strategy,
        signal,
        hasCosts,
        hasGrowth,
        isCompared,
        onPhase,
        ...(stories === null ? {} : { stories }),
      });
      signal.throwIfAborted();
      return withServerNotes(test!, request, []);
    } catch (error) {
      if (!allowsFallback(error, signal)) throw error;
      // Only the user's own servers can be newer than those of the simulation.
      if (error.code === 'OLD_SERVER' && request.isExternal !== true) throw error;
      if (error.code === 'NO_REDIS')
        onPhase?.(`a faster test needs Redis on this machine. See: ${commandLine('doctor')}`);
      reason = error.code === 'OLD_SERVER' ? 'the Redis on this machine is too old for this lock' : lineOf(error);
    }
  onPhase?.(realTimePhase);
  const search = other === undefined && mayBeInDrill(request) ? testOnOwnServers : testInRealTime;
  const { test } = await search(request, { isCompared, onPhase, ...(stories === null ? {} : { stories }) });
  signal.throwIfAborted();
  return { ...test, findings: [...test.findings, { name: 'no-stories', isMistake: false, reason }] };
}

const lineOf = ({ message }: Error): string => errorText({ text: message, place: null });

function allowsFallback(error: unknown, signal: AbortSignal): error is LockbenchError {
  return error instanceof LockbenchError && error.code !== 'INTERNAL' && !isEndlessLoop(error) && !signal.aborted;
}

/** Returns true if the user can cause a failover. During the search, it would look like a bug of the lock. */
function mayBeInDrill({ isExternal = false, strategy: { backend, topology } }: LockTestRequest): boolean {
  return isExternal && backend === 'redis' && topology.replicas > 0;
}

/** Falls back to the servers of `request` if this machine has no Redis, or if the lock needs those servers. */
async function testOnOwnServers(request: LockTestRequest, options: RealOptions): ReturnType<typeof testInRealTime> {
  const { strategy, signal } = request;
  // With a short timer, a busy machine could start a failover.
  const topology = { ...strategy.topology, timerMs: 30_000 };
  try {
    return await withOwnServers({ ...strategy, topology }, { servers: 'process', image: '' }, (setup) =>
      testInRealTime({ ...setup, strategy, signal }, options),
    );
  } catch (error) {
    if (!allowsFallback(error, signal)) throw error;
    request.onPhase?.(
      `testing for bugs on your servers, so do not start a failover yet. Local servers cannot be used: ${lineOf(error)}`,
    );
    return testInRealTime(request, options);
  }
}

/** Returns the value of BENCH_STORIES, or null if it is not set. Throws if it is invalid. */
export function testCasesPerTest(): number | null {
  const text = process.env['BENCH_STORIES']?.trim() ?? '';
  if (text === '') return null;
  const count = Number(text.replace(/[,_ ](?=\d{3}(\D|$))/g, ''));
  if (Number.isSafeInteger(count) && count >= allTroubles.length) return count;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `BENCH_STORIES: got ${JSON.stringify(text)}, expected a whole number of at least ${allTroubles.length}`,
    'Remove this environment variable to inject each fault at every injection point.',
  );
}

export async function openStoredLocks({
  strategy,
  endpoints,
}: Pick<RealSetup, 'strategy' | 'endpoints'>): Promise<StoredLocks> {
  if (strategy.backend === 'redis')
    return (await import('../real-time/lock-keys.js')).LockKeys.open(strategy, endpoints);
  return strategy.backend === 'postgres' ? (await import('../real-time/lock-rows.js')).lockRows(endpoints[0]!) : {};
}

type RealOptions = Partial<
  Pick<SimulationRequest, 'stories' | 'story' | 'troubles' | 'kinds' | 'asked' | 'onPhase' | 'isCompared'>
>;

export const realTimePhase = 'injecting faults on the wall clock, which can take over a minute';

export async function testInRealTime(
  request: RealSetup,
  options: RealOptions,
): Promise<{ readonly test: LockTest; readonly result: SearchResult }> {
  const { strategy } = request;
  const { stories, story, troubles, kinds, asked = null, onPhase } = options;
  const { servers } = await lookAtLock(strategy);
  const others = servers.map(({ address }) => address);
  const stored = await openStoredLocks(request);
  const runner = new RealRunner(request, stored, servers, strictRulesOf(options));
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => stored.close?.());
  cleanUp.defer(() => runner.close());
  const countMoved = async (): Promise<number> => (await stored.countMoved?.()) ?? 0;
  const movedBefore = await countMoved();
  await runner.prepare().catch(async (error: unknown) => {
    if ((await countMoved()) > movedBefore) throw withMovedHint(error);
    throw await withEnvHint(withAdvice(error, strategy, others), strategy);
  });
  if (runner.slowdown > 1) {
    const time = repeated(wallClockTime[stories === 0 ? 'baseCases' : 'search'], runner.slowdown);
    const limit = countOf(request.endpoints[0].testConnections ?? 0, 'connection');
    request.onNote?.(
      `testing for bugs takes ${rangeText(time)}, because lockbench keeps to ${limit}, a quarter of those that are free on your PostgreSQL`,
    );
  }
  const search = new Search(runner, {
    stories: stories ?? (strategy.failover === undefined ? mostRealTestCases : testCasesBeforeFailover),
    isBrief: stories === undefined,
    ...(troubles === undefined ? {} : { troubles }),
    ...(kinds === undefined ? {} : { kinds }),
    isOnlyFaults: asked !== null,
    isCompared: options.isCompared === true,
    accepted: strategy.accepted ?? [],
    isOver: () => false,
    onProgress: progressShower(onPhase),
  });
  await (story === undefined ? search.run() : search.runOne(story)).catch((error: unknown) => {
    // If the user interrupts the search, keep the results so far.
    if (!request.signal.aborted) throw error;
  });
  const { learned, usedServers } = runner;
  const result = search.result();
  const words = [...lockWords(strategy), ...(strategy.backend === 'redis' ? ['--real-time'] : [])];
  const test = lockTestOf({ strategy, result, learned, usedServers, lockWords: words, asked });
  return { test: withServerNotes(test, request, others, runner.facts.serverName), result };
}

/** Names the answer MOVED in a BAD_PLUGIN error, because libraries hide it. Returns other errors unchanged. */
function withMovedHint(error: unknown): unknown {
  if (!(error instanceof LockbenchError) || error.code !== 'BAD_PLUGIN') return error;
  const hint =
    'The servers replied MOVED, because only one primary of a Redis Cluster stores a key. ' +
    'Use one client for the whole cluster, such as new Redis.Cluster(urls). For independent servers, use --topology quorum.';
  return new LockbenchError(error.code, error.message, hint, { cause: error });
}

const certificateHint =
  'With sslmode=require, the package pg verifies the certificate, unlike psql. Set NODE_EXTRA_CA_CERTS to the file with the CA certificate of the server, or use sslmode=no-verify.';

/** Adds a troubleshooting hint to a BAD_PLUGIN error. Returns other errors unchanged. */
function withAdvice(error: unknown, { backend }: StrategyPlan, others: readonly string[]): unknown {
  if (!(error instanceof LockbenchError) || error.code !== 'BAD_PLUGIN') return error;
  const changed = (message: string, hint: string): LockbenchError =>
    new LockbenchError(error.code, message, hint, { cause: error });
  if (others.length > 0) return changed(`${error.message}. Note that ${otherServersText(others)}`, error.hint);
  if (backend === 'postgres' && error.message.includes('no encryption'))
    return changed(error.message, `Add ?sslmode=require to --postgres, so that your lock uses TLS. ${certificateHint}`);
  if (backend === 'postgres' && /certificate/i.test(error.message)) return changed(error.message, certificateHint);
  return backend === 'postgres' && /(relation|function|schema) .* does not exist/.test(error.message)
    ? changed(
        error.message,
        `${error.hint}\nCreate the tables of your app with --sql FILE, or export a setup function from your adapter.`.trim(),
      )
    : error;
}

/** Starts temporary servers, creates any tables that the lock needs, and calls `use`. Stops the servers afterwards. */
export async function withOwnServers<T>(
  strategy: StrategyPlan,
  { servers, image }: Pick<Plan, 'servers' | 'image'>,
  use: (setup: Omit<RealSetup, 'signal'>, server: Environment['servers'][number]) => Promise<T>,
): Promise<T> {
  const keyPrefix = 'lockbench:';
  await using hosts = new ServerHosts({
    kind: servers === 'external' ? 'auto' : servers,
    image,
    persistence: 'none',
    keyPrefix,
  });
  const running = await (await hosts.hostFor(strategy.backend)).provision(strategy.topology);
  const { endpoints } = running;
  await createTables(strategy, endpoints);
  return await use({ strategy, endpoints, keyPrefix }, running.servers[0]!);
}

/**
 * Adds a warning to the result if the lock did not use all test servers.
 * @param others Addresses of the other servers that the lock connects to.
 */
function withServerNotes(
  test: LockTest,
  { strategy, endpoints }: RealSetup,
  others: readonly string[],
  server?: string,
): LockTest {
  const { usedServers: used } = test;
  const unused = endpoints.filter((_, at) => used?.includes(at) === false).map(addressOf);
  // With shards or replicas, unused servers are normal, because the client may connect to them later.
  const isPlain = ['single', 'quorum'].includes(strategy.topology.kind) && strategy.claims.isSharded !== true;
  const note: LockFinding | null =
    used?.length === 0
      ? { name: 'other-servers', isMistake: false, servers: others, ...(server === undefined ? {} : { server }) }
      : isPlain && unused.length > 0
        ? { name: 'unused-servers', isMistake: false, servers: unused }
        : null;
  return note === null ? test : { ...test, findings: [...test.findings, note] };
}
