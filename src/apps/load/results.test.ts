import { afterEach, expect, it, vi } from 'vitest';
import { seededRandom } from '../../base/random.js';
import { frequentResults, ResultSample, type EndedCall, type SampledCalls } from './results.js';

afterEach(() => vi.unstubAllEnvs());

function sampleOf(count: number, callAt: (at: number) => Partial<EndedCall>): SampledCalls {
  const sample = new ResultSample(seededRandom(1, 'results'));
  for (let at = 0; at < count; at += 1)
    sample.add({ name: 'sell', id: 1 + (at % 20), kind: 'returned', value: null, hasGivenUp: false, ...callAt(at) });
  return sample.finish();
}

function resultsOf(count: number, callAt: (at: number) => Partial<EndedCall>): Record<string, number> {
  const { frequent } = frequentResults([sampleOf(count, callAt)], false);
  return Object.fromEntries(frequent.map(({ text, ratio }) => [text, Number(ratio.toFixed(1))]));
}

it('samples the whole run, not only its start', () => {
  expect(resultsOf(50_000, (at) => ({ value: at < 10_000 ? 'sold' : 'sold out' }))).toEqual({
    '"sold out"': 0.8,
    '"sold"': 0.2,
  });
});

it('weights each worker by its number of calls', () => {
  const samples = [sampleOf(9000, () => ({ value: 'busy' })), sampleOf(1000, () => ({ value: 'sold' }))];
  expect(frequentResults(samples, true)).toEqual({
    sampled: 2000,
    frequent: [
      { text: 'sell: "busy"', ratio: expect.closeTo(0.9) },
      { text: 'sell: "sold"', ratio: expect.closeTo(0.1) },
    ],
  });
});

it('ignores ids, times and tokens, but keeps a status', () => {
  const value = (at: number): unknown => ({
    status: at % 5 === 0 ? 409 : 200,
    body: JSON.stringify({ id: 1 + (at % 20), at: 1e12 + at, order: crypto.randomUUID(), text: `order ${at}` }),
  });
  const body = 'body.at: …, body.id: …, body.order: "TOKEN", body.text: "order N"';
  expect(resultsOf(1000, (at) => ({ value: value(at) }))).toEqual({
    [`{${body}, status: 200}`]: 0.8,
    [`{${body}, status: 409}`]: 0.2,
  });
});

it('keeps a frequent value among many others, and a number in a string', () => {
  expect(resultsOf(1000, (at) => ({ value: at % 5 === 0 ? -1 : at }))).toEqual({ '…': 0.8, '-1': 0.2 });
  expect(resultsOf(1000, (at) => ({ value: at % 2 === 0 ? '0' : '1' }))).toEqual({ '"0"': 0.5, '"1"': 0.5 });
});

it('tells apart calls that return the same value, but threw or went without their lock', () => {
  expect(
    resultsOf(100, (at) => ({ hasGivenUp: at < 30, ...(at >= 90 && { kind: 'threw', value: 'conflict' }) })),
  ).toEqual({
    null: 0.6,
    'null without the lock': 0.3,
    'throws "conflict"': 0.1,
  });
});

it('masks secrets by their value and by the name of their field', () => {
  vi.stubEnv('STRIPE_SECRET', 'correct horse');
  const value = { apiKey: 'open sesame', hasToken: true, note: 'sent correct horse to redis://:swordfish@host' };
  const [text] = Object.keys(resultsOf(10, () => ({ value })));
  expect(text).toBe('{apiKey: ***, hasToken: true, note: "sent *** to redis://:***@host"}');
});
