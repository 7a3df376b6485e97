/**
 * Simulates experiments, and counts how often the bootstrap reports a change that does not exist or misses a real one.
 */
import { describe, expect, it } from 'vitest';
import { seededRandom, type Random } from './random.js';
import { clusteredBootstrap, meanInterval, median, type Interval, proportionInterval } from './statistics.js';
import { proportionText } from '../../bench/proportion-text.js';
import { changeVerdict, logOf, reach, smallestEffect, type ChangeVerdict } from '../measure/compare/evaluate.js';
import { eachCase } from './cases.testing.js';

function normal(random: Random): number {
  return Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
}

interface Scenario {
  readonly generations: number;
  readonly slices: number;
  readonly bias: number;
  readonly noise: number;
  readonly correlation: number;
  /** The real slowdown in this experiment, as the logarithm of the ratio. 0: no slowdown */
  readonly effect: number;
}

const usual: Scenario = { generations: 10, slices: 20, bias: 0.015, noise: 0.09, correlation: 0.3, effect: 0 };

function experiment(scenario: Scenario, random: Random): number[][] {
  return Array.from({ length: scenario.generations }, () => {
    const bias = scenario.bias * normal(random);
    let correlated = 0;
    return Array.from({ length: scenario.slices }, () => {
      const uncorrelated = scenario.noise * Math.sqrt(1 - scenario.correlation ** 2) * normal(random);
      correlated = scenario.correlation * correlated + uncorrelated;
      const outlier = random() < 0.05 ? 0.4 * normal(random) : 0;
      return scenario.effect + bias + correlated + outlier;
    });
  });
}

function verdicts(scenario: Scenario, floor: number, trials: number): Readonly<Record<ChangeVerdict, number>> {
  const random = seededRandom(7, JSON.stringify(scenario));
  const counts = { regression: 0, improvement: 0, equivalent: 0, inconclusive: 0 };
  for (let i = 0; i < trials; i += 1)
    counts[changeVerdict(clusteredBootstrap(experiment(scenario, random), random, 400)!, logOf(floor), 'lower')] += 1;
  return counts;
}

describe('the interval of a mean', () => {
  const reported = (effect: number): number => {
    const random = seededRandom(3, `effect ${effect}`);
    const intervals = Array.from({ length: 2000 }, () =>
      meanInterval(Array.from({ length: 6 }, () => effect + 0.3 * normal(random)))!,
    );
    return intervals.filter(({ low, high }) => low > 0 || high < 0).length / intervals.length;
  };

  it('excludes the true value in 2.5 % of the cases', () => {
    expect(reported(0)).toBeGreaterThan(0.015);
    expect(reported(0)).toBeLessThan(0.035);
  });

  it('finds a large difference, and needs six values', () => {
    expect(reported(1)).toBeGreaterThan(0.95);
    expect(meanInterval([1, 1, 1, 1, 1])).toBeNull();
  });
});

describe('the clustered bootstrap', () => {
  eachCase(
    [
      ['usual noise', usual],
      ['six generations of six slices', { ...usual, generations: 6, slices: 6 }],
      ['processes differ by 4 %', { ...usual, bias: 0.04 }],
      ['strongly correlated slices', { ...usual, correlation: 0.6 }],
    ],
    'rarely reports a change if nothing has changed (%s)',
    (_, scenario) => {
      const trials = 300;
      const { regression, improvement } = verdicts(scenario, 0.03, trials);
      expect(regression / trials).toBeLessThanOrEqual(0.03);
      expect(improvement / trials).toBeLessThanOrEqual(0.04);
    },
  );

  it('finds the median of each resample', () => {
    const clusters = Array.from({ length: 8 }, (_, at) => [2 ** at, 3 ** at, 1].slice(0, 1 + (at % 3)));
    const random = seededRandom(1);
    const draw = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)];
    const resample = (): number[] =>
      clusters.flatMap(() => {
        const values = draw(clusters);
        return values.map(() => draw(values));
      });
    const same = seededRandom(1);
    for (let turn = 0; turn < 20; turn += 1) {
      const expected = median(resample());
      expect(clusteredBootstrap(clusters, same, 1)).toMatchObject({ low: expected, high: expected });
    }
  });

  it('nearly always finds a slowdown of 10 %, and usually one of 5 %', () => {
    expect(verdicts({ ...usual, effect: logOf(0.1) }, 0.05, 60).regression).toBeGreaterThanOrEqual(57);
    expect(verdicts({ ...usual, effect: logOf(0.05) }, 0.03, 60).regression).toBeGreaterThanOrEqual(36);
  });

  it('gives a wider interval than a bootstrap of pooled slices', () => {
    const random = seededRandom(3);
    const values = experiment({ ...usual, bias: 0.04 }, random);
    const width = ({ low, high }: Interval): number => high - low;
    const pooled = values.flat().map((value) => [value]);
    expect(width(clusteredBootstrap(pooled, random)!)).toBeLessThan(0.8 * width(clusteredBootstrap(values, random)!));
  });

  it('returns the same interval for the same seed, and null for fewer than six processes', () => {
    const values = experiment(usual, seededRandom(5));
    expect(clusteredBootstrap(values, seededRandom(9))).toEqual(clusteredBootstrap(values, seededRandom(9)));
    expect(clusteredBootstrap(values.slice(0, 5), seededRandom(9))).toBeNull();
    expect(clusteredBootstrap([...values.slice(0, 5), []], seededRandom(9))).toBeNull();
  });
});

describe('the verdict', () => {
  const floor = 0.05;
  const of = (low: number, estimate: number, high: number): Interval => ({ low, estimate, high });

  it.each([
    [of(0.06, 0.1, 0.14), 'lower', 'regression'],
    [of(0.06, 0.1, 0.14), 'higher', 'improvement'],
    [of(-0.14, -0.1, -0.06), 'higher', 'regression'],
    [of(-0.14, -0.1, -0.06), 'lower', 'improvement'],
    [of(0.01, 0.06, 0.11), 'lower', 'regression'],
    [of(-0.01, 0.06, 0.11), 'lower', 'inconclusive'],
    [of(0.01, 0.04, 0.07), 'lower', 'inconclusive'],
    [of(-0.04, 0, 0.04), 'lower', 'equivalent'],
    [of(0.01, 0.02, 0.04), 'lower', 'equivalent'],
    [of(-0.2, 0, 0.2), 'lower', 'inconclusive'],
  ] as const)('for the interval %o, where %s is better, is %s', (interval, better, verdict) =>
    expect(changeVerdict(interval, floor, better)).toBe(verdict),
  );

  it('comes with the smallest detectable effect and the reach of the interval', () => {
    expect(smallestEffect(of(-0.1, 0, 0.1), floor)).toBeCloseTo(0.143);
    expect(smallestEffect(of(-0.001, 0, 0.001), floor)).toBe(floor);
    expect(reach(of(-0.02, 0.01, 0.04))).toBe(0.04);
  });
});

describe('a proportion', () => {
  it('has an upper bound of three divided by the number of trials if nothing was observed', () =>
    expect(proportionInterval(0, 100)).toEqual({ low: 0, high: 0.03 }));

  it('has the Wilson interval otherwise', () => {
    const { low, high } = proportionInterval(5, 50)!;
    expect(low).toBeCloseTo(0.0435, 3);
    expect(high).toBeCloseTo(0.2136, 3);
    expect(proportionInterval(10, 10)!.high).toBe(1);
  });

  it('is formatted with its interval, and as a dash without trials', () => {
    expect(proportionText(0, 100)).toBe('0 of 100 (0.0 to 3.0 %)');
    expect(proportionText(0, 0)).toBe('-');
  });
});
