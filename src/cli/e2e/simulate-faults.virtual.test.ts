// @module-tag long
/** Each fault that the manual or a report names can be given to `simulate --fault`. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { simulateLock } from '../../api/simulate.js';
import { faultKinds, severeFaults, usualFaults } from '../../verify/test-cases/faults.js';
import { locksFolder } from './locks.testing.js';
import { planSimulation } from '../simulate-options.js';

const manual = readFileSync(new URL('../../../../docs/simulate-rules.md', import.meta.url), 'utf8');
const rows = /\n## Faults\n[^]*?\n## /.exec(manual)![0].matchAll(/^\| (`.+?) \|/gm);
const inTables = [...rows].flatMap(([, cell]) => cell!.match(/(?<=`)[a-z:-]+(?=`)/g)!);
const plain = `${locksFolder}correct/plain.mjs`;

it('the tables of the manual have every fault of the search', () => {
  expect(inTables.toSorted()).toEqual(Object.keys({ ...usualFaults, ...severeFaults }).toSorted());
});

it.for([
  [plain, { topology: 'replicated' }],
  [`${locksFolder}postgres/advisory.mjs`, { backend: 'postgres' }],
] as const)('each name in the tables selects its own fault for %s', async ([lock, options]) => {
  for (const fault of inTables) expect((await planSimulation(lock, { ...options, fault })).kinds).toEqual([fault]);
});

it('the categories of JSON reports, and the faults of test cases, are accepted too', async () => {
  const names = Object.entries(faultKinds).flatMap(([name, { trouble }]) => [name, trouble]);
  const { kinds } = await planSimulation(plain, { topology: 'replicated', fault: `${names.join(', ')} and \`Error\`` });
  expect(new Set(kinds)).toEqual(new Set(inTables));
});

it('only the chosen fault is run', async () => {
  const { coverage } = await simulateLock(plain, { fault: 'late-command', stories: 30 });
  expect(Object.keys(coverage.played).filter((name) => name in usualFaults)).toEqual(['late-command']);
});

it('a fault that cannot hit the lock does not pass, and says what it needs', async () => {
  await expect(simulateLock(plain, { fault: 'partition' })).rejects.toThrow(/^INCONCLUSIVE.*--nodes 3/s);
});
