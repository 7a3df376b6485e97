import { expect, it } from 'vitest';
import type { CpuChange, ProbeChange } from '../../contract/probes.js';
import { changed, version } from './against.testing.js';
import { casesOf, changesOf } from './against.testing.js';
import { lockReportOf } from './lock-changes.js';
import { gapLines } from './gap-words.js';

const at = (line: number) => ({ file: 'src/lock.mjs', line, packages: [] });
const rise = { baseline: 20, candidate: 120, verdict: 'worse', isAccepted: false } as const;
const names: ProbeChange = { ...rise, name: 'cost.manyNames' };
const namesText = 'locking 50 different keys concurrently takes 120 round trips instead of 20';
const cpuText = 'an acquire + release takes 120us of client CPU instead of 20.0us';
const inPackage = { name: 'encode', file: 'redis/encoder.js', line: 31, isInPackage: true, addedUs: 64 };

it('suggests a size with a margin', () => {
  const probes = [{ ...rise, name: 'cost.wakeUp', baseline: 3000, candidate: 80_000 } as const];
  expect(changesOf(changed({ probes }), 'probe')).toMatchObject([
    { excess: 'Change +77.0ms, limit +20.0ms', accept: 'cost.wakeUp=120ms' },
  ]);
});

it.each<[string, Partial<ProbeChange>, string, number | undefined, number]>([
  ['its line', { cause: { text: 'SET waits', origin: at(14) } }, ' (SET waits)', 14, 14],
  ['no line', { cause: { text: 'SET waits', origin: null } }, ' (SET waits)', undefined, 6],
  ['no cause', {}, '', undefined, 6],
])('a probe with %s is annotated there, or at the first known command', (_, more, seen, shown, line) => {
  const commands = [null, at(6), at(9)].map((origin) => ({ name: 'SET', roundTrip: 1, isRelease: false, origin }));
  const document = changed({ probes: [{ ...names, ...more }] }, { candidate: version({}, {}, { commands }) });
  expect(changesOf(document, 'probe').map(({ mark, source }) => [mark, source?.line])).toEqual([['worse', shown]]);
  expect(casesOf(document, 'probe')).toEqual([
    { name: 'cost.manyNames', group: 'probe', outcome: 'failure', message: namesText + seen, place: at(line) },
  ]);
});

it.each([
  ['worse', 'accepted'],
  ['better', 'better'],
] as const)('an accepted probe that is %s passes with the mark "%s"', (verdict, mark) => {
  const candidate = { ...version(), costs: null };
  const document = changed({ probes: [{ ...names, verdict, isAccepted: true }] }, { candidate });
  expect(changesOf(document, 'probe')[0].mark).toBe(mark);
  expect(casesOf(document, 'probe')).toEqual([
    { name: 'cost.manyNames', group: 'probe', outcome: 'passed', message: expect.stringContaining('120') as string },
  ]);
});

it.each<[string, CpuChange['grown'], string]>([
  ['no function', [], cpuText],
  [
    'a function of a package',
    [inPackage, { name: 'take', file: 'lock.mjs', line: 26, isInPackage: false, addedUs: 8.26 }],
    `${cpuText} (CPU time grew most in encode (redis/encoder.js:31, about +64us) and take (lock.mjs:26, about +8.3us))`,
  ],
])("more CPU time in %s has no line in the user's code", (_, grown, message) => {
  const document = changed({ cpu: { ...rise, grown } });
  expect(casesOf(document, 'probe')).toEqual([{ name: 'CPU time', group: 'probe', outcome: 'failure', message }]);
  expect(changesOf(document, 'cpu')[0].source).toBeNull();
});

it('more CPU time while locks are held fails at its line, unless it is accepted', () => {
  const grown = [{ name: 'withLock', file: 'lock.mjs', line: 65, isInPackage: false, addedUs: 90 }];
  const heldCpu = { ...rise, grown, locks: 2000 };
  const document = changed({ heldCpu });
  expect([document.exitCode, changed({ heldCpu: { ...heldCpu, isAccepted: true } }).exitCode]).toEqual([4, 0]);
  expect(changesOf(document, 'cpu')).toMatchObject([
    { mark: 'worse', text: `with 2,000 other locks held, ${cpuText}`, source: { file: 'lock.mjs', line: 65 } },
  ]);
});

it('a lock that cannot hold many keys passes, and the report names the skipped measurement', () => {
  const document = changed({ heldCpu: null });
  expect([document.exitCode, changesOf(document, 'cpu')]).toEqual([0, []]);
  expect(gapLines(lockReportOf(document))).toMatchObject([
    { label: 'Skipped', text: expect.stringMatching(/many locks/) as string },
  ]);
});
