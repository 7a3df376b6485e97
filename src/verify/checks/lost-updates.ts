/**
 * Checks for lost updates, which happen when two clients change the protected data at the same time. An update was lost
 * if a counter is too low, or if the same value was written to an item twice.
 */
import {
  rowFlags,
  type Check,
  type CheckContext,
  type CountEvidence,
  type History,
  type CheckResult,
  type ResourceHistory,
  type RunChecker,
} from '../../contract/index.js';
import { whyLatenessIsIgnored, because, evaluatedIfComplete, undecided, wasStarvedAt } from './shared/verdict.js';
import { SectionFinder, diagramOfGrants, resourceEvidence, writesSeen } from './shared/resource-operations.js';
import { sectionOf, type HoldingPeriod } from './shared/overlaps.js';
import { sum } from '../../base/sum.js';

const name = 'lost-updates';
const maxEvidence = 4;

export default {
  name,
  help: 'no update of the protected data is lost or applied twice',
  open(history, context) {
    const { resource } = history;
    if (resource === null || context.harm?.costOnly === true) return null;
    if (resource.kind === 'memory') return memoryChecker(history, context, resource);
    const { exclusion } = context.claims;
    const { rows } = resource;
    const { accepted, repeated } = writesSeen(rows);
    const grantsToDraw = new SectionFinder(
      rows,
      repeated.slice(0, 1).flatMap(({ first, again }) => [first, again]),
    );
    return {
      rows: (block) => grantsToDraw.rows(block),
      close: () => {
        if (accepted === 0 && history.lost.length === 0) return undecided(name, exclusion, because('nothing-written'));
        const evidence = repeated.slice(0, maxEvidence).map(({ first, again }, at) => {
          const diagram = at === 0 ? diagramOfGrants(history, context, rows, [first, again], grantsToDraw.found) : null;
          const found = { what: 'written-twice', harm: context.harm?.one ?? null, diagram } as const;
          return resourceEvidence(found, history, context, rows, again, first);
        });
        const wereAllStarved = repeated.every(({ again }) => wasStarvedAt(history, context, rows.atNs[again]));
        return {
          ...evaluatedIfComplete(history, name, exclusion, repeated.length, accepted, evidence),
          excuse: whyLatenessIsIgnored(history, context, grantsToDraw.found[0], wereAllStarved),
        };
      },
    };
  },
} satisfies Check;

type Counts = Extract<ResourceHistory, { kind: 'memory' }>;

/** Checks counters in shared memory. They record no times, so a loss is dated by the holders that overran their lease. */
function memoryChecker(history: History, context: CheckContext, counts: Counts): RunChecker {
  let overruns = 0;
  let starved = 0;
  let tooLong: HoldingPeriod | undefined;
  return {
    rows: (rows) => {
      const { count, flags, leaveNs, validUntilNs } = rows;
      for (let row = 0; row < count; row += 1) {
        if (leaveNs[row] < validUntilNs[row] || (flags[row] & rowFlags.unknown) !== 0) continue;
        overruns += 1;
        if ((flags[row] & rowFlags.tooLong) !== 0) tooLong ??= sectionOf(rows, row);
        if (wasStarvedAt(history, context, validUntilNs[row])) starved += 1;
      }
    },
    close: () => ({
      ...inMemory(history, context, counts),
      excuse: whyLatenessIsIgnored(history, context, tooLong, overruns > 0 && starved === overruns),
    }),
  };
}

function inMemory(history: History, context: CheckContext, { believed, found }: Counts): CheckResult {
  const evidence: CountEvidence[] = believed.flatMap((expected, key) => {
    const seen = found[key];
    // A crashed worker cannot report its last updates. The shared memory may then contain more updates than expected.
    const isExplained = seen === expected || (seen > expected && history.lost.length > 0);
    return isExplained ? [] : [{ kind: 'count', what: 'updates', seen, expected, key }];
  });
  const lost = evidence.reduce((sum, { seen, expected }) => sum + Math.abs(expected - seen), 0);
  const made = sum(believed);
  if (made === 0 && lost === 0 && history.lost.length === 0)
    return undecided(name, context.claims.exclusion, because('nothing-written'));
  return evaluatedIfComplete(history, name, context.claims.exclusion, lost, made, evidence);
}
