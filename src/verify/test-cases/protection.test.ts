import { describe, expect, it } from 'vitest';
import { firstGuess } from './facts.js';
import type { LockProfile, TestCaseHistory } from './history.js';
import { firstHoldOf, probeProtection, type Hold } from './protection.js';
import { testCaseText } from './test-case.js';

const renewing: LockProfile = {
  ...firstGuess({ servers: 1, mayBeDown: 0, canExtend: false, runsJobs: true }),
  renewal: { everyMs: 250, requests: [], lastsMs: 3000 },
};
const whole: Hold = { step: 2, keptMs: 3000, stoppedMs: null, hasOverlap: false, isDisturbed: false };
const stopped = (ms: number): Hold => ({ ...whole, keptMs: ms, stoppedMs: ms });
const overlapped = (keptMs: number): Hold => ({ ...whole, keptMs, hasOverlap: true });
const disturbed = (hold: Hold): Hold => ({ ...hold, isDisturbed: true });

/** Probes a lock whose jobs end as given for each seed. The last entry stands for all further seeds. */
async function probe(calm: Hold[], robbed: Hold[], facts = renewing, time: 'real' | 'virtual' = 'real') {
  const texts: string[] = [];
  const protection = await probeProtection(facts, time, async (testCase) => {
    texts.push(testCaseText(testCase));
    const holds = testCase.faults.length === 0 ? calm : robbed;
    return { firstHold: holds.at(testCase.seed) ?? holds.at(-1) };
  });
  return { protection, texts };
}

describe('probeProtection', () => {
  it.each([
    ['keeps its lock', [whole], 3000, false],
    ['is aborted in each run', [stopped(1100), stopped(1300), stopped(1200)], 1300, true],
    ['overlaps in each run', [overlapped(1250)], 1250, true],
    ['keeps its lock only in the last run', [stopped(1100), overlapped(1000), whole], 3000, false],
    ['meets a stall in one run', [disturbed(stopped(900)), stopped(1200)], 1200, true],
  ])('measures a job that %s', async (_, calm, keptMs, isLost) => {
    expect((await probe(calm, [])).protection).toEqual({ leaseMs: 1000, keptMs, isLost, isTold: null });
  });

  it('names the probes whose runs were all disturbed', async () => {
    const { protection } = await probe([disturbed(stopped(900))], []);
    expect(protection).toEqual({ leaseMs: 1000, keptMs: 900, isLost: false, isTold: null, disturbed: ['renewal'] });
    expect((await probe([whole], [disturbed(overlapped(100))])).protection?.disturbed).toEqual(['signal']);
    expect((await probe([whole], [disturbed(overlapped(100)), overlapped(100)])).protection?.disturbed).toBeUndefined();
  });

  it.each([
    ['is stopped', whole, [stopped(250)], true],
    ['is stopped in a later run', whole, [overlapped(1), stopped(250)], true],
    ['works on beside another holder', whole, [overlapped(1)], false],
    ['works on during stalls', whole, [disturbed(overlapped(1))], null],
    ['never lost its lock', whole, [whole], null],
    ['is only stopped at its usual limit', stopped(2000), [stopped(1990)], null],
  ])('judges a job that %s', async (_, calm, robbed, isTold) => {
    expect((await probe([calm], robbed)).protection?.isTold).toBe(isTold);
  });

  it.each([
    ['virtual', renewing, 'p1@0+300000,p2@rival', 'p1@0+3000,p2@rival,lose-lock@p1.2'],
    ['real', renewing, 'p1@0+3000,p2@rival', 'p1@0+3000,p2@rival,pause-holder@p1.2+1500'],
    ['real', { ...renewing, endsWithConnection: true }, 'p1@0+3000,p2@rival', 'p1@0+3000,p2@rival,restart@p1.2+250'],
    [
      'virtual',
      { ...renewing, canExtend: true },
      'p1@0+300000:extends-early,p2@rival',
      'p1@0+3000:extends-early,p2@rival,lose-lock@p1.2',
    ],
  ] as const)('runs two test cases for a sound lock in %s time', async (time, facts, calm, robbed) => {
    expect((await probe([whole], [stopped(250)], facts, time)).texts).toEqual([
      `ttl=1000,${calm}`,
      `ttl=1000,${robbed}`,
    ]);
  });

  it.each([
    [{ ...renewing, renewal: null }, 2],
    [{ ...renewing, renewal: null, canExtend: true }, 6],
  ])('repeats a loss only for a lock that can be renewed', async (facts, runs) => {
    expect((await probe([overlapped(1000)], [overlapped(1)], facts)).texts).toHaveLength(runs);
  });

  it('has no result if the clock cannot run a long job', async () => {
    expect(await probeProtection(renewing, 'real', async () => undefined)).toBeNull();
  });
});

describe('firstHoldOf', () => {
  const job = { call: { process: 1, calledMs: 90 }, enteredMs: 100, leftMs: 2100, isAborted: false, failure: null };
  const history = {
    facts: renewing,
    jobs: [job],
    steps: [
      { process: 1, number: 1, request: {} },
      { process: 1, number: 2, request: null },
    ],
    deaths: [],
    impairments: [],
    faults: [],
    endMs: 5000,
  };
  const pause = (fromMs: number, untilMs: number) => ({ impairments: [{ kind: 'pause', fromMs, untilMs }] });
  const fault = (step: number) => ({ faults: [{ process: 1, step, atMs: 100, forMs: 1500 }] });

  it.each<[string, object, Partial<Hold>]>([
    ['a whole job', {}, {}],
    ['an abort', { jobs: [{ ...job, isAborted: true }] }, { stoppedMs: 2000 }],
    ['a failed extend', { jobs: [{ ...job, failure: { operation: 'extend' } }] }, { stoppedMs: 2000 }],
    ['a failed release', { jobs: [{ ...job, failure: { operation: 'release' } }] }, {}],
    ['an exit', { deaths: [{ process: 1, atMs: 2100 }] }, { stoppedMs: 2000 }],
    ['an exit after the job', { deaths: [{ process: 1, atMs: 2200 }] }, {}],
    ["a rival's exit", { deaths: [{ process: 2, atMs: 500 }] }, {}],
    ['a second holder', { jobs: [job, { enteredMs: 600 }] }, { keptMs: 500, hasOverlap: true }],
    ['a later holder', { jobs: [job, { enteredMs: 2101 }] }, {}],
    ['a job that was cut short', { jobs: [{ ...job, leftMs: Infinity }] }, { keptMs: 4900, isDisturbed: true }],
    ['a long stall', pause(500, 800), { isDisturbed: true }],
    ['a short stall', pause(500, 600), {}],
    ['the injected stall', { ...pause(100, 1600), ...fault(2) }, {}],
    ['a fault at another step', fault(1), { isDisturbed: true }],
  ])('reads %s', (_, more, expected) => {
    const hold = firstHoldOf({ ...history, ...more } as unknown as TestCaseHistory);
    expect(hold).toEqual({ ...whole, keptMs: 2000, ...expected });
  });
});
