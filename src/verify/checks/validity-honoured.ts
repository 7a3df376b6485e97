/** Checks that the servers keep a lock until its lease ends or its holder releases it. */
import { rowFlags, type Check, type GrantRows, type LeaseEvidence } from '../../contract/index.js';
import { because, evaluated, leaseEvidence, recordsMissing, sinceOpeningMs, undecided } from './shared/verdict.js';

/** Tolerance for rounding, because recorded times are in µs and servers measure leases in ms. */
const marginNs = 1e6;
const maxEvidence = 5;
/** Records with one of these flags do not show whether the servers kept the lock during its lease. */
const withoutProof = rowFlags.unknown | rowFlags.releaseUnknown | rowFlags.open | rowFlags.releasedLate;

export default {
  name: 'validity-honoured',
  help: 'no lock disappears from the servers before its lease expires',
  open(history, context) {
    const { exclusion, toleratesLoss } = context.claims;
    let vanished = 0;
    let released = 0;
    const evidence: LeaseEvidence[] = [];
    return {
      rows: (block) => {
        for (let row = 0; row < block.count; row += 1) {
          const flags = block.flags[row];
          if ((flags & withoutProof) !== 0) continue;
          const leftNs = leftAfterReleaseNs(block, row);
          if (leftNs <= marginNs) continue;
          released += 1;
          if ((flags & rowFlags.releaseLost) === 0) continue;
          vanished += 1;
          if (evidence.length >= maxEvidence) continue;
          const atMs = sinceOpeningMs(history, block.leaveNs[row]);
          const leaseLeftMs = leftNs === Infinity ? null : leftNs / 1e6;
          evidence.push({ ...leaseEvidence('vanished', history, context, block, row), atMs, leaseLeftMs });
        }
      },
      close: () => {
        const missing = vanished === 0 ? recordsMissing(history) : null;
        if (missing !== null) return undecided(this.name, exclusion, missing);
        const mayLose = history.faults.some(({ lost, breaksClocks }) => lost.length > 0 || breaksClocks);
        if (vanished > 0 && toleratesLoss > 0 && mayLose) {
          // The missing lock does not prove a bug, because a fault may have deleted it on some servers.
          const reason = { what: 'locks-lost-with-data', seen: vanished, expected: toleratesLoss } as const;
          return undecided(this.name, exclusion, { kind: 'count', ...reason, key: null }, evidence.slice(0, 1));
        }
        if (released === 0) return undecided(this.name, exclusion, because('nothing-released'));
        return evaluated(this.name, exclusion, vanished, released, evidence);
      },
    };
  },
} satisfies Check;

function leftAfterReleaseNs(rows: GrantRows, row: number): number {
  return rows.validUntilNs[row] - (rows.leaveNs[row] + rows.releaseUs[row] * 1e3);
}
