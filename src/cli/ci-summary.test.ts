import { expect, it } from 'vitest';
import { concludeSteps, type StepResult } from './ci-summary.js';
import { runPage } from '../reports/benchmark/page.js';
import { result, run } from '../reports/benchmark/testing.js';

const steps = [{ title: 'a' }, { title: 'b' }, { title: 'c' }];
const linesOf = (results: readonly StepResult[]): string[] => concludeSteps(steps, results).text.trim().split('\n');

it.each([
  [[0, 0, 0], 0, ['PASS', 'PASS', 'PASS', 'PASS']],
  [[4, 0, 0], 4, ['FAIL', 'FAIL', 'PASS', 'PASS']],
  [[0, 6, 4], 6, ['INCONCLUSIVE', 'PASS', 'INCONCLUSIVE', 'FAIL']],
  [[3, 5, 6], 5, ['FAIL', 'INCONCLUSIVE', 'FAIL', 'INCONCLUSIVE']],
  [[1, 2, 143], 143, ['INCONCLUSIVE', 'INCONCLUSIVE', 'INCONCLUSIVE', 'INCONCLUSIVE']],
  [[5, 130], 130, ['INCONCLUSIVE', 'FAIL', 'INCONCLUSIVE', 'SKIPPED']],
])('steps with the exit codes %j end with %i', (codes, expected, verdicts) => {
  const results = codes.map((exitCode) => ({ exitCode }));
  expect(concludeSteps(steps, results).exitCode).toBe(expected);
  const lines = linesOf(results).filter((line) => line !== 'Skipped: c.');
  expect(lines.map((line) => line.trim().split(' ')[0])).toEqual(verdicts);
  for (const [at, code] of codes.entries()) expect(lines[at + 1].includes(`(exit ${code}: `)).toBe(code !== 0);
});

const nothingCompared: StepResult = {
  exitCode: 0,
  report: {
    verdict: {
      kind: 'status',
      outcome: 'undecided',
      status: { verdict: 'INCONCLUSIVE', exitCode: 0, text: 'nothing was compared' },
    },
  },
};

it('does not count a step that compared nothing as passed', () => {
  const partly: StepResult = {
    exitCode: 0,
    report: {
      verdict: {
        kind: 'status',
        outcome: 'undecided',
        status: { verdict: 'PASS', exitCode: 0, text: 'lock', skipped: ['timing'] },
      },
    },
  };
  expect(linesOf([{ exitCode: 0 }, nothingCompared, partly])).toEqual([
    'PASS  lockbench ci: 2 of 3 steps passed. Inconclusive: b, parts of c.',
    '  PASS                   a',
    '  INCONCLUSIVE (exit 0)  b: nothing was compared',
    '  PASS                   c: lock',
    '                         Skipped: timing.',
  ]);
});

it('does not pass if no step has a result', () => {
  const conform: StepResult = { exitCode: 0, report: { verdict: { kind: 'plain', outcome: 'undecided' } } };
  expect(linesOf([nothingCompared, conform, conform])[0]).toMatch(/^INCONCLUSIVE \(exit 0\) .* 0 of 3 steps passed/);
});

it('gives a benchmark the verdict of its own last line, and says that safety was not tested', () => {
  const benchmark: StepResult = { exitCode: 0, report: runPage(result([run('single', { contenders: 1 })])) };
  expect(linesOf([benchmark, { exitCode: 0 }, { exitCode: 0 }]).slice(0, 2)).toEqual([
    'PASS  lockbench ci: 3 of 3 steps passed. Inconclusive: parts of a.',
    '  PASS  a: mutual exclusion is inconclusive',
  ]);
});

it('counts a step with a warning as passed, but does not print a bare PASS', () => {
  const warned: StepResult = {
    exitCode: 0,
    report: {
      verdict: { kind: 'status', outcome: 'undecided', status: { verdict: 'WARN', exitCode: 0, text: 'lock' } },
    },
  };
  expect(linesOf([{ exitCode: 0 }, warned, { exitCode: 0 }]).slice(0, 3)).toEqual([
    'WARN (exit 0)  lockbench ci: 3 of 3 steps passed. Warnings: b.',
    '  PASS           a',
    '  WARN (exit 0)  b: lock',
  ]);
  expect(linesOf([{ exitCode: 4 }, warned, { exitCode: 0 }])[0]).toMatch(/^FAIL .* 1 failed\. Warnings: b\.$/);
});
