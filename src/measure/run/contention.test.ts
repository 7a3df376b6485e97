import { expect, it } from 'vitest';
import { silent } from '../../base/observer.js';
import type { Coverage, LockFinding, Simulation, Verdict } from '../../contract/index.js';
import { failed, latency, passed, run, undecided } from '../../reports/benchmark/testing.js';
import { simulationText } from '../../reports/simulation/page.js';
import { emptySearchResult } from '../../verify/findings/search.js';
import { simulationOf, type SimulationRequest } from '../../verify/virtual-time/simulate.js';
import {
  contentionOf,
  contentionTest,
  findingOf,
  needsContention,
  withContention,
  type Contention,
  type PlanLoad,
} from './contention.js';
import { strategyOf } from './evaluated.testing.js';
import { flawless } from './lock-files.testing.js';

const check = 'mutual-exclusion';
const overlaps = { ...failed(check, 3), samples: 50 };
const coverage: Coverage = { ...emptySearchResult.coverage, time: 'real', steps: 2, singles: [4, 4] };
const strategy = strategyOf('ours', { file: 'ours.mjs', env: ['REDIS_URL'] });
const bug = (trouble: 'none' | 'paused', isMistake = true): LockFinding => ({
  name: 'not-refused',
  isMistake,
  story: { number: 1, trouble, mistake: 'overlap' },
});

it.each<[string, Verdict[], number, number, number]>([
  ['a clean run', [passed(check, 100), failed('overstay', 2)], 9000, 100, 0],
  ['too few acquires', [passed(check, 99)], 1, 0, 0],
  ['overlaps', [overlaps], 500, 50, 3],
  ['overlaps beside a wait of over half the lease', [overlaps], 501, 0, 0],
  ['a disturbed run', [{ ...undecided(check, 'a stall'), samples: 500 }], 1, 0, 0],
  ['no check', [], 1, 0, 0],
])('reads %s', (_, verdicts, longestMs, acquires, violations) => {
  const measured = run('ours', { verdicts, ttlMs: 1000, waitUs: latency(1, 1, 1000 * longestMs) });
  expect(contentionOf(measured)).toEqual({ acquires, violations });
});

it('is needed on the wall clock, unless a bug without a fault would explain every overlap', () => {
  expect(needsContention({ coverage, findings: [bug('paused')] })).toBe(true);
  expect(needsContention({ coverage, findings: [bug('none', false)] })).toBe(false);
  expect(needsContention({ coverage: { ...coverage, time: 'virtual' }, findings: [] })).toBe(false);
});

it.for([
  [undefined, '3s'],
  [5, '15s'],
] as const)('plans %s times the usual length as %s', async ([times, duration], { signal }) => {
  const refuse: PlanLoad = (options) => Promise.reject(new Error('not run', { cause: options }));
  const contend = contentionTest(refuse, { servers: 'auto', image: 'unused' }, signal, silent);
  await expect(contend({ ...flawless, strategy }, times)).rejects.toMatchObject({ cause: { duration } });
});

function simulated(
  contention: Contention,
  changes: Partial<SimulationRequest> = {},
  findings: LockFinding[] = [],
): Promise<Simulation> {
  const request = { strategy, signal: new AbortController().signal, ...changes };
  const test = { ...flawless, coverage, findings };
  const simulation = simulationOf(request, test, { ...emptySearchResult, stories: 9, isConclusive: true }, {});
  return withContention({ simulation, test }, request, async () => contention);
}

const race = { acquires: 700, violations: 10 };
const textOf = (simulation: Simulation): string => simulationText(simulation, 'simulate').replaceAll(/\s+/g, ' ');

it('fails a simulation with a race, and replays it with a benchmark', async () => {
  const text = textOf(await simulated({ ...race, finding: findingOf(strategy, race, { keys: '1' }) }));
  expect(text).toMatch(/^FAIL .*bug \[overlap\].* 10 of 700 acquires/);
  expect(text).toContain('lockbench --strategy ./ours.mjs --env REDIS_URL --keys 1 --stories 0');
});

it('passes with --accept overlap', async () => {
  const finding = findingOf({ ...strategy, accepted: ['overlap'] }, race, {});
  expect(textOf(await simulated({ ...race, finding }))).toMatch(/^PASS .*1 accepted bug/);
});

it('says whether contention was tested', async () => {
  expect(textOf(await simulated({ acquires: 700, violations: 0 }))).toContain('700 acquires under real contention');
  const text = textOf(await simulated({ acquires: 0, violations: 0 }));
  expect(text).toMatch(/real contention.* Tested .*Not tested real contention/);
});

it.each<[string, Partial<SimulationRequest>, LockFinding[]]>([
  ['--fault', { troubles: ['paused'] }, []],
  ['--story', { story: { faults: [] } as unknown as NonNullable<SimulationRequest['story']> }, []],
  ['Ctrl-C', { signal: AbortSignal.abort() }, []],
  ['a bug', {}, [bug('paused')]],
  ['an accepted bug that needs no fault', {}, [bug('none', false)]],
])('adds no contention after %s', async (_, changes, findings) => {
  expect((await simulated(race, changes, findings)).coverage).toEqual(coverage);
});
