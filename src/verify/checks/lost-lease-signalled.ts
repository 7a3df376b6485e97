/**
 * Checks that a client is notified if it loses the lock while it is still working. Otherwise the client would continue
 * without the protection of the lock.
 */
import { rowFlags, type Check, type LeaseEvidence } from '../../contract/index.js';
import { evaluatedIfComplete, leaseEvidence } from './shared/verdict.js';

const maxEvidence = 5;

export default {
  name: 'lost-lease-signalled',
  help: 'a client is notified if it loses the lock while it is still working',
  open(history, context) {
    let extended = false;
    let lost = 0;
    let notNotified = 0;
    const evidence: LeaseEvidence[] = [];
    return {
      rows: (block) => {
        for (let row = 0; row < block.count; row += 1) {
          const flags = block.flags[row];
          if ((flags & (rowFlags.extended | rowFlags.lost)) === 0) continue;
          extended = true;
          if ((flags & rowFlags.lost) === 0) continue;
          lost += 1;
          if ((flags & rowFlags.lossTold) !== 0) continue;
          notNotified += 1;
          if (evidence.length < maxEvidence)
            evidence.push(leaseEvidence('loss-not-told', history, context, block, row));
        }
      },
      close: () =>
        extended
          ? evaluatedIfComplete(history, this.name, context.claims.exclusion, notNotified, lost, evidence)
          : null,
    };
  },
} satisfies Check;
