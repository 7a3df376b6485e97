// @module-tag long
/** Runs each lock under all conditions that it must tolerate, and under random combinations of them. */
import { describe, expect, it } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import { conditionSets, randomConditions } from './conditions.testing.js';
import { inVirtualTime } from './virtual-bench.testing.js';

type Name = keyof typeof conditionSets;

/** Redlock does not tolerate servers that lose their data. */
const all = (Object.keys(conditionSets) as Name[]).filter((name) => name !== 'serversForget');
const without = (...names: readonly Name[]): readonly Name[] => all.filter((name) => !names.includes(name));
/** Locks on a single server do not tolerate wrong clocks. */
const equalClocks = without('fastClocks', 'mixedClocks');
/** Under these conditions, a client may wait very long for a lock that needs the votes of all servers. */
const notStarving = without('slowAnswers', 'pausedAfterCommand', 'extendedUnderFaults');
/** Simple locks, such as SETNX, are safe only without lost answers and without paused clients. */
const faultless: readonly Name[] = ['calm', 'sharedSession', 'evenSplit', 'scriptsForgotten', 'serverFrozen'];

const designs: readonly (readonly [strategy: string, conditions: readonly Name[]])[] = [
  ['redlock', all],
  ['redlock@fanout=sequential', without('slowNetwork')],
  ['redlock@quorum=all', notStarving],
  ['redlock-fenced', all],
  ['redlock-fair', all],
  ['redlock-fair@quorum=all', notStarving],
  ['single', equalClocks],
  ['single-fenced', equalClocks],
  ['single-notify', equalClocks],
  ['single-fair', equalClocks],
  ['failover', equalClocks],
  ['setnx', [...faultless, 'overtime']],
  ['single-del', faultless],
];
/** These locks share most of their code with `redlock` or `single`, so most of their conditions are tagged `long`. */
const variants = /^(redlock.|single-(fenced|notify|fair)|failover)/;
const seeds = 1;
const randomSeeds = 8;

inVirtualTime('a lock in virtual time', (bench) => {
  describe.each(designs)('%s', (strategy, names) => {
    const cases = names.map((name) =>
      variants.test(strategy) && !/UnderFaults|serverDown/.test(name) ? long(name) : name,
    );
    eachCase(cases, 'keeps its promises: %s', async (name) => {
      expect(await bench().sweep(strategy, conditionSets[name], seeds)).toEqual(new Map());
    });
  });

  const complete = designs.filter(([, names]) => names.length > faultless.length + 1);
  eachCase(
    complete.map((one) => (one[0] === 'redlock' ? one : long(one))),
    '%s keeps its promises under random conditions',
    async (strategy) => {
      for (let seed = 1; seed <= randomSeeds; seed += 1) {
        const { verdicts, isSettled } = await bench().run(strategy, randomConditions(seed), seed);
        // Not every client gets the lock, because the faults never end.
        const failed = verdicts.filter(({ verdict, check }) => verdict === 'fail' && check !== 'deadlock-freedom');
        expect({ seed, isSettled, failed }).toEqual({ seed, isSettled: true, failed: [] });
      }
    },
  );

  it('breaks without a lock', async () => {
    const found = await bench().sweep('none', conditionSets.calm, 1);
    expect([...found.keys()]).toEqual(expect.arrayContaining(['mutual-exclusion', 'lost-updates']));
  });

  eachCase(
    [['redlock', 'mutual-exclusion'], long(['redlock-fenced', 'fencing-order'])],
    'servers that lose their data break %s, but not with all servers as quorum',
    async (strategy, check) => {
      const { serversForget } = conditionSets;
      expect([...(await bench().sweep(strategy, serversForget, 50, check)).keys()]).toContain(check);
      expect((await bench().sweep(`${strategy}@quorum=all`, serversForget, 4)).has(check)).toBe(false);
    },
  );
});
