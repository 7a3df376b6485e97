import { expect, it } from 'vitest';
import type { Replay } from '../../contract/index.js';
import { mainTables } from './lock-page.js';
import { runPage } from './page.js';
import { freeKey, recordedReplay, result, round, run } from './testing.js';

function lastRowOf(...replays: Replay[]): string[] {
  const [{ rows, columns }] = mainTables(result(replays.map((replay, at) => run(`lock${at}`, { replay }))));
  return [rows.at(-1)!.label, ...columns.map(({ cells }) => cells[rows.length - 1].text)];
}

it('shows the recording below the locks, in the columns of its metrics', () => {
  expect(lastRowOf(recordedReplay)).toEqual([
    'recorded',
    '',
    '25.0ms',
    '2.00ms',
    '40.0ms',
    '261ms',
    '2.00s',
    '0.500 %',
    '',
  ]);
});

it('shows no percentile with too few samples, and no share that the log does not give', () => {
  const recorded = { ...recordedReplay.recorded!, gaveUp: null };
  expect(lastRowOf({ ...recordedReplay, requests: 999, recorded }).slice(5, 8)).toEqual(['-', '2.00s', '']);
});

it('shows no recording beside replays of different parts', () => {
  const recorded = { ...recordedReplay.recorded!, gaveUp: 1 };
  expect(lastRowOf(recordedReplay, { ...recordedReplay, recorded })[0]).toBe('lock1');
});

it('keeps the recording with the replay, below an uncontended phase', () => {
  const [{ rows }] = mainTables(
    result([run('lock', { replay: recordedReplay, freeKey: freeKey(), repeats: [round(1, 1)] })]),
  );
  expect(rows.map(({ label, heading }) => [label, heading === rows[1].heading])).toEqual([
    ['lock', false],
    ['lock', true],
    ['recorded', true],
  ]);
});

it('gives its curve to the latency chart', () => {
  const replay = { ...recordedReplay, recorded: { ...recordedReplay.recorded!, curveMs: [1, 20] } };
  expect(runPage(result([run('a', { replay })])).recordedWaitsMs).toEqual([1, 20]);
});
