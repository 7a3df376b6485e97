/** Injects the most important faults into real Redis servers. Two files share them, so that they run in parallel. */
import { it } from 'vitest';
import { clientsUnder, expectedCases, quickFaults, usualCaseOf } from './expected.testing.js';
import { expectCase, expectNothingLeftBehind } from './testing.js';

expectNothingLeftBehind();

it.each(quickFaults.servers.map((fault) => [fault, usualCaseOf(fault).says]))('%s %s', (fault) =>
  expectCase(fault, usualCaseOf(fault), clientsUnder(fault, usualCaseOf(fault))[0]),
);

it('split-brain breaks WAIT 1 behind a managed endpoint', () => {
  const [withReplica] = expectedCases['split-brain'].filter(({ plan }) => plan.strategy === 'failover@waitReplicas=1');
  return expectCase('split-brain', withReplica, 'pipelined');
});
