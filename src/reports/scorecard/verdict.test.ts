import { describe, expect, it } from 'vitest';
import type { ScorecardCell } from '../../scorecard/cell.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { firstScreenOf } from '../shared/first-screen.js';
import { cell, cleanSearch, event, loadResult, pageOf, row } from './cards.testing.js';
import { statusIn } from '../shared/testing.js';

type Given = Parameters<typeof pageOf>;
const topOf = (...given: Given): readonly string[] => firstScreenOf(pageOf(...given)).top;

const lostData = cell('restart-empty', 'BROKEN');
const single = row('single', [event('server dies', 'no lock'), event('network splits', 'held'), lostData]);
const failover = row('failover', [event('server dies', 'held'), event('network splits', 'BROKEN'), lostData]);
const own = (cells: ScorecardCell[], more: Partial<ScorecardRow> = {}) =>
  row('own', cells, { lockTest: cleanSearch, ...more });

describe('a comparison of built-in locks', () => {
  it('does not say PASS about unsafe locks', () => {
    expect(pageOf([single, failover]).verdict).toEqual({ kind: 'plain', outcome: 'undecided' });
  });
});

describe('the status line', () => {
  const held = event('job throws', 'held');
  const bug = { ...cleanSearch, findings: [{ name: 'late-release', isMistake: true }] } as const;
  const load = { rateHz: 100, holdMs: 10, keys: 4, clients: 8, latencyMs: [] };
  const loaded = (more: Parameters<typeof loadResult>[0]) => row('a', [], { underLoad: loadResult(more) });
  const lastRun = (carries: boolean | null) => ({ ...loaded({}), confirmation: loadResult({ carries }) });

  it.each<[RegExp, ...Given]>([
    [/^PASS {2}own: no bugs found$/, [own([held])]],
    [/^PASS .* Unsafe under 1 fault, unavailable under 1\.$/, [own([lostData, event('server dies', 'no lock')])]],
    [/^PASS .* Unavailable under 1 fault\.$/, [own([event('server dies', 'no lock')])]],
    [
      /^PASS .* no bugs found\. Inconclusive: 1 test\.$/,
      [own([cell('cut', 'not tested'), cell('kill', 'not decided')])],
    ],
    [
      /^PASS .* Did not sustain your load\.$/,
      [own([held], { underLoad: loadResult({ carries: false }) }), loaded({})],
      { load },
    ],
    [/^FAIL {2}own: 1 bug$/, [single, own([], { lockTest: bug })], {}, 5],
    [/^FAIL {2}own: 1 bug$/, [own([], { lockTest: bug })], {}, 0],
    [/^FAIL {2}own: less safe than single.*: cut\.$/, [own([lostData, cell('cut', 'BROKEN')]), single], {}, 5],
    [/^FAIL {2}own: unsafe even without a fault$/, [own([], { breaksWithoutFault: 'again' })], {}, 5],
    [/^INCONCLUSIVE {2}own: testing is incomplete$/, [row('own', [], { missing: 'no server' })], {}, 6],
    [/^INCONCLUSIVE \(exit 0\) {2}own/, [own([held], { lockTest: { ...cleanSearch, untested: ['waiting'] } })]],
    [/^INCONCLUSIVE {2}Scorecard: interrupted/, [single], { partial: true }, 130],
    [/^INCONCLUSIVE \(exit 0\) {2}No lock could be measured$/, [row('a', [], { freeLockUs: null })]],
    [/^PASS {2}a sustains your load of 100 jobs\/s$/, [loaded({})], { load }],
    [/^PASS .* Inconclusive: the final load test\.$/, [lastRun(null)], { load }],
    [/^FAIL {2}Every suitable lock failed/, [lastRun(false)], { load }, 4],
    [/^FAIL {2}No suitable lock sustains/, [loaded({ carries: false })], { load }, 4],
    [/^FAIL {2}No lock can sustain 100 jobs\/s, hold 10ms, 1 key,/, [], { load: { ...load, keys: 1 } }, 4],
    [/^INCONCLUSIVE \(exit 0\) .* on this machine$/, [loaded({ carries: false, time: 'real' })], { load }],
    [/^INCONCLUSIVE \(exit 0\) .* unknown whether a/, [loaded({ carries: null })], { load }],
    [/^INCONCLUSIVE \(exit 0\) {2}No lock was tested/, [row('a', [], { hasMistake: true })], { load }],
  ])('is %s', (line, ...given) => expect(topOf(...given)[0]).toMatch(line));

  it('counts the skipped tests below its headline', () => {
    expect(topOf([own([held, cell('cut', 'not tested')])])[1]).toBe('Skipped: 1 test.');
  });

  it.each([
    ['no lock', 'held', true],
    ['late write', 'refused', true],
    ['late write', 'no lock', true],
    ['BROKEN', 'late write', true],
    ['no lock', 'no lock', false],
    ['no lock', 'BROKEN', false],
    ['no lock', 'not decided', false],
    ['refused', 'held', false],
  ] as const)('for the result %s, where the built-in lock has %s, warns: %s', (ours, theirs, isWarning) => {
    const known = row('known', [event('planned switch', theirs)]);
    const status = statusIn(pageOf([own([held, event('planned switch', ours)])], { known }));
    expect(status.verdict).toBe(isWarning ? 'WARN' : 'PASS');
    expect(status.text.startsWith('own: worse than the built-in lock under 1 fault,')).toBe(isWarning);
  });

  it.each([
    [{ ttlMs: 1000, ms: 300_000 }, 'PASS'],
    [{ ttlMs: 1000, ms: 3000, isAtLeast: true }, 'PASS'],
    [{ ttlMs: 1000, ms: 3000 }, 'WARN'],
  ] as const)('for an outage of 5 s that did not end, with the lease %j, is %s', (lease, verdict) => {
    const lock = own([held, { ...event('holder crashes', 'no lock'), outageMs: 5000 }]);
    const leased = { ...lock, lockTest: { ...lock.lockTest!, leases: [lease] } };
    const known = row('known', [event('holder crashes', 'held')]);
    expect(statusIn(pageOf([leased], { known })).verdict).toBe(verdict);
  });

  it('is followed by the problems that the generated lock or single does not have', () => {
    const [dropped, stale] = [event('connection breaks', 'no lock'), cell('pause-before-write', 'late write')];
    const lock = own([dropped, stale, event('planned switch', 'no lock'), event('server dies', 'no lock')]);
    const known = row('known', [dropped, event('planned switch', 'held'), event('server dies', 'not decided')]);
    expect(topOf([lock, row('single', [stale])], { known })).toContainEqual(
      expect.stringMatching(/^Worse .*: planned failover\.$/),
    );
  });
});
