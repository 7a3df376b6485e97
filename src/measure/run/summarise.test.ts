import { expect, it } from 'vitest';
import type { Measurement, NodeFailure } from '../../contract/index.js';
import { isEvaluated } from './summarise.js';

function evaluates(
  measurement: Measurement['name'],
  grants: number,
  errors: number,
  ...codes: NodeFailure['code'][]
): boolean {
  const nodeFailures = codes.map((code) => ({ node: 0, code, count: 1 }));
  return isEvaluated({ measurement, history: { counters: { grants, errors } }, nodeFailures });
}

it('ignores a measurement with a short TTL only if the lock or its server does not accept this TTL', () => {
  expect(evaluates('late', 0, 3)).toBe(false);
  expect(evaluates('late', 0, 0, 'ERR')).toBe(false);
  expect(evaluates('late', 0, 0)).toBe(true);
  expect(evaluates('late', 0, 0, 'TIMEOUT')).toBe(true);
  expect(evaluates('late', 0, 0, 'TIMEOUT', 'ERR')).toBe(false);
  expect(evaluates('late', 1, 3, 'ERR')).toBe(true);
});

it('never ignores another measurement, even if the lock has only thrown errors', () => {
  expect(evaluates('hot', 0, 3)).toBe(true);
});
