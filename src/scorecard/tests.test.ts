import { describe, expect, it } from 'vitest';
import { missingLibrary } from '../base/packages.js';
import { openCatalogue } from '../plan/catalogue.js';
import { resolvePlan } from '../plan/resolve.js';
import { eventTestsOf, gatingFaults, testsOf } from './tests.js';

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

  it('has only columns with known faults', () => {
    expect(names).toEqual(expect.arrayContaining([...gatingFaults.values()].flat()));
  });
});
