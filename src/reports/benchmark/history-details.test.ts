import { describe, expect, it } from 'vitest';
import type { CountChange } from '../../contract/baseline.js';
import type { FreeKey, Result, RunResult } from '../../contract/index.js';
import { linesOf } from '../shared/lines.testing.js';
import { baselineAnswer, baselineCases, baselineTable, historyAnswer, historyTrends, shortCommit } from './history.js';
import { freeKey, latency, result, round, run, type RunChanges } from './testing.js';

it.each([
  ['abcdef012345', 'abcdef0'],
  ['abcdef012345-dirty', 'abcdef0-dirty'],
  ['v1-abcdef012345', 'v1-abcdef012345'],
])('shortens the commit %s to %s', (commit, short) => expect(shortCommit(commit)).toBe(short));

describe('a comparison with a stored run', () => {
  const counter =
    (name: CountChange['name'], cost: CountChange['cost']) =>
    (verdict: CountChange['verdict'], baseline: number | null, candidate: number | null): CountChange => ({
      name,
      cost,
      verdict,
      baseline,
      candidate,
    });
  const acquire = counter('acquireRoundTrips', 'cost.roundTrips');
  const release = counter('releaseRoundTrips', 'cost.releaseRoundTrips');
  const both = counter('roundTripsPerGrant', 'cost.roundTrips');
  const commands = counter('commandsPerGrant', 'cost.commands');

  function compared(...counts: CountChange[]): Result {
    const times = { freeLockUs: 700, meanWaitUs: 5000, throughputHz: 90 };
    const startedAt = '2026-02-01T08:00:00.000Z';
    return result([run('new')], {
      baseline: { path: 'folder', strategy: 'old', startedAt, projectCommit: null, counts, times },
    });
  }
  const than = 'than in the stored run (2026-02-01)';

  it.each<[string, ...CountChange[]]>([
    [
      'new was not compared with the stored run (2026-02-01). Not decided: round trips and commands. Left out: times. Only a run without --keys, --rate or --fault counts the costs of a free lock.',
      commands('unknown', null, 2),
    ],
    [
      `new costs more ${than}: a free lock needs 2 round trips to lock instead of 1 and 7 commands to lock and unlock instead of 5. new: you have accepted that a free lock needs 4 round trips to unlock instead of 3. If you want this, add --accept cost.roundTrips=2,cost.commands=7`,
      commands('worse', 5, 7),
      release('accepted', 3, 4),
      acquire('worse', 1, 2),
    ],
    [
      'new was not compared with the stored run (2026-02-01) in full. Not decided: round trips. Left out: times. Passed: commands. The candidate lacks some counts.',
      acquire('unknown', null, 1),
      release('unknown', 1, null),
      commands('same', 2, 2),
    ],
  ])('answers: %s', (text, ...counts) => expect(baselineAnswer(compared(...counts))).toEqual([text]));

  it('shows the sum of the round trips if its parts are unknown', () => {
    const [table] = baselineTable(
      compared(acquire('unknown', null, 1), release('unknown', null, 3), both('worse', 2, 4)),
    );
    expect([...linesOf(table), ...table.remarks]).toEqual([
      'stored old | now',
      'round trips for a free lock | not counted | 1 | not judged',
      'round trips to lock and unlock | 2 | 4 | ✗ worse [violation]',
      'uncontended.wait.p50 | 700us | - | not judged',
      'wait.mean | 5.00ms | 8.12ms | not judged',
      'throughput | 90.0/s | 3,120/s | not judged',
      expect.stringContaining('--nodes'),
      expect.stringContaining('compare --baseline old --candidate new'),
    ]);
  });

  it('passes in CI what is accepted or better, and skips what is unknown', () => {
    const cases = baselineCases(
      compared(acquire('accepted', 1, 2), release('unknown', 1, null), commands('better', 5, 4)),
    );
    expect(cases.map(({ outcome }) => outcome)).toEqual(['passed', 'skipped', 'passed']);
  });
});

describe('the history of a lock', () => {
  const counted = (name: string, free: Partial<FreeKey> = {}, changes: RunChanges = {}): RunResult =>
    run(name, { freeKey: freeKey(free), repeats: [round(1, 9)], ...changes });
  const onDay = (day: number, ...runs: RunResult[]): Result =>
    result(runs, { startedAt: `2026-03-0${day}T08:00:00.000Z` });

  it('names each change for the worse or the better, and skips a run without a change', () => {
    const results = [2, 5, 5, 3].map((commandsPerGrant, at) => onDay(at + 1, counted('a', { commandsPerGrant })));
    expect(historyAnswer(results.toReversed())).toEqual([
      'a: on 2026-03-02, a free lock needs 5 commands to lock and unlock instead of 2. The run before was on 2026-03-01.',
      'a: on 2026-03-04, a free lock needs 3 commands to lock and unlock instead of 5. The run before was on 2026-03-03.',
    ]);
  });

  it('has a chart for each figure, with a curve for each lock that has it twice', () => {
    const later = counted('a', { commandsPerGrant: 3, acquireUs: latency(450, 1, 1) }, { throughputHz: 70 });
    const results = [
      onDay(4, later, run('b', { throughputHz: null })),
      onDay(1, counted('a', {}, { throughputHz: 90 }), counted('b'), counted('once')),
    ];
    const chart = (title: string, unit: string, hint: string, ...values: number[]) => ({
      title,
      unit,
      hint: `The oldest run is on the left. ${hint}`,
      others: '',
      xAxis: ['03-01', '03-04'],
      curves: [{ label: 'a', detail: '', points: values.map((value, x) => ({ x, value })) }],
    });
    const separate = 'The runs were separate, so the load of the machine can cause a difference.';
    expect(historyTrends(results)).toEqual([
      chart('Commands for a free lock, run by run', 'number', 'Counts hold on any machine.', 2, 3),
      chart('Uncontended wait p50, run by run', 'us', separate, 600, 450),
      chart('Locks per second, run by run', 'hz', separate, 90, 70),
    ]);
  });

  it('has no chart for a figure that no run has measured', () => {
    expect(historyTrends([onDay(1, run('a')), onDay(2, run('a'))]).map(({ unit }) => unit)).toEqual(['hz']);
  });
});
