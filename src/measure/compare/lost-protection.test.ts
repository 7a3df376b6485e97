import { expect, it } from 'vitest';
import type { LockFinding, LockTest, Protection } from '../../contract/index.js';
import { isProtectionUnknown, lostProtection } from './lost-protection.js';

const warning = (name: LockFinding['name']): LockFinding => ({ name, isMistake: false });
const on = (time: 'virtual' | 'real', more = {}) => ({ coverage: { time, ...more } as LockTest['coverage'] });
const plain = { findings: [warning('no-renewal')], renews: false, ...on('virtual') };
const renewing = { ...plain, findings: [], renews: true };
const extending = { ...renewing, renews: false };
const session = { ...extending, endsWithConnection: true } as const;
const aborts = { abortsJobs: true } as const;
const keeps = (keptMs: number, more: Partial<Protection> = {}) => ({
  ...renewing,
  protection: { leaseMs: 1000, keptMs, isLost: keptMs < 300_000, isTold: null, ...more },
});
const told = (isTold: boolean | null) => keeps(300_000, { isTold });
/** On the wall clock, the probe's job lasts only three leases. */
const timed = (more: Partial<Protection> = {}) => ({
  ...keeps(3000, { isLost: false, isTold: true, ...more }),
  ...on('real'),
});
type Tested = Parameters<typeof lostProtection>[0];

it.each<[string, Tested, Tested, string[]]>([
  ['a removed renewal', renewing, plain, ['no-renewal']],
  ['a removed extend', extending, plain, ['no-renewal']],
  ['a removed abort', { ...renewing, ...aborts }, renewing, ['no-signal']],
  ['the removal of both', { ...renewing, ...aborts }, plain, ['no-renewal', 'no-signal']],
  ['a removed abort at the expiry, on the wall clock', { ...plain, ...aborts, ...on('real') }, plain, ['no-signal']],
  ['an added renewal', plain, renewing, []],
  ['an added abort', plain, { ...plain, ...aborts }, []],
  ['a kept abort', { ...plain, ...aborts }, { ...renewing, ...aborts }, []],
  [
    'an abort that the few faults of the wall clock may have missed',
    { ...renewing, ...aborts, ...on('real') },
    renewing,
    [],
  ],
  [
    'a lease that was too long to see its renewal',
    { ...extending, ...on('real', { isRenewalUnseen: true }) },
    plain,
    [],
  ],
  ['a lease in place of a session', session, plain, []],
  ['a session in place of a lease', { ...renewing, ...aborts }, session, []],
  ['a single renewal', keeps(300_000), keeps(1250), ['no-renewal']],
  ['a lower limit', keeps(4000), keeps(3400), ['no-renewal']],
  ['a new limit below five leases', keeps(300_000), keeps(4900), ['no-renewal']],
  ['a new limit of five leases', keeps(300_000), keeps(5000), []],
  ['a higher limit', keeps(2000), keeps(4000), []],
  ['another renewal interval with the same limit', keeps(4000), keeps(3600), []],
  ['a longer lease with the same longest hold', keeps(4000), keeps(4000, { leaseMs: 3000 }), []],
  ['a shorter lease with as many renewals', keeps(9000, { leaseMs: 3000 }), keeps(3000), []],
  ['a longer lease that is renewed once', keeps(300_000), keeps(12_500, { leaseMs: 10_000 }), ['no-renewal']],
  ['a probe that was cut short', keeps(300_000), keeps(2000, { isLost: false }), []],
  ['a random lease without renewal', { ...keeps(2000), ...plain }, { ...keeps(1000), ...plain }, []],
  ['a job that is no longer told', told(true), told(false), ['no-signal']],
  ['a job that is told now', told(false), told(true), []],
  ['an old probe without a result', told(null), told(false), []],
  ['a new probe without a result', told(true), told(null), []],
  ['a longer lease with as many renewals', keeps(2500), keeps(7500, { leaseMs: 3000 }), []],
  ['a single renewal on the wall clock', timed(), timed({ keptMs: 1500, isLost: true }), ['no-renewal']],
  ['a lost signal on the wall clock', timed(), timed({ isTold: false }), ['no-signal']],
  ['no change on the wall clock', timed(), timed(), []],
  ['a session that tells no job, in place of a lease', told(true), { ...told(false), ...session }, []],
])('judges %s', (_, before, now, names) => {
  const bugs = lostProtection(before, now, [], []);
  expect(bugs.map(({ name, isMistake, accept }) => [name, isMistake, accept])).toEqual(
    names.map((name) => [name, true, name]),
  );
});

it('makes a new warning about a missing abort a bug only if the old version aborted, and keeps its test case', () => {
  const found = { ...warning('no-signal'), place: 'lock.mjs:7' };
  const both = { ...renewing, ...aborts };
  expect(lostProtection(both, both, [found, warning('stuck')], [])).toMatchObject([{ ...found, isMistake: true }]);
  expect(lostProtection(plain, renewing, [found], [])).toEqual([]);
});

it.each([
  [keeps(300_000), 'at least 5m'],
  [keeps(4012), '4s'],
])('says for how long each version kept the lock', (before, oldTime) => {
  expect(lostProtection(before, keeps(1212), [], [])[0].text).toBe(
    `a long job loses its lock after 1.2s, and the old version kept it for ${oldTime}`,
  );
});

it('leaves out what --accept names', () => {
  expect(lostProtection({ ...renewing, ...aborts }, plain, [], ['no-renewal'])).toMatchObject([{ name: 'no-signal' }]);
});

const unseen = { isTold: null, disturbed: ['signal'] } as const;
it.each<[string, Tested, Tested, boolean]>([
  ['nothing was disturbed', timed(), timed(), false],
  ['the new renewal was disturbed', timed(), timed({ disturbed: ['renewal'] }), true],
  ['the old version had no renewal to lose', { ...timed(), ...plain }, timed({ disturbed: ['renewal'] }), false],
  ['the old renewal was disturbed, and the new one works', timed({ disturbed: ['renewal'] }), timed(), false],
  [
    'the old renewal was disturbed, and the new one fails',
    timed({ disturbed: ['renewal'] }),
    timed({ isLost: true }),
    true,
  ],
  ['the new signal was disturbed', timed(), timed(unseen), true],
  ['the old version had no signal to lose', timed({ isTold: false }), timed(unseen), false],
  ['the old signal was disturbed, and the new one is missing', timed(unseen), timed({ isTold: false }), true],
  ['the old signal was disturbed, and the new one works', timed(unseen), timed(), false],
])('the protection is unknown if %s: %#', (_, before, now, isUnknown) => {
  expect(isProtectionUnknown(before, now)).toBe(isUnknown);
});
