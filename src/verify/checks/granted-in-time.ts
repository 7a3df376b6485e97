/**
 * Checks that a client does not get a lock whose lease has already ended, for example because the answer of the server
 * was slow. Another client may already have the lock at that time.
 */
import { rowFlags, type Check, type LeaseEvidence } from '../../contract/index.js';
import { because, evaluatedIfComplete, leaseEvidence, undecided, wasStarvedAt } from './shared/verdict.js';

const maxEvidence = 5;

export default {
  name: 'granted-in-time',
  help: 'no acquire returns a lease that has already expired',
  open(history, context) {
    const { exclusion } = context.claims;
    const hasWrongClocks = history.faults.some(({ breaksClocks }) => breaksClocks);
    let grants = 0;
    let late = 0;
    let starved = 0;
    const evidence: LeaseEvidence[] = [];
    return {
      rows: (block) => {
        for (let row = 0; row < block.count; row += 1) {
          const flags = block.flags[row];
          if ((flags & rowFlags.unknown) === 0) grants += 1;
          if ((flags & rowFlags.lateGrant) === 0) continue;
          const waitedMs = block.acquireUs[row] / 1000;
          // After its wall clock jumps, a client can mistake a fresh lease for an expired one. This is not a violation.
          if (hasWrongClocks && waitedMs < context.ttlMs / 2) continue;
          late += 1;
          if (wasStarvedAt(history, context, block.validUntilNs[row])) starved += 1;
          if (evidence.length === maxEvidence) continue;
          evidence.push({ ...leaseEvidence('granted-late', history, context, block, row), waitedMs });
        }
      },
      close: () => {
        const { count } = history.rows;
        if (count === 0 && history.lost.length === 0)
          return undecided(this.name, exclusion, because('nothing-granted'));
        const result = evaluatedIfComplete(history, this.name, exclusion, late, grants, evidence);
        return late > 0 && starved === late ? { ...result, excuse: because('no-cpu') } : result;
      },
    };
  },
} satisfies Check;
