/**
 * Checks that contenders still get the lock while some servers are down. Ignores times in which more servers are down
 * than the lock design can tolerate.
 */
import type { Check, CheckContext, Evidence, History } from '../../contract/index.js';
import { whyStallIsIgnored, lackedCpu, slowElection, stallEvidence, stallLimitMs } from './deadlock-freedom.js';
import { GapFinder } from './shared/gaps.js';
import { serversDown, type ServersDown as Outage } from './shared/servers-down.js';
import { because, evaluated, undecided, counted } from './shared/verdict.js';

export default {
  name: 'availability',
  help: 'clients can acquire the lock while servers are down, up to the number that the lock claims to tolerate',
  open(history, context) {
    const { toleratesDown } = context.claims;
    const outages = serversDown(history, context);
    if (toleratesDown === 0 || outages.length === 0) return null;
    const limitMs = stallLimitMs(context, history);
    const tolerated = mergeAdjacent(outages.filter(({ servers }) => servers.length <= toleratesDown));
    const checked = tolerated.filter(({ fromNs, toNs }) => toNs - fromNs > limitMs * 1e6);
    if (checked.length === 0)
      return { close: () => undecided(this.name, true, whyNotChecked(outages, context, limitMs)) };
    const watches = checked.map(
      ({ fromNs, toNs }) => new GapFinder(history, { leastNs: limitMs * 1e6, windowNs: [fromNs, toNs] }),
    );
    return {
      rows: (block) => watches.forEach((watch) => watch.rows(block)),
      close: () => {
        const doubts: Evidence[] = [];
        const stalls = watches.flatMap((watch, at) => {
          watch.close();
          if (watch.longest === null) return [];
          const doubt =
            slowElection(watch.longest, history, context) ?? othersSilent(checked[at], outages, history, context);
          if (doubt === null) return stallEvidence(history, context, watch.longest, checked[at].servers);
          doubts.push(doubt);
          return [];
        });
        if (stalls.length === 0 && doubts.length > 0) return undecided(this.name, true, doubts[0]);
        const excuse = whyStallIsIgnored(history);
        if (stalls.length > 0 && excuse !== null) return undecided(this.name, true, excuse);
        const result = evaluated(this.name, true, stalls.length, checked.length, stalls);
        const isStarved = watches.every(({ longest }) => longest === null || lackedCpu(longest, history, context));
        return stalls.length > 0 && isStarved ? { ...result, excuse: because('no-cpu') } : result;
      },
    };
  },
} satisfies Check;

/** Returns evidence if servers that no fault has hit left requests unanswered, so that too few may have remained. */
function othersSilent(
  outage: Outage,
  all: readonly Outage[],
  { silentServers }: History,
  { claims: { toleratesDown: tolerated }, hasElections }: CheckContext,
): Evidence | null {
  // In an election, healthy servers do not answer either. `slowElection` evaluates those.
  if (hasElections === true) return null;
  const others = silentServers - new Set(all.flatMap(({ servers }) => servers)).size;
  const seen = outage.servers.length + others;
  if (others <= 0 || seen <= tolerated) return null;
  return counted('servers-silent', seen, tolerated);
}

function mergeAdjacent(all: readonly Outage[]): Outage[] {
  const merged: Outage[] = [];
  for (const outage of all) {
    const last = merged.at(-1);
    if (last?.toNs !== outage.fromNs) merged.push(outage);
    else {
      const servers = [...new Set([...last.servers, ...outage.servers])];
      merged[merged.length - 1] = { fromNs: last.fromNs, toNs: outage.toNs, servers };
    }
  }
  return merged;
}

function whyNotChecked(outages: readonly Outage[], { claims }: CheckContext, limitMs: number): Evidence {
  const tooMany = outages.map(({ servers }) => servers.length).filter((count) => count > claims.toleratesDown);
  const longestNs = Math.max(...mergeAdjacent(outages).map(({ fromNs, toNs }) => toNs - fromNs));
  // An outage that was long enough can only have been skipped because too many servers were down.
  if (tooMany.length === outages.length || longestNs > limitMs * 1e6)
    return counted('servers-down', Math.min(...tooMany), claims.toleratesDown);
  return counted('outage-ms', longestNs / 1e6, limitMs);
}
