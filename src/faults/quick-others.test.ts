/** Injects the most important faults into real Redis servers. Two files share them, so that they run in parallel. */
import { it } from 'vitest';
import { clientsUnder, quickFaults, usualCaseOf } from './expected.testing.js';
import { expectCase, expectNothingLeftBehind } from './testing.js';

expectNothingLeftBehind();

it.each(quickFaults.others.map((fault) => [fault, usualCaseOf(fault).says]))('%s %s', (fault) =>
  expectCase(fault, usualCaseOf(fault), clientsUnder(fault, usualCaseOf(fault))[0]),
);
