/** From the records of a skewed load to the table of its hottest keys. Answers are worked out on paper. */
import { describe, expect, it } from 'vitest';
import type { KeyChoice, RunResult } from '../contract/index.js';
import { failedShareOfKey } from '../measure/metrics/failed.js';
import { emptyHistogram, recordManyNs } from '../measure/record/histogram.js';
import { KeyLog } from '../measure/record/key-log.js';
import { outcomeIndex } from '../measure/record/request-log.js';
import { hottestKeysOf, type AllKeys } from '../measure/run/hottest-keys.js';
import { resultOfRecords, type WrittenRequest } from '../measure/run/records.testing.js';
import { planOf } from '../measure/run/testing.js';
import { atMs, openRecords } from '../measure/worker/contender.testing.js';
import { hottestKeyTables } from './benchmark/hottest-keys.js';
import { latency, rendered, result, run } from './benchmark/testing.js';
import html from './html.js';
import markdown from './markdown.js';
import table from './table.js';

const times = (count: number, from: number, request: Omit<WrittenRequest, 'worker' | 'at'>): WrittenRequest[] =>
  Array.from({ length: count }, (_, at) => ({ worker: at % 2, at: from + 10 * at, ...request }));

/** Key 0 gets 20 requests, of which 5 give up, 1 fails and 2 stay open. Key 1 gets 12, and two colder keys get 8. */
const requests = [
  ...times(3, -100, { key: 0, wait: 9, refusal: 'busy' }),
  ...times(12, 0, { key: 0, wait: 4 }),
  ...times(5, 200, { key: 0, wait: 8, refusal: 'busy' }),
  ...times(1, 300, { key: 0, wait: 8, refusal: 'unreachable' }),
  ...times(2, 400, { key: 0, wait: 2, refusal: 'cancelled' }),
  ...times(12, 500, { key: 1, wait: 2 }),
  ...times(4, 700, { key: 2, wait: 1 }),
  ...times(4, 800, { key: 150, wait: 3 }),
];

async function resultOf(keyChoice: KeyChoice) {
  const plan = await planOf({ strategy: 'single', workers: 2, contenders: 1, keys: 200, 'key-choice': keyChoice });
  const round = { ms: 1000, requests };
  return resultOfRecords(plan, [round, round]);
}

const textsOf = (...runs: RunResult[]): string[] => {
  const [{ label, rows, columns }] = hottestKeyTables(runs);
  const lines = rows.map((row, at) => [row.heading ?? [], row.label, columns.map(({ cells }) => cells[at].text)]);
  return [[label, columns.map(({ title }) => title)], ...lines].map((line) => line.flat().join('|'));
};

describe('the records of a skewed load', () => {
  it('are split by key over all workers and rounds, without the warm-up', async () => {
    const [skewed] = (await resultOf('zipf')).runs;
    expect(skewed.hottestKeys).toMatchObject([
      { key: 0, requests: 40, failed: 12, unfinished: 4, waitUs: { count: 40, mean: 5000, max: 8000 } },
      { key: 1, requests: 24, failed: 0, waitUs: { count: 24, mean: 2000 } },
      { key: null, requests: 16, failed: 0, waitUs: { count: 16, mean: 2000, max: 3000 } },
    ]);
    expect(textsOf(skewed)).toEqual([
      'hottest keys|requests|failed|unfinished|mean|p50|max',
      'key 1|50.0 %|33.3 %|10.0 %|≥5.00ms|4.00ms|≥8.00ms',
      'key 2|30.0 %|0 %|0 %|2.00ms|2.00ms|2.00ms',
      '198 others|20.0 %|0 %|0 %|2.00ms|-|3.00ms',
    ]);
  });

  it('include a request that was never sent', async () => {
    const { tally } = await openRecords({ keyChoice: 'hot' });
    atMs(900, () => tally.missed(200e6, 1));
    expect(tally.keys?.groups.map(({ outcomes }) => outcomes[outcomeIndex.open])).toEqual([0, 1, 0]);
    expect(tally.keys?.groups[1].waitNs.at(-1)).toBe(700e6);
  });
});

it('does not count by key in an even load, however the requests happen to fall', async () => {
  expect((await resultOf('uniform')).runs[0].hottestKeys).toBeUndefined();
  for (const plan of [{ keyChoice: 'uniform' }, { keyChoice: 'own' }, { keyChoice: 'zipf', keys: 1 }] as const)
    expect((await openRecords(plan)).tally.keys).toBeNull();
});

/** @param counts The requests for each of the first five keys, and then for all others. All wait 1 ms and succeed. */
function split(keyChoice: KeyChoice, keys: number, counts: readonly number[], changes: Partial<AllKeys> = {}) {
  const log = new KeyLog(keys);
  counts.forEach((count, key) => {
    for (let i = 0; i < count; i += 1) log.add(key, 1e6, outcomeIndex.succeeded);
  });
  const asked = counts.reduce((all, count) => all + count);
  return hottestKeysOf({ keys, keyChoice }, [log.groups], {
    requests: { asked, succeeded: asked, gaveUp: 0, failed: 0, open: 0 },
    histograms: { wait: emptyHistogram(), response: emptyHistogram() },
    incompleteWaits: 0,
    ...changes,
  }).hottestKeys;
}

it.each([
  ['all five of a long Zipf run', 'zipf', 200, [340, 170, 110, 85, 70, 1225], 5],
  ['the first key of a short run', 'zipf', 200, [3, 1, 0, 0, 0, 16], 1],
  ['none if the first key got no request', 'hot', 200, [0, 1, 0, 0, 0, 1], 0],
  ['no key with under ten requests', 'zipf', 200, [20, 10, 9, 9, 9, 20], 2],
  ['no key with under 1 % of the requests', 'zipf', 9000, [100, 20, 19, 0, 0, 1861], 2],
  ['no key within chance of the colder ones', 'hot', 6, [900, 35, 16, 16, 16, 16], 1],
  ['a key beyond chance', 'hot', 6, [900, 36, 16, 16, 16, 16], 2],
  ['no key that is only slightly hotter', 'zipf', 3, [3000, 1499, 1000], 1],
  ['never the last key', 'zipf', 3, [3000, 1500, 1000], 2],
  ['none unless the plan or the counts prove a skew', 'uniform', 6, [20, 18, 17, 16, 15, 14], 0],
] as const)('shows %s', (_, keyChoice, keys, counts, shown) => {
  expect(split(keyChoice, keys, counts)?.filter(({ key }) => key !== null).length ?? 0).toBe(shown);
});

it('shows no keys if a worker has lost its counts', () => {
  const lost = { asked: 41, succeeded: 41, gaveUp: 0, failed: 0, open: 0 };
  expect(split('hot', 2, [30, 10], { requests: lost })).toBeUndefined();
});

it('gives each key its share of the requests that an outage kept from being sent', () => {
  const wait = emptyHistogram();
  recordManyNs(wait, 2 ** 30, 40);
  const histograms = { wait, response: emptyHistogram() };
  const unsent = { count: 40, failed: 8, open: 4, surplus: 0 };
  const [hot, others] = split('hot', 2, [30, 10], { histograms, unsent, incompleteWaits: 4 })!;
  expect(hot).toMatchObject({ requests: 60, failed: 6, unfinished: 3, waitUs: { count: 30, max: 2 ** 30 / 1000 } });
  expect(others).toMatchObject({ requests: 20, failed: 2, unfinished: 1 });
  expect(hot.waitUs.mean).toBeCloseTo((1e6 + 2 ** 30) / 2000);
  expect(failedShareOfKey(hot)).toBe(6 / 57);
});

it('does not let the fast errors of an outage inflate the failures of a key', () => {
  const log = new KeyLog(2);
  for (let i = 0; i < 40; i += 1) log.add(i < 30 ? 0 : 1, 1e6, i % 2 ? outcomeIndex.failed : outcomeIndex.succeeded);
  const { hottestKeys } = hottestKeysOf({ keys: 2, keyChoice: 'hot' }, [log.groups], {
    requests: { asked: 40, succeeded: 20, gaveUp: 0, failed: 20, open: 0 },
    unsent: { count: 0, failed: 0, open: 0, surplus: 16 },
    histograms: { wait: emptyHistogram(), response: emptyHistogram() },
    incompleteWaits: 0,
  });
  expect(hottestKeys).toMatchObject([
    { requests: 18, failed: 3 },
    { requests: 6, failed: 1 },
  ]);
});

it('marks the waits of every key as lower bounds if waits of unknown keys are missing', () => {
  const marks = split('hot', 2, [300, 100], { incompleteWaits: 2 })!.map(({ waitUs }) => waitUs.atLeast);
  expect(marks).toEqual([
    ['mean', 'p999', 'max'],
    ['mean', 'p99', 'p999', 'max'],
  ]);
});

describe('recorded names', () => {
  const named = (strategy: string, ...keyNames: string[]): RunResult => {
    const figures = { requests: 50, failed: 0, waitUs: latency(1000, null, 2000) };
    const hottestKeys = [0, null].map((key) => ({ key, ...figures }));
    const plain = run(strategy, { keys: 2, hottestKeys });
    return { ...plain, load: { ...plain.load, keyNames } };
  };

  it('stand under their lock, on one short line', () => {
    const lines = textsOf(named('a', 'x\u001B[2J\ny'), named('b', 'tenant:eu-west:customer:0123456789'));
    expect(lines.slice(1).map((line) => line.split('|', 2).join(' '))).toEqual([
      'a x\\u001b[2J y',
      'a 1 other',
      'b tenant:eu-w…r:0123456789',
      'b 1 other',
    ]);
  });

  it('stay text in every format', () => {
    const of = result([named('single', '<img src=x>|*a*')]);
    expect(rendered(table, of)).toContain('<img src=x>|*a*');
    expect(rendered(markdown, of)).toContain('| `<img src=x>\\|*a*` |');
    expect(rendered(html, of)).toContain('&lt;img src=x');
    expect(rendered(html, of)).not.toContain('<img src=x');
  });
});
