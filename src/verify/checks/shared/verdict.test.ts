import { expect, it } from 'vitest';
import { rowFlags, type CheckContext } from '../../../contract/index.js';
import { ns, reason } from '../outcomes.testing.js';
import { context, faultOf, historyOf, verdictOf } from '../testing.js';
import lostUpdates from '../lost-updates.js';
import overstay from '../overstay.js';
import { whyLatenessIsIgnored, wasStarvedAt } from './verdict.js';

const lease = { enterNs: ns(100), validUntilNs: ns(600), flags: rowFlags.measured };

it.each<[string, boolean, Partial<CheckContext>, Parameters<typeof whyLatenessIsIgnored>[2]]>([
  ['needs less than 80 % of the TTL', true, { holdMs: 799 }, undefined],
  ['needs 80 % of the TTL', false, { holdMs: 800 }, undefined],
  ['needs less than 80 % of its lease', true, { holdMs: 399 }, lease],
  ['needs 80 % of its lease', false, { holdMs: 400 }, lease],
  ['has extended its lease', true, { holdMs: 900 }, { ...lease, flags: rowFlags.extended }],
  ['watches its lease', true, { holdMs: 900, holder: 'guarded' }, lease],
  ['is simulated', false, { holdMs: null, holder: 'guarded' }, lease],
])('a late holder that %s is ignored: %s', (_, isIgnored, more, section) => {
  expect(whyLatenessIsIgnored({ faults: [] }, { ...context, holder: 'naive', ...more }, section, false)).toEqual(
    isIgnored ? reason('late-holder') : null,
  );
});

it('ignores no late holder in a run with a fault', () => {
  expect(
    whyLatenessIsIgnored({ faults: [faultOf('cut', [], 0, 1)] }, { ...context, holdMs: 5 }, lease, false),
  ).toBeNull();
});

const starvedEarly = { faults: [faultOf('cut', [], 50_000, 55_000)], starved: [{ fromNs: ns(100), toNs: ns(500) }] };

it.each([
  [99, false],
  [100, true],
  [3700, true],
  [3701, false],
])('starvation until 500 ms, with a TTL of 2 s and retries of 200 ms, explains a failure at %i ms: %s', (ms, is) => {
  expect(wasStarvedAt(starvedEarly, { ttlMs: 2000, retryMaxMs: 200 }, ns(ms))).toBe(is);
});

const overrunAt = (ms: number) => [
  { contender: 0, enter: ms - 5, validUntil: ms, leave: ms + 3 },
  { contender: 1, enter: ms + 1, validUntil: ms + 1000, leave: ms + 2 },
];
const whileStarved = Array.from({ length: 20 }, (_, at) => 200 + 10 * at);

it.each([
  ['undecided', whileStarved],
  ['fail', [51_000]],
  ['fail', [...whileStarved, 51_000]],
])('starvation must explain every late holder: %s (case %#)', (verdict, timesMs) => {
  const resource = { kind: 'memory', believed: [1000], found: [900] } as const;
  const history = historyOf(timesMs.flatMap(overrunAt), { ...starvedEarly, resource });
  for (const check of [lostUpdates, overstay])
    expect(verdictOf(check, history, { holdMs: 1 })).toMatchObject({ verdict });
});

it.each([
  ['auto', rowFlags.tooLong, false],
  ['naive', rowFlags.tooLong, false],
  ['guarded', rowFlags.tooLong, true],
  ['auto', 0, true],
] as const)(
  'with --holder %s and the flags %i, a starved machine explains a late holder: %s',
  (holder, flags, isIgnored) => {
    const section = { ...lease, flags: rowFlags.extended | flags };
    const history = { faults: [faultOf('cut', [], 0, 1)] };
    expect(whyLatenessIsIgnored(history, { ...context, holder, holdMs: 9000 }, section, true) !== null).toBe(isIgnored);
  },
);
