import { expect, it } from 'vitest';
import { withBaseline } from '../../measure/compare/count-changes.js';
import { timedCommand } from './baseline-limits.js';
import { quorum, result, run, type RunChanges } from './testing.js';

const adapter = { ...quorum, file: './a.mjs', env: ['URLS'] };
const retry = { kind: 'fixed', minMs: 2, maxMs: 2, limit: null } as const;

it.each<[RunChanges, RunChanges, string[], string]>([
  [
    {},
    { retry, ttlMs: 1 },
    ['--retry', '--ttl'],
    '--baseline a@retry=full-jitter:5ms-500ms --candidate a@retry=fixed:2ms',
  ],
  [adapter, adapter, [], './a.mjs --against main --env URLS --nodes 5'],
  [{ file: './b.mjs' }, { file: './a.mjs' }, [], '--baseline ./b.mjs --candidate ./a.mjs'],
])(
  'lists the options that differ, and the command that also compares time (case %#)',
  (before, now, options, words) => {
    const old = result([run('a', before)]);
    const given = { path: 'old', result: old, run: old.runs[0], accepted: [], inconclusiveFails: false };
    const { baseline, runs } = withBaseline(result([run('a', now)]), given);
    expect(baseline?.optionChanges?.map(({ option }) => option)).toEqual(options);
    expect(timedCommand(baseline!, runs[0])).toBe(`npx lockbench compare ${words}`);
  },
);

it('offers no command that compares a built-in lock with itself', () => {
  const old = result([run('a')]);
  const given = { path: 'old', result: old, run: old.runs[0], accepted: [], inconclusiveFails: false };
  const { baseline, runs } = withBaseline(result([run('a')]), given);
  expect(timedCommand(baseline!, runs[0])).toBeNull();
});
