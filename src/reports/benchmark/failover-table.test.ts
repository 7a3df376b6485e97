import { expect, it } from 'vitest';
import { linesOf } from '../shared/lines.testing.js';
import { stuck, switched } from './failover-runs.testing.js';
import { failoverBars, failoverRuns, isOneLock } from './failover-table.js';
import { runPage } from './page.js';
import { control, failed, replicated, result, run } from './testing.js';

const twice = {
  verdicts: [failed('mutual-exclusion', 3), failed('mutual-exclusion-recheck', 2), failed('overstay', 9)],
};

it('has a row and two bars for each kind of failover', () => {
  const page = runPage(
    result([
      switched(),
      switched({ ...stuck, how: 'silent', newProcessMs: null }),
      switched({ how: 'planned', serversReadyMs: 0, worksMs: 0 }, { ...replicated, ...twice }),
      control(1),
    ]),
  );
  const tables = page.blocks.filter(({ kind }) => kind === 'table');
  expect(linesOf(tables[0]).map((line) => line.split(' | ').at(-1))).toEqual([
    'violations',
    '0 of 31,204',
    'inconclusive [warning]',
    '3 of 31,204 [violation]',
    '1 of 13,047 [violation]',
  ]);
  expect(
    linesOf(tables[1])
      .slice(0, 4)
      .map((line) => line.split(' | ', 3).join(' | ')),
  ).toEqual([
    'strategy | servers ready | lock works again',
    'ours (crash) | 3.00s | 3.40s',
    'ours (silent) | 3.00s | not within 15s [warning]',
    'ours (planned) | immediately | no outage',
  ]);
  expect(page.failovers?.labels[1]).toBe('primary is unresponsive');
  expect(page.failovers?.columns.map(({ cells, full }) => [full, ...cells.map(({ value }) => value)])).toEqual([
    [15_900, 3000, 3000, 0],
    [15_900, 3400, 15_900, 0],
  ]);
});

it('is used only if all locks went through a failover', () => {
  expect(failoverRuns([control(1), switched()])).toEqual([switched()]);
  expect(failoverRuns([run('other'), switched()])).toEqual([]);
});

it('names its rows by the failover only for different failovers of one lock', () => {
  const others = [{ how: 'silent' }, { how: 'crash' }, { how: 'silent', lock: 'other' }] as const;
  expect(others.map((other) => isOneLock([switched(), switched(other)]))).toEqual([true, false, false]);
});

it('draws the bar of servers that were never ready to the end of the watched time', () => {
  expect(failoverBars([switched({ serversReadyMs: null })]).columns.map(({ cells }) => cells)).toEqual([
    [{ value: 15_900, text: '-', level: 'violation' }],
    [{ value: 3400, text: '3.40s' }],
  ]);
});
