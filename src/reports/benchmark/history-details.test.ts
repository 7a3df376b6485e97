import { describe, expect, it } from 'vitest';
import type { FreeKey, Result, RunResult } from '../../contract/index.js';
import { historyAnswer, historyTrends } from './history.js';
import { freeKey, latency, result, round, run, type RunChanges } from './testing.js';
import { shortCommit } from './run-names.js';

it.each([
  ['abcdef012345', 'abcdef0'],
  ['abcdef012345-dirty', 'abcdef0-dirty'],
  ['v1-abcdef012345', 'v1-abcdef012345'],
])('shortens the commit %s to %s', (commit, short) => expect(shortCommit(commit)).toBe(short));

describe('the history of a lock', () => {
  const counted = (name: string, free: Partial<FreeKey> = {}, changes: RunChanges = {}): RunResult =>
    run(name, { freeKey: freeKey(free), repeats: [round(1, 9)], ...changes });
  const onDay = (day: number, ...runs: RunResult[]): Result =>
    result(runs, { startedAt: `2026-03-0${day}T08:00:00.000Z` });

  it('names each change for the worse or the better, and skips a run without a change', () => {
    const results = [2, 5, 5, 3].map((commandsPerGrant, at) => onDay(at + 1, counted('a', { commandsPerGrant })));
    expect(historyAnswer(results.toReversed())).toEqual([
      'a: on 2026-03-02, it needs 5 commands per acquire + release instead of 2. The previous run was on 2026-03-01.',
      'a: on 2026-03-04, it needs 3 commands per acquire + release instead of 5. The previous run was on 2026-03-03.',
      expect.stringContaining('it takes 10 comparable runs'),
      expect.stringContaining('does not judge contended waits'),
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
    const separate = 'The runs were separate, so other load on the machine can cause differences.';
    expect(historyTrends(results)).toEqual([
      chart(
        'Commands per uncontended acquire + release, run by run',
        'number',
        'Counts are the same on any machine.',
        2,
        3,
      ),
      chart('Uncontended wait p50, run by run', 'us', separate, 600, 450),
      chart('Client CPU time per uncontended acquire + release, run by run', 'us', separate, 70, 70),
      chart('Throughput, run by run', 'hz', separate, 90, 70),
    ]);
  });

  it('has no chart for a figure that no run has measured', () => {
    expect(historyTrends([onDay(1, run('a')), onDay(2, run('a'))]).map(({ unit }) => unit)).toEqual(['hz']);
  });
});
