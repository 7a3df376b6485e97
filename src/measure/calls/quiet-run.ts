/**
 * Makes each call once on servers of its own, and learns the locks on Redis from what the commands do. A lock is a key
 * that a script or SET NX creates, and that the same call deletes again.
 */
import type { RedisLockKind } from '../../contract/index.js';
import { Player } from '../../judge/calls/player.js';
import type { Step } from '../../judge/calls/record.js';
import { effectItem } from '../../judge/calls/rule/items.js';
import { CallServers, type CallsPlan } from '../../judge/calls/servers.js';
import { withClock } from '../../judge/calls/simulate-calls.js';
import { commandName, formOf } from './commands.js';

const nameOf = ([verb, first]: readonly string[]): string => commandName(verb!.toLowerCase(), first, 'latin1');

function locksIn(steps: readonly Step[]): readonly RedisLockKind[] {
  return steps.flatMap(({ server, commands, access, result }, at): RedisLockKind | [] => {
    if (server !== 'Redis' || commands.length !== 1 || result === null) return [];
    const { change, isEmpty, text } = result;
    const isSetIfFree = access.verb === 'setnx' || (access.verb === 'set' && / NX$/i.test(access.target));
    if (typeof change !== 'object' && !(isSetIfFree && !isEmpty)) return [];
    const key = access.writes[0]!;
    const [release] = steps
      .slice(at + 1)
      .flatMap((step) =>
        step.result?.change === 'deleted' && step.access.writes[0] === key
          ? step.commands
          : step.commands.filter(
              ([verb, first]) =>
                /^(del|unlink|getdel|delex|delifeq)$/i.test(verb!) && first === Buffer.from(key).toString('latin1'),
            ),
      );
    if (release === undefined) return [];
    return {
      pattern: effectItem(key).source,
      take: nameOf(commands[0]!),
      success: formOf(text.split(/[ ,]/)[0]),
      release: nameOf(release),
      // Up to 1 ms has passed since the script.
      ttlMs: typeof change === 'object' && change.ttlMs > 0 ? change.ttlMs + Number(change.ttlMs % 10 === 9) : null,
    };
  });
}

export function learnLocks(
  plan: CallsPlan,
  ids: readonly number[],
  signal: AbortSignal,
): Promise<readonly RedisLockKind[]> {
  return withClock(async (hasPreloadedClock) => {
    const servers = new CallServers();
    const player = new Player(plan, servers, signal);
    try {
      await servers.start(plan, hasPreloadedClock, () => {});
      await player.open(ids);
      const kinds: RedisLockKind[] = [];
      for (const name of player.loaded.names) {
        const story = { calls: [{ name, id: ids[0]! }], isOneProcess: true, switches: [], fault: null };
        kinds.push(...locksIn((await player.play(story)).steps));
      }
      return [...new Map(kinds.map((kind) => [JSON.stringify(kind), kind])).values()];
    } finally {
      await player.stage.endApps();
      await servers.close();
    }
  });
}
