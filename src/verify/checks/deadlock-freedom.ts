/** Checks that a lock does not stay free for too long while contenders wait for it. */
import type { Check, CheckContext, Evidence, History, StallEvidence } from '../../contract/index.js';
import { GapFinder, type Gap } from './shared/gaps.js';
import { serversDown, type ServersDown } from './shared/servers-down.js';
import { because, evaluated, recordsMissing, sinceOpeningMs, undecided, counted } from './shared/verdict.js';
import { isFailover } from '../../rules/failover-runs.js';
import { longestClearMs } from '../../base/starvation.js';

const name = 'deadlock-freedom';
const busyMachineMs = 1000;

export default {
  name,
  help: 'if clients are waiting and nobody holds the lock, one of them soon acquires it',
  open(history, context) {
    // The fault `failover` has a verdict of its own about recovery, which only a threshold turns into a failure.
    if (history.faults.some(isFailover)) return null;
    const { claims } = context;
    const { windowNs, rows } = history;
    const limitMs = stallLimitMs(context, history);
    // Searches only within the measured time (`windowNs`), because lockbench stops the contenders afterwards.
    const watch = new GapFinder(history, { leastNs: limitMs * 1e6, windowNs });
    return {
      rows: (block) => watch.rows(block),
      close: () => {
        watch.close();
        const undecidedBy = (reason: Evidence) => undecided(name, claims.expires, reason);
        if (watch.longest === null) {
          const runMs = (windowNs[1] - windowNs[0]) / 1e6;
          if (runMs > limitMs) return evaluated(name, claims.expires, 0, rows.count, []);
          return undecidedBy(counted('run-ms', runMs, limitMs));
        }
        if (rows.count === 0 && context.isTtlDoubtful === true) return undecidedBy(because('nothing-granted'));
        const silent = Math.max(
          history.silentServers,
          history.unreachable.length,
          downDuring(watch.longest, history, context),
        );
        if (silent > claims.toleratesDown) return undecidedBy(counted('servers-silent', silent, claims.toleratesDown));
        const excuse = whyStallIsIgnored(history) ?? slowElection(watch.longest, history, context);
        if (excuse !== null) return undecidedBy(excuse);
        const failed = evaluated(name, claims.expires, 1, rows.count, [stallEvidence(history, context, watch.longest)]);
        return lackedCpu(watch.longest, history, context) ? { ...failed, excuse: because('no-cpu') } : failed;
      },
    };
  },
} satisfies Check;

/** Returns the number of servers that were down, if the rest of a gap is too short to count without that time. */
function downDuring(gap: Gap, history: History, context: CheckContext): number {
  const overlapNs = ({ fromNs, toNs }: ServersDown): number => Math.min(toNs, gap.toNs) - Math.max(fromNs, gap.fromNs);
  const tooMany = serversDown(history, context).filter(
    (down) => down.servers.length > context.claims.toleratesDown && overlapNs(down) > 0,
  );
  const restNs = tooMany.reduce((ns, down) => ns - overlapNs(down), gap.toNs - gap.fromNs);
  const counts = restNs < stallLimitMs(context, history) * 1e6 ? tooMany.map(({ servers }) => servers.length) : [];
  return Math.max(context.tooFar?.length ?? 0, ...counts);
}

/**
 * Returns how long a lock may stay free while contenders wait for it. The limit is lease + longest retry delay +
 * failover time + 1 s of tolerance. The failover time counts only in runs with faults.
 */
export function stallLimitMs(context: CheckContext, history: History): number {
  const failoverMs = history.faults.length > 0 ? (context.claims.recoversMs ?? 0) : 0;
  return healthyLimitMs(context, history) + failoverMs;
}

export function healthyLimitMs({ ttlMs, retryMaxMs }: CheckContext, history: History): number {
  return leaseMs(history, ttlMs) + retryMaxMs + busyMachineMs;
}

/**
 * Returns evidence if the servers never had a leader for long enough during a gap, otherwise null. The lock's time
 * starts again after each election, because a new leader renews all leases.
 */
export function slowElection(gap: Gap, history: History, context: CheckContext): Evidence | null {
  const periods = (history.leaderless ?? []).filter(({ fromNs, toNs }) => toNs > gap.fromNs && fromNs < gap.toNs);
  const limitMs = healthyLimitMs(context, history);
  let electedNs = gap.fromNs;
  let leaderlessNs = 0;
  for (const { fromNs, toNs } of periods) {
    if (fromNs - electedNs >= limitMs * 1e6) return null;
    leaderlessNs += toNs - fromNs;
    electedNs = toNs;
  }
  if (gap.toNs - electedNs >= limitMs * 1e6) return null;
  return counted('leaderless-ms', leaderlessNs / 1e6, limitMs);
}

/**
 * Returns true if the clients and the servers never had the CPU for long enough during a gap. The lock's time starts
 * again after each starved period, because a request that times out can leave a lease behind.
 */
export function lackedCpu(gap: Gap, history: History, context: CheckContext): boolean {
  const { starved = [], leaderless = [] } = history;
  return starved.length > 0 && longestClearMs(gap, [...starved, ...leaderless]) < healthyLimitMs(context, history);
}

function leaseMs({ longestLeaseMs = 0 }: History, ttlMs: number): number {
  return Math.max(ttlMs, longestLeaseMs);
}

/**
 * Looks for a cause of a stall that is not the lock's fault: lockbench itself was paused, or records are missing.
 * Returns null if there is no such cause.
 */
export function whyStallIsIgnored(history: History): Evidence | null {
  const { standstillMs } = history;
  if (standstillMs <= busyMachineMs) return recordsMissing(history);
  return counted('standstill-ms', standstillMs, busyMachineMs);
}

export function stallEvidence(
  history: History,
  { claims, ttlMs }: CheckContext,
  { key, fromNs, toNs }: Gap,
  down: readonly string[] = [],
): StallEvidence {
  return {
    kind: 'stall',
    key,
    fromMs: sinceOpeningMs(history, fromNs),
    untilMs: sinceOpeningMs(history, toNs),
    serversDown: down,
    toleratesDown: claims.toleratesDown,
    leaseMs: claims.expires ? leaseMs(history, ttlMs) : null,
  };
}
