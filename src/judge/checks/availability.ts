/**
 * Checks that contenders still get the lock while some servers are down. Ignores times in which more servers are down
 * than the lock design can tolerate.
 */
import type { Check, CheckContext, Evidence, History } from '../../contract/index.js';
import { excuseForStall, stallEvidence, stallLimitMs } from './deadlock-freedom.js';
import { GapFinder } from './shared/gaps.js';
import { judged, undecided } from './shared/verdict.js';

/**
 * Faults that make servers unavailable. Faults with an immediate restart are not in this list, because such outages are
 * too short to measure.
 */
const takesDown = new Set(['kill', 'freeze', 'blackhole', 'cut', 'cut-replies', 'delayed-restart']);

interface Outage {
  readonly fromNs: number;
  readonly toNs: number;
  readonly servers: readonly string[];
}

export default {
  name: 'availability',
  help: 'clients can get the lock while servers are down, as long as the lock is designed for this',
  open(history, context) {
    const { toleratesDown } = context.claims;
    const outages = outagesOf(history);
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
        const stalls = watches.flatMap((watch, at) => {
          watch.close();
          return watch.longest === null ? [] : stallEvidence(history, context, watch.longest, checked[at].servers);
        });
        const excuse = excuseForStall(history);
        if (stalls.length > 0 && excuse !== null) return undecided(this.name, true, excuse);
        return judged(this.name, true, stalls.length, checked.length, stalls);
      },
    };
  },
} satisfies Check;

function outagesOf(history: History): Outage[] {
  const [openNs, closeNs] = history.windowNs;
  const faults = history.faults
    .filter(({ name, startedMs, effective }) => takesDown.has(name) && startedMs !== null && effective)
    .map(({ servers, startedMs, healedMs }) => ({
      servers,
      fromNs: openNs + startedMs! * 1e6,
      toNs: healedMs === null ? closeNs : openNs + healedMs * 1e6,
    }));
  const edges = [...new Set(faults.flatMap(({ fromNs, toNs }) => [fromNs, toNs]))].sort((a, b) => a - b);
  return edges.slice(1).flatMap((toNs, i) => {
    const fromNs = edges[i];
    const during = faults.filter((fault) => fault.fromNs <= fromNs && fault.toNs >= toNs);
    const servers = [...new Set(during.flatMap((fault) => fault.servers))];
    return servers.length === 0 ? [] : [{ fromNs, toNs, servers }];
  });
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
  const fewest = Math.min(...outages.map(({ servers }) => servers.length));
  if (fewest > claims.toleratesDown)
    return { kind: 'count', what: 'servers-down', seen: fewest, expected: claims.toleratesDown, key: null };
  const longestMs = Math.max(...mergeAdjacent(outages).map(({ fromNs, toNs }) => (toNs - fromNs) / 1e6));
  return { kind: 'count', what: 'outage-ms', seen: longestMs, expected: limitMs, key: null };
}
