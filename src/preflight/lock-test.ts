/** Tests a lock from a user's file before it is measured. Mistakes are reported only if a second test confirms them. */
import type { NodeEndpoint } from '../backends/shared/endpoint.js';
import { addressOf } from '../base/connections.js';
import { envAdvice, otherServersText } from '../base/server-use.js';
import {
  isBreak,
  LockbenchError,
  troubles,
  type LockFinding,
  type LockTest,
  type StrategyPlan,
} from '../contract/index.js';
import { lockWords } from '../simulation/refusal.js';
import { simulate, StorySupply } from '../simulation/simulate.js';
import { ClientProcess } from './client-process.js';
import { LockKeys } from './lock-keys.js';
import type { ClientSetup } from './protocol.js';
import { Trial, type TrialResult } from './trial.js';

/** Usual duration in ms of the test of a lock without mistakes. */
export const lockTestMs = 5_000;
const maxTrials = 3;
const usualStories = 330;
const shortestTtlMs = 1_000;
/**
 * If a client was blocked for a longer share of the TTL, the lock may have lost its lease because of that. The next trial
 * then uses longer TTLs.
 */
const maxBlockedShare = 0.3;

export interface LockTestRequest extends ClientSetup {
  readonly strategy: StrategyPlan;
  readonly endpoints: readonly NodeEndpoint[];
  /** Begins the names of all locks of the test. */
  readonly keyPrefix: string;
  readonly signal: AbortSignal;
  /** Called before the stories in virtual time are played. */
  onStories?(count: number): void;
}

interface DoneTrial extends TrialResult {
  readonly ttlMs: number;
  readonly blockedMs: number;
  readonly connected: readonly string[];
  readonly hasUnseenCode: boolean;
}

export async function testLock(request: LockTestRequest): Promise<LockTest> {
  const { strategy, endpoints, signal } = request;
  const stories = storiesPerTest();
  const keys = await LockKeys.open(strategy, endpoints);
  try {
    const trials: DoneTrial[] = [];
    while (trials.length < maxTrials && !isClear(trials)) {
      signal.throwIfAborted();
      const disturbed = trials.filter((trial) => !isCalm(trial)).length;
      trials.push(await runTrial(request, keys, trials.length + 1, shortestTtlMs * (disturbed + 1)));
    }
    const test = conclude(trials, endpoints, strategy);
    const story = await findStory(request, test, stories);
    return story === null ? test : { ...test, findings: [story, ...test.findings] };
  } finally {
    await keys.close();
  }
}

function storiesPerTest(): number {
  const text = process.env['BENCH_STORIES']?.trim() ?? '';
  const count = text === '' ? usualStories : Number(text.replace(/[,_ ](?=\d{3}(\D|$))/g, ''));
  if (Number.isSafeInteger(count) && count >= troubles.length) return count;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `BENCH_STORIES: got ${JSON.stringify(text)}, expected a whole number of at least ${troubles.length}, which is one story for each trouble`,
    `Remove this environment variable to play ${usualStories} stories.`,
  );
}

/**
 * Plays stories with the lock in virtual time, to find mistakes that need a certain moment. Their number is fixed, so that
 * a slow machine finds the same. Returns null if the lock did not break.
 */
async function findStory(
  { strategy, signal, onStories }: LockTestRequest,
  { findings, usedServers: used }: LockTest,
  stories: number,
): Promise<LockFinding | null> {
  // A lock that uses other servers than it should would not find them in the simulation.
  const isPossible = used?.length === strategy.topology.nodes;
  if (!isPossible || findings.some(({ isMistake }) => isMistake)) return null;
  onStories?.(stories);
  const request = { strategy, supply: new StorySupply(1, stories), signal, onProgress() {} };
  try {
    const { found } = await simulate(request);
    if (found === null) return null;
    const { events: _, drawing: __, ...story } = found;
    return {
      name: 'story',
      isMistake: isBreak(found),
      story,
      lockWords: lockWords(strategy),
    };
  } catch (error) {
    if (!(error instanceof LockbenchError)) throw error;
    // Stories are not made for Sentinel and Cluster, so nobody misses them there.
    return error.code === 'BAD_ARGUMENT' ? null : { name: 'no-stories', isMistake: false, reason: error.message };
  }
}

function isCalm({ blockedMs, ttlMs }: DoneTrial): boolean {
  return blockedMs <= maxBlockedShare * ttlMs;
}

/** One trial without a mistake is enough. A mistake must be found twice. */
function isClear(trials: readonly DoneTrial[]): boolean {
  const calm = trials.filter(isCalm);
  return calm.some(({ findings }) => !findings.some(({ isMistake }) => isMistake)) || confirmed(calm).length > 0;
}

function confirmed(trials: readonly DoneTrial[]): readonly LockFinding[] {
  const mistakes = trials.flatMap(({ findings }) => findings.filter(({ isMistake }) => isMistake));
  return mistakes.filter(({ name }, at) => mistakes.findIndex((one) => one.name === name) < at);
}

function conclude(
  trials: readonly DoneTrial[],
  endpoints: readonly NodeEndpoint[],
  { topology }: StrategyPlan,
): LockTest {
  const calm = trials.filter(isCalm);
  const last = (calm.at(-1) ?? trials.at(-1))!;
  const mistakes = confirmed(calm).filter(({ name }, at, all) => all.findIndex((one) => one.name === name) === at);
  const notes = last.findings.filter(({ isMistake }) => !isMistake);
  const hasOpenMistake = mistakes.length === 0 && last.findings.some(({ isMistake }) => isMistake);
  const seen = usedServers(last.connected, endpoints);
  const used = last.hasUnseenCode && seen.length < topology.nodes ? null : seen;
  const isPlain = topology.kind === 'single' || topology.kind === 'quorum';
  return {
    ttlMs: last.ttlMs,
    findings: [...serverNotes(used, isPlain, last.connected, endpoints), ...mistakes, ...notes],
    untested: hasOpenMistake || calm.length === 0 ? ['long-jobs', ...last.untested] : last.untested,
    renews: last.renews,
    keyParts: last.keyParts,
    standingSuffixes: last.standingSuffixes,
    usedServers: used,
  };
}

function usedServers(connected: readonly string[], endpoints: readonly NodeEndpoint[]): readonly number[] {
  return endpoints.flatMap((endpoint, at) => (connected.includes(addressOf(endpoint)) ? at : []));
}

function serverNotes(
  used: readonly number[] | null,
  isPlain: boolean,
  connected: readonly string[],
  endpoints: readonly NodeEndpoint[],
): readonly LockFinding[] {
  if (used === null) return [];
  if (used.length === 0) return [{ name: 'other-servers', isMistake: false, servers: connected }];
  const unused = endpoints.filter((_, at) => !used.includes(at));
  return isPlain && unused.length > 0
    ? [{ name: 'unused-servers', isMistake: false, servers: unused.map(addressOf) }]
    : [];
}

async function runTrial(request: LockTestRequest, keys: LockKeys, number: number, ttlMs: number): Promise<DoneTrial> {
  const { signal, file, keyPrefix } = request;
  const start = (): ClientProcess => new ClientProcess(request, ttlMs);
  const [near, far, doomed] = [start(), start(), start()];
  const kill = (): void => void Promise.all([near, far, doomed].map((client) => client.kill()));
  signal.addEventListener('abort', kill);
  try {
    const [opened] = await Promise.all([near.open(), far.open(), doomed.open()]);
    const trial = new Trial(
      { ...opened, near, far, doomed, keys, keyPrefix: `${keyPrefix}test${number}-` },
      file,
      ttlMs,
    );
    const result = await trial.run();
    const reports = await Promise.all([near.report(), far.report()]);
    return {
      ...result,
      ttlMs,
      blockedMs: Math.max(...reports.map(({ blockedMs }) => blockedMs)),
      connected: [...new Set(reports.flatMap(({ connected }) => connected))],
      hasUnseenCode: reports.some(({ hasUnseenCode }) => hasUnseenCode),
    };
  } catch (error) {
    throw near.refusal ?? far.refusal ?? doomed.refusal ?? (await withServers(error, near, request.endpoints));
  } finally {
    signal.removeEventListener('abort', kill);
    await Promise.all([near, far, doomed].map((client) => client.kill()));
  }
}

/** Adds to an error that the lock connects to other servers, because this is the most likely cause. */
async function withServers(
  error: unknown,
  client: ClientProcess,
  endpoints: readonly NodeEndpoint[],
): Promise<unknown> {
  const { connected } = await client.report().catch(() => ({ connected: [] }));
  if (!(error instanceof LockbenchError) || connected.length === 0 || usedServers(connected, endpoints).length > 0)
    return error;
  const where = otherServersText(connected);
  return new LockbenchError(error.code, `${error.message}. Note that ${where}`, `${envAdvice}.`, { cause: error });
}
