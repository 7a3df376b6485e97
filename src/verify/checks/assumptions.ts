/**
 * Checks that the records of a run can be trusted:
 * - No record is missing.
 * - The records are sorted by time.
 * - Nobody else disturbed the run, for example by restarting a server.
 */
import { standstillLimitMs } from '../../base/standstill.js';
import { rowFlags, type Check, type CountEvidence, type CountName, type Evidence } from '../../contract/index.js';
import { because, evaluated, recordsMissing, undecided, counted } from './shared/verdict.js';

/** Returns evidence for the report if the lockbench process was stalled for too long. Otherwise returns null. */
export function standstillEvidence(standstillMs: number): CountEvidence | null {
  if (standstillMs <= standstillLimitMs) return null;
  return counted('standstill-ms', standstillMs, standstillLimitMs);
}

export default {
  name: 'assumptions',
  help: 'the records of the run are complete, and nothing disturbed it (the machine was not suspended, for example)',
  open(history) {
    const { windowNs, disturbances, standstillMs } = history;
    let seen = 0;
    let grants = 0;
    let backwards = 0;
    let outOfOrder = 0;
    let lastNs = 0;
    return {
      rows: ({ count, enterNs, leaveNs, flags }) => {
        seen += count;
        for (let row = 0; row < count; row += 1) {
          if (!(enterNs[row] > 0 && leaveNs[row] >= enterNs[row])) backwards += 1;
          if (enterNs[row] < lastNs) outOfOrder += 1;
          if ((flags[row] & rowFlags.unknown) === 0) grants += 1;
          lastNs = enterNs[row];
        }
      },
      close: () => {
        const missing = recordsMissing(history);
        if (missing !== null) return undecided(this.name, true, missing);
        if (seen === 0 && disturbances.length === 0) return undecided(this.name, true, because('nothing-granted'));
        const counts: [what: CountName, seen: number, expected: number][] = [
          ['records-backwards', backwards, 0],
          ['records-out-of-order', outOfOrder, 0],
          ['records-read', seen, history.rows.count],
        ];
        const wrong: CountEvidence[] = counts.flatMap(([what, found, expected]) =>
          found === expected ? [] : [counted(what, found, expected)],
        );
        const others: Evidence[] = [
          ...(windowNs[1] > windowNs[0] ? [] : [because('empty-window')]),
          ...disturbances.map((text) => ({ kind: 'text' as const, text })),
          ...[standstillEvidence(standstillMs) ?? []].flat(),
        ];
        const violations = wrong.reduce((sum, one) => sum + Math.abs(one.seen - one.expected), others.length);
        return evaluated(this.name, true, violations, grants, [...wrong, ...others]);
      },
    };
  },
} satisfies Check;
