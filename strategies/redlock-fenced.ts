/**
 * Redlock with fencing tokens, which are numbers that grow with each grant. Each Redis server counts the grants, and
 * the highest count is the new token. Servers with a lower count are then updated. If the servers lose their data, the
 * tokens can start from 1 again. Source: Kleppmann, "How to do distributed locking"; antirez, "Is Redlock safe?".
 */
import type { Guarantees, LockSession, LockStrategy, Topology } from '../src/contract/index.js';
import { fenceSuffix, raiseFence, raiseFenceCommand, takeWithFence, takeWithFenceCommand } from './shared/fences.js';
import { ownerCommands, type ReleaseOptions } from './shared/owner-commands.js';
import { compareAndDelete, compareAndExpire } from './shared/scripts.js';
import redlock, { RedlockSession, type RedlockOptions, type Taken } from './redlock.js';
import { checkSeveralKeys } from './shared/hash-slots.js';

class FencedSession extends RedlockSession {
  protected override async take(key: string, token: string, ttlMs: number): Promise<Taken> {
    const counts: number[] = [];
    const tally = await this.vote(takeWithFenceCommand(key, token, ttlMs), (reply) => {
      if (Number(reply) > 0) counts.push(Number(reply));
      return Number(reply) > 0;
    });
    if (tally.yes < this.quorum) return tally;
    const highest = Math.max(...counts);
    const fence = BigInt(highest);
    if (counts.filter((count) => count === highest).length >= this.quorum) return { ...tally, fence };
    return { ...(await this.vote(raiseFenceCommand(key, token, highest), (reply) => reply === 1)), fence };
  }
}

/**
 * Returns the lock's guarantees: those of Redlock, plus fencing tokens.
 * Doubles `nodeTimeout` in the calculation, because getting this lock can take two round trips.
 */
function guarantees(options: RedlockOptions, topology: Topology): Guarantees {
  const guarantees = redlock.guarantees({ ...options, nodeTimeout: 2 * options.nodeTimeout }, topology);
  if ('refused' in guarantees) return guarantees;
  return { ...guarantees, claims: { ...guarantees.claims, fences: guarantees.claims.exclusion } };
}

export default {
  name: 'redlock-fenced',
  help: 'like redlock, but each acquire also returns a fencing token',
  backend: 'redis',
  topology: 'quorum',
  options: redlock.options,
  scripts: [takeWithFence, raiseFence, compareAndDelete, compareAndExpire],
  check: checkSeveralKeys,
  redisKeys: { standingSuffixes: [fenceSuffix] },
  guarantees,
  open: async (nodes, env, options): Promise<LockSession> =>
    new FencedSession(nodes, env, options, await ownerCommands(nodes, options, options.nodeTimeout, env)),
} satisfies LockStrategy<'redis', RedlockOptions & ReleaseOptions>;
