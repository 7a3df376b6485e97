import { expect, it } from 'vitest';
import type { LockFinding, LockTest } from '../../contract/index.js';
import { lostProtection } from './lost-protection.js';

const warning = (name: LockFinding['name']): LockFinding => ({ name, isMistake: false });
const on = (time: 'virtual' | 'real', more = {}) => ({ coverage: { time, ...more } as LockTest['coverage'] });
const plain = { findings: [warning('no-renewal')], renews: false, ...on('virtual') };
const renewing = { ...plain, findings: [], renews: true };
const extending = { ...renewing, renews: false };
const session = { ...extending, endsWithConnection: true } as const;
const aborts = { abortsJobs: true } as const;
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

it('leaves out what --accept names', () => {
  expect(lostProtection({ ...renewing, ...aborts }, plain, [], ['no-renewal'])).toMatchObject([{ name: 'no-signal' }]);
});
