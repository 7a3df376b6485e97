/** Searches for the mistakes of a lock from a user's file: in virtual time if that is possible, and else in real time. */
import { addressOf } from '../base/connections.js';
import { isEndlessLoop } from '../base/endless-loops.js';
import { envAdvice, otherServersText } from '../base/server-use.js';
import { LockbenchError, troubles, type LockFinding, type LockTest } from '../contract/index.js';
import { simulate } from '../simulation/simulate.js';
import { lockTestOf } from '../stories/lock-test.js';
import { Search } from '../stories/search.js';
import { lookAtLock } from './first-look.js';
import { LockKeys } from './lock-keys.js';
import { RealPlayer, type RealSetup } from './real-player.js';

/** Usual duration in ms of a search in virtual time. */
export const lockTestMs = 5_000;
const realStories = 70;

export interface LockTestRequest extends RealSetup {
  /** Set to count what the lock costs, too. Default: false */
  readonly hasCosts?: boolean;
  onPhase?(text: string): void;
}

export async function testLock(request: LockTestRequest): Promise<LockTest> {
  const { strategy, signal, hasCosts = false, onPhase } = request;
  const stories = storiesPerTest();
  const [other] = (await lookAtLock(strategy)).servers;
  let reason = strategy.file!.startsWith('exec:') ? 'a program cannot run in virtual time' : null;
  // In virtual time, a lock could mistake a server of the story for its own one.
  if (other !== undefined) reason ??= `a lock that connects to ${other.address} cannot run in virtual time`;
  if (reason === null)
    try {
      onPhase?.('looking for mistakes in virtual time');
      const { test } = await simulate({ strategy, signal, hasCosts, ...(stories === null ? {} : { stories }) });
      signal.throwIfAborted();
      return withServerNotes(test!, request, []);
    } catch (error) {
      if (!(error instanceof LockbenchError) || error.code === 'INTERNAL' || isEndlessLoop(error) || signal.aborted)
        throw error;
      reason = error.message;
    }
  onPhase?.('looking for mistakes in real time (about 30 s)');
  const test = await testInRealTime(request, Math.min(stories ?? realStories, 10 * realStories));
  return { ...test, findings: [...test.findings, { name: 'no-stories', isMistake: false, reason }] };
}

function storiesPerTest(): number | null {
  const text = process.env['BENCH_STORIES']?.trim() ?? '';
  if (text === '') return null;
  const count = Number(text.replace(/[,_ ](?=\d{3}(\D|$))/g, ''));
  if (Number.isSafeInteger(count) && count >= troubles.length) return count;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `BENCH_STORIES: got ${JSON.stringify(text)}, expected a whole number of at least ${troubles.length}`,
    'Remove this environment variable to try each fault at each step.',
  );
}

export async function testInRealTime(request: RealSetup, stories: number): Promise<LockTest> {
  const { strategy, endpoints } = request;
  const keys = await LockKeys.open(strategy, endpoints);
  const player = new RealPlayer(request, keys);
  const others = async (): Promise<readonly string[]> =>
    (await lookAtLock(strategy)).servers.map(({ address }) => address);
  try {
    await player.prepare().catch(async (error: unknown) => {
      const servers = await others();
      if (!(error instanceof LockbenchError) || error.code !== 'BAD_PLUGIN' || servers.length === 0) throw error;
      throw new LockbenchError(
        error.code,
        `${error.message}. Note that ${otherServersText(servers)}`,
        `${envAdvice}.`,
        { cause: error },
      );
    });
    const search = new Search(player, { stories, isOver: () => false, onProgress() {} });
    await search.run();
    const { learned, usedServers } = player;
    return withServerNotes(
      lockTestOf({ strategy, result: search.result(), learned, usedServers, lockWords: null, asked: null }),
      request,
      await others(),
    );
  } finally {
    await player.close();
    await keys.close();
  }
}

/** `others`: the addresses of the lock's own servers. */
function withServerNotes(test: LockTest, { strategy, endpoints }: RealSetup, others: readonly string[]): LockTest {
  const { usedServers: used } = test;
  const unused = endpoints.filter((_, at) => used?.includes(at) === false).map(addressOf);
  // A client of a cluster or of a primary with replicas can connect to the other servers later.
  const isPlain = ['single', 'quorum'].includes(strategy.topology.kind);
  const note: LockFinding | null =
    used?.length === 0
      ? { name: 'other-servers', isMistake: false, servers: others }
      : isPlain && unused.length > 0
        ? { name: 'unused-servers', isMistake: false, servers: unused }
        : null;
  return note === null ? test : { ...test, findings: [...test.findings, note] };
}
