/** Too little data does not show equality: an inconclusive comparison gives what it measured, and claims no more. */
import { describe, expect, it } from 'vitest';
import type { RealTimePart } from '../../measure/compare/against-document.js';
import { conclude, type Evidence } from '../../measure/compare/conclude.js';
import type { WorkerSetResults } from '../../measure/compare/worker-set.js';
import { pairOf, repeated, setOf, setsOf, type Changes } from '../../measure/compare/steady.testing.js';
import { documentOf, evidence, plan, side } from '../../measure/compare/testing.js';
import { againstPage } from './against-page.js';
import { caseNamesOf, changed, compared, excessesOf, linesLabelled, rowsOf, version } from './against.testing.js';
import { comparisonPage } from './page.js';
import { statusIn } from '../shared/testing.js';

/** Returns six sets of workers. The baseline has 1,000 acquires in each window. */
const between = (one: number, other: number, more: Changes = {}): WorkerSetResults[] =>
  [one, other].flatMap((locks) => setsOf(3, { locks, ...more }));

describe('two locks', () => {
  const named = { ...plan, baseline: { ...side, label: 'old' }, candidate: { ...side, label: 'new' } };
  const pageOf = (sets: WorkerSetResults[]) => comparisonPage(documentOf(sets, { plan: named }));

  it.each([
    [
      between(640, 1000),
      'new had 0.8 times the throughput of old (95 % interval: 0.64 to 1), but this run is too noisy to confirm it',
    ],
    [
      between(1010, 1070),
      'new had 1.04 times the throughput of old (95 % interval: 1.01 to 1.07), but this run is too noisy to tell whether the difference exceeds 5.0 %',
    ],
    [
      [320, 500].flatMap((acquireP50Us) => setsOf(3, { acquireP50Us })),
      'new had 1 times the acquire p50 of old (95 % interval: 0.8 to 1.25), but this run is too noisy to confirm it',
    ],
  ])('get their ratio (case %#)', (sets, reason) => {
    expect(pageOf(sets).answer).toEqual([`Reason: ${reason}. Use a larger --budget.`]);
  });

  it('pass only the metrics that are decided', () => {
    expect(caseNamesOf(pageOf(between(640, 1000))).slice(2, 4)).toEqual([
      'skipped | metric | throughput',
      'passed | metric | acquire p50',
    ]);
  });

  it('get an estimate for a baseline without an acquire in most windows', () => {
    const sets = repeated(6, setOf([pairOf({}, { locks: 0 })]));
    expect(rowsOf(pageOf(sets))[1]).toMatch(/^throughput \| ~2.50\/s \| 5,000\/s /);
  });
});

describe('--against', () => {
  function pageOf(sets: WorkerSetResults[], more: Partial<Evidence> = {}, inconclusiveFails = false) {
    const floors = { throughput: 0.25, p50: 0.25, isStrict: true } as const;
    const { verdict, invalid, metrics } = conclude(evidence(sets, { floors, ...more }));
    const violations = { baseline: 0, candidate: 0 };
    const part: RealTimePart = { keys: 'free', verdict, why: invalid.join('; '), metrics, violations, folder: null };
    return againstPage(changed({ realTime: [part], inconclusiveFails }));
  }

  it('shows a slowdown that the time limit left unconfirmed', () => {
    const page = pageOf([setOf(repeated(4, pairOf({ locks: 0, acquireP50Us: null })))], { reachedLimitMs: 45_000 });
    expect(statusIn(page).verdict).toBe('INCONCLUSIVE');
    expect(statusIn(page).text).toContain('at least 10 times slower');
    expect(statusIn(page).text).toContain(
      'The uncontended benchmark looks slower (throughput -100 %), but that is not',
    );
    expect(rowsOf(page).at(-1)).toBe('throughput, uncontended | 5,000/s | ~2.50/s | inconclusive [warning]');
    expect(excessesOf(page)).toEqual([
      expect.stringMatching(/^Change -\S+ % \[-100, -99.9\] \(95 % CI\), limit -20.0 %/),
    ]);
    expect(linesLabelled(page, 'Inconclusive')[0].text).toContain('reached its time limit of 45s');
  });

  it('shows the median if only that is inconclusive', () => {
    const page = pageOf([320, 720].flatMap((acquireP50Us) => setsOf(3, { acquireP50Us })));
    expect(rowsOf(page).at(-1)).toBe('acquire p50, uncontended | 400us | 480us | inconclusive [warning]');
    expect(excessesOf(page).at(-1)).toBe('Change +20 % [-20, +80] (95 % CI), limit +25.0 %.');
    expect(statusIn(page).text).not.toContain('looks slower');
  });

  it('does not take a better median for an unchanged throughput', () => {
    const sets = between(250, 1000, { acquireP50Us: 200 });
    const page = pageOf(sets);
    expect(statusIn(page).text).toMatch(/no regression in what was compared.* Inconclusive: uncontended throughput/);
    expect(rowsOf(page).slice(-2)).toEqual([
      'throughput, uncontended | 5,000/s | 2,500/s | inconclusive [warning]',
      'acquire p50, uncontended | 400us | 200us | ✓ improved [good]',
    ]);
    expect(linesLabelled(page, 'Inconclusive')[0].text).toMatch(/too noisy to confirm.* up to 30[01] % slower$/);
    expect(statusIn(pageOf(sets, {}, true)).verdict).toBe('FAIL');
  });

  it('does not call a cost unchanged if its mean has doubled, but its seeds disagree', () => {
    const versions = [version({ 'cost.wait': [9000, 11_000] }), version({ 'cost.wait': [8000, 32_000] })] as const;
    const page = againstPage(compared(...versions));
    expect(statusIn(page)).toMatchObject({
      verdict: 'PASS',
      text: expect.stringContaining('Inconclusive: cost.wait') as string,
    });
    expect(excessesOf(page)).toEqual(['Change +10.0ms, limit +2.50ms, but it varies too much to confirm.']);
    expect(caseNamesOf(page)).toContain('skipped | cost | cost.wait');
    expect(statusIn(againstPage(compared(...versions, 'cost.wait'))).text).toMatch(/no regression$/);
  });
});
