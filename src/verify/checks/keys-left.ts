/**
 * Checks that no keys remain on the servers after all locks have been released. A remaining key blocks its lock until
 * the TTL ends.
 */
import { rowFlags, type Check, type History } from '../../contract/index.js';
import { healthyLimitMs, slowElection } from './deadlock-freedom.js';
import { because, evaluated, recordsMissing, undecided } from './shared/verdict.js';

const maxEvidence = 5;
/** New workers can starve each other for this long, while V8 compiles their code. */
const coldStartMs = 1500;

export default {
  name: 'keys-left',
  help: 'no lock keys remain on the servers after all clients have released their locks',
  open(history, context) {
    const { keysLeft, unreachable, counters } = history;
    if (keysLeft === null) return null;
    const claimed = context.claims.ownerRelease;
    let hasCrashed = false;
    return {
      rows: ({ count, flags }) => {
        for (let row = 0; row < count; row += 1) hasCrashed ||= (flags[row] & rowFlags.open) !== 0;
      },
      close: () => {
        const left = keysLeft.length > 0 ? [because('keys-left', keysLeft.slice(0, maxEvidence))] : [];
        // If a worker crashed, it could not release its locks. Keys that remain on the servers are then no proof of a
        // bug in the lock.
        const missing = recordsMissing(history);
        if (missing !== null) return undecided(this.name, claimed, missing);
        if (left.length === 0 && unreachable.length > 0)
          return undecided(this.name, claimed, because('no-answer', unreachable));
        if (left.length > 0 && hasCrashed) return undecided(this.name, claimed, because('worker-killed'));
        if (left.length > 0 && history.hasWaiters === true)
          return undecided(this.name, claimed, because('still-waiting'));
        // A new leader renews all sessions, also those that their clients have given up.
        const [openNs, closeNs] = history.windowNs;
        const lastSeconds = {
          key: 0,
          fromNs: Math.max(openNs, closeNs - healthyLimitMs(context, history) * 1e6),
          toNs: closeNs,
        };
        const hadElection = history.leaderless?.some(({ toNs }) => toNs > lastSeconds.fromNs) === true;
        const election = left.length > 0 && hadElection ? slowElection(lastSeconds, history, context) : null;
        if (election !== null) return undecided(this.name, claimed, election);
        const result = evaluated(this.name, claimed, keysLeft.length, counters.attempts, left);
        return left.length > 0 && hadStarvedTimeouts(history) ? { ...result, excuse: because('no-cpu') } : result;
      },
    };
  },
} satisfies Check;

/** A request that times out can leave its key, so timeouts on a starved machine say nothing about the lock. */
function hadStarvedTimeouts({ starved = [], silentServers, counters }: History): boolean {
  const isLasting = starved.some(({ fromNs, toNs }) => toNs - fromNs > coldStartMs * 1e6);
  return isLasting && silentServers + counters.unknown + counters.releaseUnknown > 0;
}
