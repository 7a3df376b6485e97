/**
 * Makes each call for two ids on servers of its own, and learns the locks on Redis from what the commands do. A lock is a key
 * that a script or SET NX creates, and that the same call deletes again.
 */
import { nowMs } from '../../base/clock.js';
import type { RedisLockKind } from '../../contract/index.js';
import { AppRunner } from '../simulation/app-runner.js';
import type { Step } from '../simulation/record.js';
import { effectItem } from '../simulation/rule/items.js';
import { CallServers, type CallsPlan } from '../simulation/servers.js';
import { withFallbacks } from '../simulation/fallbacks.js';
import { commandName, commonPattern, formOf, isDelete } from './commands.js';

/** Limits for the further tries of calls that have shown no lock. */
const [mostTurns, longestSearchMs] = [100, 8000];

const nameOf = ([verb, first]: readonly string[]): string => commandName(verb!.toLowerCase(), first, 'latin1');

function locksIn(steps: readonly Step[]): readonly RedisLockKind[] {
  return steps.flatMap(({ server, commands, access, result }, at): readonly RedisLockKind[] => {
    if (server !== 'Redis' || commands.length !== 1 || result === null) return [];
    const { change, isEmpty, value } = result;
    const isSetIfFree = access.verb === 'setnx' || (access.verb === 'set' && / NX$/i.test(access.target));
    if (typeof change !== 'object' && !(isSetIfFree && !isEmpty)) return [];
    const key = access.writes[0]!;
    const releasesIn = (step: Step): Step['commands'] =>
      step.result?.change === 'deleted' && step.access.writes[0] === key
        ? step.commands
        : step.commands.filter(([verb, first]) => isDelete(verb!) && first === Buffer.from(key).toString('latin1'));
    const release = steps.slice(at + 1).find((step) => releasesIn(step).length > 0);
    if (release === undefined) return [];
    const deleted = release.result?.isOfAllKeys === true ? release.access.writes : [];
    const isOfAllKeys = result.isOfAllKeys === true && access.writes.every((one) => deleted.includes(one));
    return (isOfAllKeys ? access.writes : [key]).map((one) => ({
      pattern: effectItem(one).source,
      take: nameOf(commands[0]!),
      success: formOf(value),
      release: nameOf(releasesIn(release)[0]!),
      // The TTL is read up to 1 ms after it was set, so 499 stands for 500.
      ttlMs: typeof change === 'object' && change.ttlMs > 0 ? change.ttlMs + Number(change.ttlMs % 10 === 9) : null,
      isOfAllKeys,
    }));
  });
}

/** Joins the locks that one call has taken for two ids. An id can be a word, so only two names show where it stands. */
function merged(first: readonly RedisLockKind[], second: readonly RedisLockKind[]): readonly RedisLockKind[] {
  const isSame = first.length === second.length && first.every(({ take }, at) => take === second[at]!.take);
  return isSame
    ? first.map((kind, at) => ({ ...kind, pattern: commonPattern(kind.pattern, second[at]!.pattern) }))
    : [...first, ...second];
}

export function learnLocks(
  plan: CallsPlan,
  ids: readonly number[],
  signal: AbortSignal,
): Promise<readonly RedisLockKind[]> {
  return withFallbacks(async (fallbacks) => {
    const servers = new CallServers(fallbacks, () => {});
    const appRunner = new AppRunner(plan, servers, signal);
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(() => servers.close());
    cleanUp.defer(() => appRunner.stage.endApps());
    await servers.start(plan);
    await appRunner.open(ids, { isLoadTest: true });
    // Otherwise, a job that outlasts its TTL would leave no key for the release to delete.
    if (servers.redis !== null) servers.redis.keepsKeys = true;
    const kinds: RedisLockKind[] = [];
    const locksOf = async (name: string, id: number, seed = 0): Promise<readonly RedisLockKind[]> => {
      const testCase = { calls: [{ name, id }], isOneProcess: true, switches: [], fault: null };
      return locksIn((await appRunner.runTestCase(testCase, { order: [0], seed })).steps);
    };
    const lockless: string[] = [];
    for (const name of appRunner.loaded.names) {
      const first = await locksOf(name, ids[0]!);
      const found = merged(first, ids.length > 1 ? await locksOf(name, ids[1]!) : first);
      kinds.push(...found);
      if (found.length === 0) lockless.push(name);
    }
    // A call can take its lock only by chance, or only for some ids.
    const untilMs = nowMs() + (kinds.length === 0 ? longestSearchMs : longestSearchMs / 10);
    const usesRedis = appRunner.stage.lines.some(({ gate }) => gate === servers.redis);
    for (let turn = 0; usesRedis && turn < mostTurns && lockless.length > 0 && nowMs() < untilMs; turn += 1) {
      const name = lockless.shift()!;
      const found = await locksOf(name, ids[turn % ids.length]!, turn + 1);
      kinds.push(...found);
      if (found.length === 0) lockless.push(name);
    }
    return [...new Map(kinds.map((kind) => [JSON.stringify(kind), kind])).values()];
  });
}
