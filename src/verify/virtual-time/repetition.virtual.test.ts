// @module-tag long
/** The same run with the same seed sends the same commands at the same times. */
import { expect, it } from 'vitest';
import { listPlugins } from '../../user-code/plugins.js';
import { eachCase, long } from '../../base/cases.testing.js';
import type { LockStrategy } from '../../contract/index.js';
import { conditionSets } from './conditions.testing.js';
import { inVirtualTime } from './virtual-bench.testing.js';

const locks = (await listPlugins<LockStrategy>('strategy'))
  .filter(
    ({ backend, topology, library }) =>
      backend === 'redis' && !['none', 'sentinel'].includes(topology) && library === undefined,
  )
  .map(({ name }) => name);

const { calm, sharedUnderFaults, extendedUnderFaults, pauses, serverDown } = conditionSets;
const troubled = [sharedUnderFaults, extendedUnderFaults, pauses, serverDown];

inVirtualTime('a run in virtual time', (bench) => {
  eachCase(
    locks.map((lock) => (lock === 'redlock' ? lock : long(lock))),
    'repeats exactly: %s',
    async (lock) => {
      for (const conditions of troubled) {
        const [first, second] = [await bench().run(lock, conditions, 1), await bench().run(lock, conditions, 1)];
        expect(first.commands.length).toBeGreaterThan(0);
        expect(second.commands).toEqual(first.commands);
        expect(second.verdicts).toEqual(first.verdicts);
      }
    },
  );

  it('is different with another seed', async () => {
    const runs = [await bench().run('redlock', calm, 1), await bench().run('redlock', calm, 2)];
    expect(runs[1]!.commands).not.toEqual(runs[0]!.commands);
  });
});
