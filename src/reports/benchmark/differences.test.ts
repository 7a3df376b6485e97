import { describe, expect, it } from 'vitest';
import type { Comparison, RunResult } from '../../contract/index.js';
import { differenceFindings } from './differences.js';
import { latency, nothingMeasured, quorum, result, round, run, type RunChanges } from './testing.js';

const textsOf = (runs: readonly RunResult[], comparisons: readonly Comparison[] = []): string[] =>
  differenceFindings(result(runs, { comparisons })).map(({ text }) => text);
const taking = (name: string, us: number, changes: RunChanges = {}): RunResult =>
  run(name, { latencyUs: { acquire: latency(us, 5000, 9000) }, ...changes });
const inRounds = (...roundsUs: number[]): RunChanges => ({ repeats: roundsUs.map((us, at) => round(at + 1, 9, us)) });
const start = 'a@x compared with a in this run:';

describe('a variant of a lock', () => {
  it.each<[us: number, changes: RunChanges, isClear: boolean]>([
    [899, {}, false],
    [900, {}, true],
    [401, {}, false],
    [400, {}, true],
    [0, {}, false],
    [900, inRounds(700, 950), false],
    [900, inRounds(701, 950), true],
    [300, inRounds(200, 500), false],
    [300, inRounds(200, 499), true],
  ])('with %d us is compared with rounds from 500 to 700 us: case %#', (us, changes, isClear) => {
    expect(textsOf([taking('a', 600, inRounds(500, 700)), taking('a@x', us, changes)])).toEqual(
      isClear ? [`${start} acquire p50 ${us}us instead of 600us`] : [],
    );
  });

  it('is not compared with a latency that is missing or 0', () => {
    const unknown = (name: string): RunResult => run(name, { latencyUs: { acquire: nothingMeasured } });
    expect(textsOf([taking('a', 0), taking('a@x', 600)])).toEqual([]);
    expect(textsOf([unknown('a'), taking('a@x', 600)])).toEqual([]);
    expect(textsOf([taking('a', 600), unknown('a@x')])).toEqual([]);
  });

  it('is compared with the first variant if the original did not run', () => {
    expect(textsOf([taking('a@y', 100), taking('a@x', 300)])).toEqual([
      'a@x compared with a@y in this run: acquire p50 300us instead of 100us',
    ]);
  });

  it('keeps only the wait if free locks were already compared', () => {
    const runs = [taking('a', 100), taking('a@x', 300, { waitUs: latency(8120, 90_000, 99_000), commandsPerGrant: 9 })];
    const [free, hot] = (['free', 'hot'] as const).map((measurement) => ({
      measurement,
      fastest: 'a',
      other: 'a@x',
      ratio: null,
    }));
    expect(textsOf(runs, [hot])).toEqual([
      `${start} acquire p50 300us instead of 100us; wait p99 90.0ms instead of 41.2ms`,
    ]);
    expect(textsOf(runs, [hot, free])).toEqual([`${start} wait p99 90.0ms instead of 41.2ms`]);
  });

  it('is not compared by a lower percentile of the wait', () => {
    expect(textsOf([run('a'), run('a@x', { waitUs: latency(90_000, null, 99_000) })])).toEqual([]);
  });
});

describe('a variant with another retry policy', () => {
  const retry = { kind: 'fixed', minMs: 20, maxMs: 30, limit: null } as const;
  const policies = 'The two strategies differ only in the retry policy: fixed 20ms instead of full-jitter 5ms-500ms.';
  const together = 'a@x sends more commands, because clients that failed at the same time also retry at the same time.';
  const later = (name: string): string =>
    `Clients of ${name} wait longer, because they notice later that the lock is free.`;
  const slow = latency(700, 90_000, 99_000);

  it.each<[RunChanges, string]>([
    [{ commandsPerGrant: 9 }, `commands per grant 9.00 instead of 3.00. ${policies} ${together}`],
    [
      { commandsPerGrant: 9, waitUs: slow },
      `commands per grant 9.00 instead of 3.00; wait p99 90.0ms instead of 41.2ms. ${policies} ${together}`,
    ],
    [{ waitUs: slow }, `wait p99 90.0ms instead of 41.2ms. ${policies} ${later('a@x')}`],
    [{ waitUs: { ...slow, p99: null, p90: 800 } }, `wait p90 800us instead of 24.7ms. ${policies} ${later('a')}`],
    [{ waitUs: latency(700, null, 900) }, `wait p50 700us instead of 8.12ms. ${policies} ${later('a')}`],
    [{ waitUs: slow, options: { fanout: 'sequential' } }, 'wait p99 90.0ms instead of 41.2ms'],
    [{ waitUs: slow, ...quorum }, 'wait p99 90.0ms instead of 41.2ms'],
  ])('gets the explanation %#', (changes, text) =>
    expect(textsOf([run('a'), run('a@x', { retry, ...changes })])).toEqual([`${start} ${text}`]),
  );

  it('is compared by a percentile that the original has too', () => {
    expect(textsOf([run('a', { waitUs: latency(700, null, 900) }), run('a@x', { retry })])).toEqual([
      `${start} wait p50 8.12ms instead of 700us. ${policies} ${later('a@x')}`,
    ]);
  });
});

it('names the quickest design, and only those that are clearly slower', () => {
  const runs = [taking('a', 800), taking('b', 200), taking('c', 200), taking('d', 0), taking('e', 500)];
  expect(differenceFindings(result(runs))).toEqual([
    {
      level: 'note',
      labels: [],
      text: 'b had the lowest acquire latency in this run (p50 200us); a needed 4.00 times as long to get a lock and e needed 2.50 times as long to get a lock',
      evidence: [],
    },
  ]);
});
