import { expect, it } from 'vitest';
import type { RequestTimeline } from '../contract/index.js';
import { requestToShow, requestOfRound } from './one-request.js';

function timeline(kind: RequestTimeline['kind'], waitMs: number, steps = 1): RequestTimeline {
  const lines = Array.from({ length: steps }, () => ({ atMs: 0, place: null, text: 'PING', count: 1, ms: 1 }));
  return { kind, waitMs, lines, omitted: 0, ...(kind === 'hung' && { hungCount: 3 }) };
}

it('prefers the hung request that got furthest, then a failure, and then the longest wait', () => {
  const inOrder = [
    timeline('hung', 5, 4),
    timeline('hung', 9, 1),
    timeline('failed', 1),
    timeline('gave up', 50),
    timeline('slowest', 900),
    timeline('slowest', 800, 5),
  ];
  expect(inOrder.map((_, at) => requestToShow(inOrder.slice(at).toReversed()))).toEqual(inOrder);
});

it('counts the hung requests of all workers', () => {
  const all = [timeline('hung', 1), timeline('slowest', 1), timeline('hung', 2)];
  expect(requestOfRound(all)).toMatchObject({ waitMs: 2, hungCount: 6 });
});
