/** The checks of the records themselves. */
import { describe, expect, it } from 'vitest';
import { rowFlags, type Counters, type History } from '../../contract/index.js';
import accounting from './accounting.js';
import assumptions from './assumptions.js';
import { counted, failed, notDecided, passed, reason } from './outcomes.testing.js';
import { historyOf, verdictOf, type Step } from './testing.js';

const jobs = (length: number, flags = 0): Step[] =>
  Array.from({ length }, (_, at) => ({ contender: 1, enter: 10 * at, leave: 10 * at + 5, validUntil: 900, flags }));

it.each([accounting, assumptions])('$name is not decided if a worker has lost its records', (check) => {
  expect(verdictOf(check, historyOf(jobs(1), { lost: ['worker 2'] }))).toEqual(
    notDecided(check.name, reason('records-missing', 'worker 2')),
  );
});

describe('accounting', () => {
  const history = historyOf([...jobs(14), ...jobs(1, rowFlags.open), ...jobs(6, rowFlags.unknown)]);
  const outcomes = { grants: 15, busy: 7, tooLate: 8, unreachable: 9, cancelled: 10, unknown: 6, errors: 11 };
  const releases = { released: 5, releaseLost: 4, releaseUnknown: 3, releaseErrors: 2 };
  const evaluated = (more: Partial<Counters>) =>
    verdictOf(accounting, {
      ...history,
      counters: { ...history.counters, attempts: 66, ...outcomes, ...releases, ...more },
    });

  it('adds up every kind of outcome and of release', () => expect(evaluated({})).toEqual(passed('accounting', 66)));

  it('names each total that is wrong', () => {
    expect(evaluated({ grants: 17, unknown: 7 })).toEqual(
      failed(
        'accounting',
        4,
        66,
        counted('outcomes-of-attempts', 69, 66),
        counted('records-of-grants', 15, 17),
        counted('records-of-unknown-outcomes', 6, 7),
        counted('releases-of-grants', 15, 17),
      ),
    );
  });
});

describe('assumptions', () => {
  const name = 'assumptions';
  const history = historyOf(jobs(3));
  const [block] = history.rows.blocks();
  const evaluated = (rows: Partial<History['rows']>) =>
    verdictOf(assumptions, { ...history, rows: { ...history.rows, ...rows } });

  it('pass complete records, and need at least one', () => {
    expect(evaluated({})).toEqual(passed(name, 3));
    expect(verdictOf(assumptions, historyOf([]))).toEqual(notDecided(name, reason('nothing-granted')));
  });

  it('fail if a block is out of order', () => {
    expect(evaluated({ count: 6, blocks: () => [block, block] })).toEqual(
      failed(name, 1, 6, counted('records-out-of-order', 1, 0)),
    );
  });

  it('fail once for each record that was not read', () => {
    expect(evaluated({ count: 7 })).toEqual(failed(name, 4, 3, counted('records-read', 3, 7)));
  });

  it('fail if a record has no time', () => {
    const enterNs = block.enterNs.map((atNs, row) => (row === 0 ? 0 : atNs));
    expect(evaluated({ blocks: () => [{ ...block, enterNs }] })).toEqual(
      failed(name, 1, 3, counted('records-backwards', 1, 0)),
    );
  });
});
