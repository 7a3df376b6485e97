import { describe, expect, it } from 'vitest';
import { missingLibrary } from '../base/packages.js';
import { openCatalogue } from '../plan/catalogue.js';
import { resolvePlan } from '../plan/resolve.js';
import { eventTestsOf, gatingFaults, testsOf } from './tests.js';
import type { Resolve } from './set-up.js';

const catalogue = await openCatalogue();
const names = catalogue.faults.map(({ name }) => name);
const installed = catalogue.strategies.filter((lock) => missingLibrary(lock) === null);

describe('the scorecard', () => {
  it.each(names)('can test %s with at least one lock', (name) => {
    const locks = installed.filter(
      ({ name: lock }) =>
        testsOf(lock, [[name]], catalogue.faults, (options) => resolvePlan(options, catalogue, 1), 1).length > 0,
    );
    expect(locks).not.toEqual([]);
  });

  it('has a prediction for every lock', () => {
    // The last prediction of a fault is for all locks without an earlier one.
    for (const { name, scorecard } of catalogue.faults)
      expect(scorecard.predictions.at(-1)?.locks, name).toBeUndefined();
  });

  it('cuts off a holder when it partitions the clients', () => {
    const tests = eventTestsOf('setnx', {
      faults: catalogue.faults,
      resolve: (options) => resolvePlan(options, catalogue, 1),
      trials: 1,
    });
    const partition = tests.find(({ event }) => event === 'network splits');
    expect(partition?.plan.faults).toMatchObject([{ name: 'cut', event: 'granted' }]);
  });

  it.each([
    ['failover', 'BROKEN', 'BROKEN', 'BROKEN'],
    ['failover@waitReplicas=1', 'BROKEN', 'held', 'BROKEN'],
    ['failover-sentinel@waitReplicas=1', 'BROKEN', 'held', 'BROKEN'],
    ['failover-sentinel@waitReplicas=all', 'held', 'held', 'held'],
    ['failover@waitReplicas=2', 'held', 'held', 'held'],
  ])('predicts for %s: a lagging replica %s, a partition %s, and one with three replicas %s', (lock, ...outcomes) => {
    const resolve: Resolve = (options) => resolvePlan(options, catalogue, 1);
    const [lagging] = testsOf(lock, [['promote-lagging', 'sentinel-failover']], catalogue.faults, resolve, 1);
    const events = eventTestsOf(lock, { faults: catalogue.faults, resolve, trials: 1 });
    const partitions = events.filter(({ fault }) => fault === 'split-brain');
    partitions.sort(
      (one, other) => one.plan.strategies[0].topology.replicas - other.plan.strategies[0].topology.replicas,
    );
    expect([lagging, ...partitions].map(({ prediction }) => prediction?.outcome)).toEqual(outcomes);
    expect(partitions.map(({ plan }) => plan.strategies[0].topology.replicas)).toEqual([2, 3]);
  });

  it('has only columns with known faults', () => {
    expect(names).toEqual(expect.arrayContaining([...gatingFaults.values()].flat()));
  });
});
