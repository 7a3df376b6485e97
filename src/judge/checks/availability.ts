/**
 * Checks that contenders still get the lock while some servers are down. Ignores times in which more servers are down
 * than the lock design can tolerate.
 */
import type { Check, CheckContext, Evidence } from '../../contract/index.js';
import { excuseForStall, slowElection, stallEvidence, stallLimitMs } from './deadlock-freedom.js';
import { GapFinder } from './shared/gaps.js';
import { serversDown, type ServersDown as Outage } from './shared/servers-down.js';
import { judged, undecided } from './shared/verdict.js';

export default {
  name: 'availability',
  help: 'clients can get the lock while servers are down, as long as the lock is designed for this',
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
        const elections: Evidence[] = [];
        const stalls = watches.flatMap((watch, at) => {
          watch.close();
          if (watch.longest === null) return [];
          const election = slowElection(watch.longest, history, context);
          if (election === null) return stallEvidence(history, context, watch.longest, checked[at].servers);
          elections.push(election);
          return [];
        });
        if (stalls.length === 0 && elections.length > 0) return undecided(this.name, true, elections[0]);
        const excuse = excuseForStall(history);
        if (stalls.length > 0 && excuse !== null) return undecided(this.name, true, excuse);
        return judged(this.name, true, stalls.length, checked.length, stalls);
      },
    };
  },
} satisfies Check;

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
    return {
      kind: 'count',
      what: 'servers-down',
      seen: Math.min(...tooMany),
      expected: claims.toleratesDown,
      key: null,
    };
  return { kind: 'count', what: 'outage-ms', seen: longestNs / 1e6, expected: limitMs, key: null };
}
