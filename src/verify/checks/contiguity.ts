/**
 * Checks that a client does not access the protected data after the next lock holder has started to use it. This can
 * happen, for example, if the client is paused just before its write.
 */
import type { Check, ResourceRows } from '../../contract/index.js';
import { because, whyLatenessIsIgnored, evaluatedIfComplete, undecided, wasStarvedAt } from './shared/verdict.js';
import { SectionFinder, diagramOfGrants, refused, resourceEvidence } from './shared/resource-operations.js';

const maxEvidence = 4;

/**
 * Row indices of two storage operations that ran in the wrong order.
 * - newer: the first operation of the new lock holder
 * - late: an operation of the previous holder that ran after `newer`
 */
interface Late {
  readonly newer: number;
  readonly late: number;
}

export default {
  name: 'contiguity',
  help: 'the previous holder has stopped using the protected data before the next holder starts',
  open(history, context) {
    // Skips the check if the lock's only purpose is to avoid duplicate work. Two holders then damage no data.
    if (history.resource?.kind !== 'server' || context.harm?.costOnly === true) return null;
    const { rows } = history.resource;
    const { grants, late } = findLate(rows);
    const described = late.slice(0, maxEvidence).filter(({ newer }) => newer >= 0);
    const grantsToDraw = new SectionFinder(
      rows,
      described.slice(0, 1).flatMap(({ newer, late: operation }) => [newer, operation]),
    );
    return {
      rows: (block) => grantsToDraw.rows(block),
      close: () => {
        if (grants === 0 && history.lost.length === 0)
          return undecided(this.name, context.claims.exclusion, because('nothing-written'));
        const evidence = described.map(({ newer, late: operation }, at) => {
          const diagram =
            at === 0 ? diagramOfGrants(history, context, rows, [newer, operation], grantsToDraw.found) : null;
          return resourceEvidence({ what: 'late', diagram }, history, context, rows, operation, newer);
        });
        const lateContender = described.length > 0 ? rows.contender[described[0].late] : null;
        const section = grantsToDraw.found.find(({ contender }) => contender === lateContender);
        const wereAllStarved = late.every((one) => wasStarvedAt(history, context, rows.atNs[one.late]));
        return {
          ...evaluatedIfComplete(history, this.name, context.claims.exclusion, late.length, grants, evidence),
          excuse: whyLatenessIsIgnored(history, context, section, wereAllStarved),
        };
      },
    };
  },
} satisfies Check;

/** Finds storage operations that a client made after the next lock holder had started to use the storage. */
function findLate(rows: ResourceRows): { readonly grants: number; readonly late: readonly Late[] } {
  const firstOfNewest = new Map<number, number>();
  const lastGrant = new Map<number, number>();
  const late: Late[] = [];
  let grants = 0;
  for (let row = 0; row < rows.count; row += 1) {
    if (refused(rows.op[row])) continue;
    const [key, contender] = [rows.key[row], rows.contender[row]];
    const newest = firstOfNewest.get(key) ?? -1;
    const isNewest = newest >= 0 && rows.contender[newest] === contender && rows.grant[newest] === rows.grant[row];
    if (isNewest) continue;
    if (rows.grant[row] <= (lastGrant.get(contender) ?? -1)) late.push({ newer: newest, late: row });
    else {
      grants += 1;
      lastGrant.set(contender, rows.grant[row]);
      firstOfNewest.set(key, row);
    }
  }
  return { grants, late };
}
