/**
 * Checks that holders stop when their lease ends. If a holder continues and the next contender gets the lock, two
 * contenders work at the same time. This is a bug of the holder, not of the lock.
 */
import type { Check } from '../../contract/index.js';
import {
  because,
  whyLatenessIsIgnored,
  evaluatedIfComplete,
  sinceOpeningMs,
  spanMs,
  undecided,
  wasStarvedAt,
} from './shared/verdict.js';
import { overlapDiagram } from './shared/diagram.js';
import { OverlapSweep } from './shared/overlaps.js';
import { diagramSourceOf } from './shared/diagram-source.js';

export default {
  name: 'overstay',
  help: 'a client stops working before another client acquires its lock',
  open(history, context) {
    let wereAllStarved = true;
    const sweep = new OverlapSweep(history.rows.keys, (atNs, kind) => {
      if (kind === 'overstay') wereAllStarved &&= wasStarvedAt(history, context, atNs);
    });
    return {
      rows: (block) => sweep.rows(block),
      close: () => {
        if (history.rows.count === 0 && history.lost.length === 0)
          return undecided(this.name, false, because('nothing-granted'));
        const evidence = sweep.overstayed.slice(0, 1).map((overlap) => ({
          kind: 'overlap' as const,
          key: overlap.entering.key,
          atMs: sinceOpeningMs(history, overlap.entering.enterNs),
          entering: context.contenderNames(overlap.entering.contender),
          inside: context.contenderNames(overlap.inside.contender),
          leaseLeftMs: spanMs(overlap.entering.enterNs, overlap.inside.validUntilNs),
          moreEntered: 0,
          wrongReleaser: null,
          diagram: overlapDiagram(diagramSourceOf(history), context, overlap),
        }));
        const reasons = sweep.overstayed.map(({ inside }) =>
          whyLatenessIsIgnored(history, context, inside, wereAllStarved),
        );
        return {
          ...evaluatedIfComplete(history, this.name, false, sweep.overstays, sweep.grants, evidence),
          excuse: reasons.includes(null) ? null : (reasons[0] ?? null),
        };
      },
    };
  },
} satisfies Check;
