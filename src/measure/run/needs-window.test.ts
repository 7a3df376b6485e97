import { expect, it } from 'vitest';
import { needsRound } from './enough-samples.js';
import { planOf } from './testing.js';

it.each([
  [{}, 1, [5000, 999], true],
  [{}, 1, [5000, 1000], false],
  [{}, 1, [0], false],
  [{}, 150, [999], false],
  [{ duration: '10s' }, 1, [999], false],
])(
  'an uncontended p99 with %o, after %i windows with %o samples, needs more: %s',
  async (more, windows, samples, is) => {
    const plan = await planOf({ strategy: 'single', threshold: 'uncontended.wait.p99<1s', ...more });
    expect(needsRound(plan.measurements[0], plan.repeat, windows, samples)).toBe(is);
  },
);
