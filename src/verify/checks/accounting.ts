/**
 * Checks that no record of a run is missing: each attempt to get a lock has one result, and each lock was released
 * once.
 */
import { rowFlags, type Check, type CountName } from '../../contract/index.js';
import { evaluated, recordsMissing, undecided, counted } from './shared/verdict.js';

export default {
  name: 'accounting',
  help: 'lockbench recorded one result for each request, and one release for each successful acquire',
  open(history) {
    const { counters: c } = history;
    let count = 0;
    let unknown = 0;
    let open = 0;
    return {
      rows: (block) => {
        count += block.count;
        for (let row = 0; row < block.count; row += 1) {
          if ((block.flags[row] & rowFlags.unknown) !== 0) unknown += 1;
          if ((block.flags[row] & rowFlags.open) !== 0) open += 1;
        }
      },
      close: () => {
        const missing = recordsMissing(history);
        if (missing !== null) return undecided(this.name, true, missing);
        const outcomes = c.grants + c.busy + c.tooLate + c.unreachable + c.cancelled + c.unknown + c.errors;
        const releases = c.released + c.releaseLost + c.releaseUnknown + c.releaseErrors + open;
        const totals: [what: CountName, expected: number, seen: number][] = [
          ['outcomes-of-attempts', c.attempts, outcomes],
          ['records-of-grants', c.grants, count - unknown],
          ['records-of-unknown-outcomes', c.unknown, unknown],
          ['releases-of-grants', c.grants, releases],
        ];
        const wrong = totals.flatMap(([what, expected, seen]) =>
          expected === seen ? [] : [counted(what, seen, expected)],
        );
        return evaluated(this.name, true, wrong.length, c.attempts, wrong);
      },
    };
  },
} satisfies Check;
