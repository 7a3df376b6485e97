import { expect, it } from 'vitest';
import { progressText } from './search-progress.js';

it('shows the phase and its finished share, or the time that is left', () => {
  const progress = { phase: 'singles', share: 0.419, finished: 1372 } as const;
  expect(progressText(progress, Infinity)).toBe('injecting single faults, 41 % done, 1,372 test cases in all');
  expect(progressText({ ...progress, share: 1.2 }, Infinity)).toContain(', 100 % done');
  expect(progressText({ ...progress, phase: 'pairs' }, 9400)).toBe(
    'injecting pairs of faults, 9 s left, 1,372 test cases in all',
  );
});
