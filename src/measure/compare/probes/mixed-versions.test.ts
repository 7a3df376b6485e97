import { expect, it } from 'vitest';
import type { Client } from './client.js';
import { mixedVerdict, overlapsOf } from './mixed-versions.js';

const keyed = (prefix: string) => ({ keyParts: [prefix, ''] as const });
const renamed = [keyed('lock:'), keyed('locks:')] as const;

it('names the direction, and the keys only if they differ', () => {
  const [bug] = mixedVerdict([{ holder: 'old', afterMs: 5 }], renamed).bugs;
  expect(bug).toMatchObject({ name: 'mixed-versions', isMistake: true, accept: 'mixed-versions' });
  expect(bug.explanation).toMatchObject({
    cause: 'The old version locks the key lock:NAME, and the new one locks:NAME',
    observed: 'On the same servers, the new version got the lock while the old one held it',
    note: expect.stringContaining('only while both versions are deployed') as string,
  });
  const [other] = mixedVerdict([{ holder: 'new', afterMs: 5 }], [keyed('a'), keyed('a')]).bugs;
  expect(other.explanation?.cause).toBeUndefined();
});

it('passes without an overlap, and does not fail if nothing was tested', () => {
  expect(mixedVerdict([], renamed)).toEqual({ bugs: [], whyUntested: null });
  expect(mixedVerdict('it threw', renamed)).toEqual({ bugs: [], whyUntested: 'it threw' });
});

it('does not count an overlap that the end of a lease can explain', () => {
  const leases = [1000, 2000].map((ttlMs) => ({ ttlMs, ms: 500 }));
  const short = [keyed('a'), { ...keyed('a'), leases }] as const;
  expect(mixedVerdict([{ holder: 'new', afterMs: 400 }], short).bugs).toHaveLength(1);
  expect(mixedVerdict([{ holder: 'new', afterMs: 600 }], short)).toEqual({
    bugs: [],
    whyUntested: expect.stringContaining('lease') as string,
  });
});

type Version = 'old' | 'new';

/** Returns two old processes and a new one. `sees` lists the versions whose locks each version respects. */
function processesOf(sees: Record<Version, readonly Version[]>): readonly Client[] {
  let holder: Version | null = null;
  const processOf = (version: Version) => (step: string) => {
    if (step === 'getsHeld') return Promise.resolve(holder === null || !sees[version].includes(holder));
    holder = step === 'hold' ? version : null;
    return Promise.resolve();
  };
  return [processOf('old'), processOf('old'), processOf('new')] as Client[];
}

it.each<[Record<Version, Version[]>, Version[]]>([
  [{ old: ['old', 'new'], new: ['old', 'new'] }, []],
  [{ old: ['old', 'new'], new: ['new'] }, ['old']],
  [{ old: ['old'], new: ['old', 'new'] }, ['new']],
  [{ old: ['old'], new: ['new'] }, ['new', 'old']],
])('if the versions respect the locks of %j, the overlapped holders are %j', async (sees, holders) => {
  expect((await overlapsOf(processesOf(sees), 2)).map(({ holder }) => holder)).toEqual(holders);
});

it('tests nothing if two old processes do not exclude each other', async () => {
  await expect(overlapsOf(processesOf({ old: [], new: ['new'] }), 1)).rejects.toThrow('two processes of the old');
});
