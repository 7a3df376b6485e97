import { expect, it } from 'vitest';
import { run } from '../../reports/benchmark/testing.js';
import { optionChanges } from './option-changes.js';

it('lists the variables that were changed, removed or added since the baseline', () => {
  const baseline = run('own', { envValues: { SAME: '1', CHANGED: '20', REMOVED: '1' } });
  const candidate = run('own', { envValues: { SAME: '1', CHANGED: '50', ADDED: '2' } });
  expect(optionChanges(baseline, candidate)).toEqual([
    { option: '--env CHANGED', baseline: '20', candidate: '50' },
    { option: '--env REMOVED', baseline: '1', candidate: 'none' },
    { option: '--env ADDED', baseline: 'none', candidate: '2' },
  ]);
});
