import { expect, it } from 'vitest';
import type { CpuChange, ProbeChange } from '../../contract/probes.js';
import { changed, version } from './against.testing.js';
import { probeCases, probeFailures, probeNotes, probeRows } from './probe-words.js';

const at = (line: number) => ({ file: 'src/lock.mjs', line, packages: [] });
const rise = { baseline: 20, candidate: 120, verdict: 'worse', isAccepted: false } as const;
const names: ProbeChange = { ...rise, name: 'cost.manyNames' };
const namesText = '50 different names at once take 120 round trips instead of 20';
const cpuText = 'a job takes 120us of CPU time instead of 20.0us';
const inPackage = { name: 'encode', file: 'redis/encoder.js', line: 31, isInPackage: true, addedUs: 64 };

it('calls a later hand-over slower, and suggests a size with a margin', () => {
  const probes = [{ ...rise, name: 'cost.wakeUp', baseline: 3000, candidate: 80_000 } as const];
  expect(probeFailures(changed({ probes }))).toEqual([
    'lock is slower than on main: the hand-over to a waiter takes 80.0ms instead of 3.00ms',
    'If you want this, add --accept cost.wakeUp=120ms',
  ]);
});

it.each<[string, Partial<ProbeChange>, string, string | undefined, number]>([
  ['its line', { cause: { text: 'SET waits', origin: at(14) } }, ' (lock.mjs:14: SET waits)', 'lock.mjs:14', 14],
  ['no line', { cause: { text: 'SET waits', origin: null } }, ' (SET waits)', undefined, 6],
  ['no cause', {}, '', undefined, 6],
])('a probe with %s is annotated there, or at the first known command', (_, more, seen, cell, line) => {
  const commands = [null, at(6), at(9)].map((origin) => ({ name: 'SET', roundTrip: 1, isRelease: false, origin }));
  const document = changed({ probes: [{ ...names, ...more }] }, { candidate: version({}, {}, { commands }) });
  expect(probeRows(document)).toEqual([['round trips for 50 names at once', '20', '120', 'worse', cell]]);
  expect(probeCases(document)).toEqual([
    { name: 'cost.manyNames', group: 'probe', outcome: 'failure', message: namesText + seen, place: at(line) },
  ]);
});

it.each([
  ['worse', 'accepted'],
  ['better', 'better'],
] as const)('an accepted probe that is %s passes with the mark "%s"', (verdict, mark) => {
  const candidate = { ...version(), costs: null };
  const document = changed({ probes: [{ ...names, verdict, isAccepted: true }] }, { candidate });
  expect(probeRows(document)[0][3]).toBe(mark);
  expect(probeCases(document)).toEqual([
    { name: 'cost.manyNames', group: 'probe', outcome: 'passed', message: namesText },
  ]);
});

it.each<[string, CpuChange['grown'], string, string[]]>([
  ['no function', [], cpuText, []],
  [
    'a function of a package',
    [inPackage, { name: 'take', file: 'lock.mjs', line: 26, isInPackage: false, addedUs: 8.26 }],
    `${cpuText} (encoder.js:31 has grown most)`,
    [
      'The CPU time of a job has grown most in encode (redis/encoder.js:31, about 64us) and take (lock.mjs:26, about 8.3us)',
    ],
  ],
])("more CPU time in %s has no line in the user's code", (_, grown, message, notes) => {
  const document = changed({ cpu: { ...rise, grown } });
  expect(probeCases(document)).toEqual([{ name: 'CPU time', group: 'probe', outcome: 'failure', message }]);
  expect(probeNotes(document)).toEqual(notes);
});
