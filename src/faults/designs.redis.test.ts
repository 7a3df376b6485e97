/** One run of each main design on real servers, with a fault that must break it. */
import { it } from 'vitest';
import { expectedCases } from './expected.testing.js';
import { expectCase, expectNothingLeftBehind } from './testing.js';

expectNothingLeftBehind();

it.each([
  ['setnx', 'crash-holder'],
  ['failover', 'promote-lagging'],
  ['redlock', 'restart-empty'],
])('%s is broken by %s', (design, fault) => {
  const breaking = expectedCases[fault].find(
    ({ plan, fails }) => fails[String(plan.strategy).split(',').indexOf(design)] != null,
  );
  return expectCase(fault, breaking!, 'pipelined');
});
