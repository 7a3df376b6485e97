import { expect, it } from 'vitest';
import { parseConfig } from '../plan/config.js';
import { concludeSteps, withOverrides } from './ci.js';

it.each([
  [[0, 0, 0], 0, ['ok a', 'ok b', 'ok c']],
  [[4, 0, 0], 4, ['not met a (exit code 4)', 'ok b', 'ok c']],
  [[0, 6, 4], 6, ['ok a', 'not valid b (exit code 6)', 'not met c (exit code 4)']],
  [[3, 5, 6], 5, ['could not run a (exit code 3)', 'VIOLATED b (exit code 5)', 'not valid c (exit code 6)']],
  [[5, 130], 130, ['VIOLATED a (exit code 5)', 'interrupted b (exit code 130)', 'not run c']],
])('steps with the exit codes %j end with %i', (codes, expected, lines) => {
  const { text, exitCode } = concludeSteps([{ title: 'a' }, { title: 'b' }, { title: 'c' }], codes);
  expect(exitCode).toBe(expected);
  expect(text.trim().replace(/ +/g, ' ').split('\n ').slice(1)).toEqual(lines);
});

it('gives an option of the command line only to the steps that have it', () => {
  const steps = parseConfig('{ "run": { "duration": "9s" }, "conform": { "strategy": "single" } }', 'ci.json');
  const changed = withOverrides(steps, { _: ['ci'], duration: '2s', quiet: true });
  expect(changed.map(({ options }) => options)).toEqual([{ duration: '2s' }, { strategy: 'single' }]);
  expect(() => withOverrides(steps, { _: ['ci'], budget: '20s' })).toThrow('does not support --budget');
});
