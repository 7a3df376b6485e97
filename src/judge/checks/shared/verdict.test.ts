import { expect, it } from 'vitest';
import { rowFlags, type CheckContext } from '../../../contract/index.js';
import { ns, reason } from '../outcomes.testing.js';
import { context, faultOf } from '../testing.js';
import { excuseForLateness } from './verdict.js';

const lease = { enterNs: ns(100), validUntilNs: ns(600), flags: rowFlags.measured };

it.each<[string, boolean, Partial<CheckContext>, Parameters<typeof excuseForLateness>[2]]>([
  ['needs less than 80 % of the TTL', true, { holdMs: 799 }, undefined],
  ['needs 80 % of the TTL', false, { holdMs: 800 }, undefined],
  ['needs less than 80 % of its lease', true, { holdMs: 399 }, lease],
  ['needs 80 % of its lease', false, { holdMs: 400 }, lease],
  ['has extended its lease', true, { holdMs: 900 }, { ...lease, flags: rowFlags.extended }],
  ['watches its lease', true, { holdMs: 900, holder: 'guarded' }, lease],
  ['is simulated', false, { holdMs: null, holder: 'guarded' }, lease],
])('a late holder that %s is excused: %s', (_, isExcused, more, section) => {
  expect(excuseForLateness({ faults: [] }, { ...context, holder: 'naive', ...more }, section)).toEqual(
    isExcused ? reason('late-holder') : null,
  );
});

it('excuses no late holder in a run with a fault', () => {
  expect(excuseForLateness({ faults: [faultOf('cut', [], 0, 1)] }, { ...context, holdMs: 5 }, lease)).toBeNull();
});
