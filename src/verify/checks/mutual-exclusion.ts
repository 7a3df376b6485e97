/**
 * Checks that a lock is never granted while another contender still has a valid lease. If several contenders get the
 * lock during the same lease, this counts as one violation.
 */
import { rowFlags, type Check, type CheckContext, type History, type OverlapEvidence } from '../../contract/index.js';
import { overlapDiagram } from './shared/diagram.js';
import { OverlapSweep, releasedNs, type BrokenLease } from './shared/overlaps.js';
import { diagramSourceOf, findWrongRelease } from './shared/diagram-source.js';
import { because, evaluatedIfComplete, sinceOpeningMs, spanMs, undecided } from './shared/verdict.js';

const maxEvidence = 4;

export default {
  name: 'mutual-exclusion',
  help: 'two clients never hold the same lock at the same time (checked with the recorded times)',
  open(history, context) {
    const { exclusion } = context.claims;
    const sweep = new OverlapSweep(history.rows.keys);
    return {
      rows: (block) => sweep.rows(block),
      close: () => {
        if (sweep.grants === 0 && history.lost.length === 0)
          return undecided(this.name, exclusion, because('nothing-granted'));
        const evidence = sweep.broken
          .slice(0, maxEvidence)
          .map((broken, at) => evidenceOf(history, context, broken, at === 0));
        return evaluatedIfComplete(history, this.name, exclusion, sweep.brokenLeases, sweep.grants, evidence);
      },
    };
  },
} satisfies Check;

function evidenceOf(history: History, context: CheckContext, broken: BrokenLease, isDrawn: boolean): OverlapEvidence {
  const source = diagramSourceOf(history);
  const { inside, entering, entered } = broken;
  // Looks for a client that released another client's lock. This is skipped if the lock checks the owner on release and
  // a fault was injected, because the fault is then the more likely cause.
  const releasedBy = context.claims.ownerRelease && history.faults.length > 0 ? null : findWrongRelease(source, broken);
  return {
    kind: 'overlap',
    key: inside.key,
    atMs: sinceOpeningMs(history, entering.enterNs),
    entering: context.contenderNames(entering.contender),
    inside: context.contenderNames(inside.contender),
    leaseLeftMs: spanMs(entering.enterNs, inside.validUntilNs),
    ...((inside.flags & rowFlags.assumedRenewal) !== 0 && { isRenewalAssumed: true }),
    moreEntered: entered - 1,
    wrongReleaser:
      releasedBy === null
        ? null
        : {
            contender: context.contenderNames(releasedBy.contender),
            lateMs: (releasedNs(releasedBy) - releasedBy.validUntilNs) / 1e6,
          },
    diagram: isDrawn ? overlapDiagram(source, context, broken) : null,
  };
}
