import { expect, it } from 'vitest';
import type { AppTest, LockFinding } from '../../contract/index.js';
import { runPage } from '../../reports/benchmark/page.js';
import { result, run } from '../../reports/benchmark/testing.js';
import { flawless } from './lock-files.testing.js';
import { unmeasuredBugsOf } from './unmeasured-bugs.js';

const race: LockFinding = { name: 'race', isMistake: true, text: 'both calls charge the card' };
const warning = { ...race, isMistake: false };
const appTest = (...findings: LockFinding[]): AppTest => ({ findings, whyUntested: null, skipped: [] });

it('keeps the bugs of the planned locks and files that have no run', () => {
  const strategies = ['measured', 'racy', 'sound', 'lock'].map((label) => ({ label }));
  const appTests = new Map([
    ['measured', appTest(race)],
    ['racy', appTest(race, warning)],
    ['sound', appTest(warning)],
    ['not planned', appTest(race)],
  ]);
  const lockTests = new Map([['lock', { ...flawless, findings: [race] }]]);
  expect(unmeasuredBugsOf({ strategies }, { appTests, lockTests }, [{ strategy: 'measured' }])).toEqual([
    { strategy: 'lock', findings: [race] },
    { strategy: 'racy', findings: [race] },
  ]);
});

it.each([[[]], [[run('first')]]])('reports them after Ctrl-C (%#)', (runs) => {
  const unmeasuredBugs = [{ strategy: 'second', findings: [race] }];
  const page = runPage(result(runs, { exitCode: 130, partial: true, unmeasuredBugs }));
  expect(page.answer[0]).toBe('second was not measured, but failed the simulation: 1 bug [race].');
  expect(page.blocks[0]).toMatchObject({ kind: 'diagnostic', name: '[race] in second' });
  expect(page.suites.at(-1)).toMatchObject({ name: 'second', cases: [{ outcome: 'failure' }] });
});
