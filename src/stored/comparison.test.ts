import { expect, it } from 'vitest';
import { omit } from '../base/omit.js';
import { compared, version } from '../reports/comparison/against.testing.js';
import { currentAgainst } from './against.js';
import { currentComparison, type StoredComparison } from './comparison.js';
import { releasedDocument } from './fields.testing.js';

const storedBy = (commit: string) => releasedDocument(`${commit}/results/comparison/compare.json`) as StoredComparison;

it('gives a comparison of version 1 the current names', () => {
  const stored = storedBy('1661b1c');
  const external = [{ host: 'a', port: 1, tls: false }];
  const clientOptions = { baseline: {}, candidate: { package: 'redlock' } };
  const { plan, generations } = currentComparison({ ...stored, clientOptions, plan: { ...stored.plan, external } });
  expect(plan).toMatchObject({ baseline: { library: null }, candidate: { backend: 'redis', library: 'redlock' } });
  expect(plan.external).toEqual({ redis: external });
  const [{ pairs, totals }] = stored.generations;
  expect(generations[0].pairs[0].baseline.locks).toBe(pairs[0].baseline.cycles);
  expect(generations[0].acquireP99Us.candidate).toBe(totals?.candidate.acquireP99Us);
});

it('has null for a value that was not measured, also if the file has 0', () => {
  const { exact, generations, noise } = currentComparison(storedBy('d6527bca'));
  expect(storedBy('d6527bca').exact.candidate.commandsPerGrant).toBe(0);
  expect(exact.candidate).toMatchObject({ commandsPerGrant: null, roundTripsPerGrant: null });
  expect([generations[0].totals, generations[0].pairs[0].baseline.queuedMs, noise.loopDelayMs]).toEqual([
    null,
    null,
    null,
  ]);
});

it('completes a comparison with a git revision', () => {
  const current = compared(version(), version());
  expect(currentAgainst(omit(current, 'isIdentical', 'testedOn'))).toEqual(current);
});
