import { describe, expect, it } from 'vitest';
import type { Costs, FreeKey, RunResult } from '../../contract/index.js';
import { fault, freeKey, latency, result, run, type RunChanges } from '../../reports/benchmark/testing.js';
import { flawless } from '../run/lock-files.testing.js';
import { countChanges, freeCountOf, hasContendedCosts, withBaseline, type Baseline } from './count-changes.js';

function waiting(acquireWaits: number, releaseWaits: number, more: RunChanges = {}): RunResult {
  return run('lock', { freeKey: freeKey({ acquireWaits, releaseWaits }), ...more });
}

/** Returns a run that has not counted how often the lock waits for a server. */
function older(counts: Partial<FreeKey>, more: RunChanges = {}): RunResult {
  return run('lock', { freeKey: freeKey({ ...counts, acquireWaits: null, releaseWaits: null }), ...more });
}

const ownClient = { file: 'lock.mjs', client: null };

it.each<[string, RunChanges, (number | null)[]]>([
  ['a phase with free keys', { freeKey: freeKey({ roundTripsPerGrant: 4, commandsPerGrant: 6 }) }, [4, 6]],
  ['such a phase without counts', { freeKey: freeKey({ roundTripsPerGrant: null }), keyChoice: 'own' }, [null, 2]],
  ['a key for each client', { keyChoice: 'own' }, [5, 7]],
  ['a key for each client and a fault', { keyChoice: 'own', faults: [fault()] }, [null, null]],
  ['shared keys', {}, [null, null]],
])('the counts of a free lock in a run with %s', (_, changes, counts) => {
  const measured = run('lock', { roundTripsPerGrant: 5, commandsPerGrant: 7, ...changes });
  expect([freeCountOf(measured, 'roundTripsPerGrant'), freeCountOf(measured, 'commandsPerGrant')]).toEqual(counts);
});

describe('the changes of counts', () => {
  it('name the acquire, the whole job, its commands and the release', () => {
    const now = run('lock', { freeKey: freeKey({ acquireWaits: 6, releaseWaits: 3, commandsPerGrant: 8 }) });
    expect(countChanges(waiting(1, 4), now, ['cost.commands=8'])).toEqual([
      { name: 'acquireRoundTrips', cost: 'cost.roundTrips', baseline: 1, candidate: 6, verdict: 'worse' },
      { name: 'roundTripsPerGrant', cost: 'cost.roundTrips', baseline: 5, candidate: 9, verdict: 'worse' },
      { name: 'commandsPerGrant', cost: 'cost.commands', baseline: 2, candidate: 8, verdict: 'accepted' },
      { name: 'releaseRoundTrips', cost: 'cost.releaseRoundTrips', baseline: 4, candidate: 3, verdict: 'better' },
    ]);
  });

  const reported = { acquireRoundTrips: 5, roundTripsPerGrant: 12 };
  const both = run('lock', { freeKey: freeKey({ ...reported, acquireWaits: 1, releaseWaits: 3 }) });
  const withFreeKey = (counts: FreeKey): RunResult => run('lock', { freeKey: counts });

  it.each<[string, RunResult, (number | null)[], number[]]>([
    ['has both kinds of counts', both, [1, 4, 3], [1, 4, 3]],
    [
      'has only the counts of its client',
      older({ acquireRoundTrips: 2, roundTripsPerGrant: 8 }),
      [2, 8, 6],
      [5, 12, 7],
    ],
    ['has a sum below its acquire', older({ acquireRoundTrips: 2, roundTripsPerGrant: 1.9 }), [2, 1.9, 0], [5, 12, 7]],
    ['has only a sum', older({ roundTripsPerGrant: 8 }), [null, 8, null], [1, 12, 3]],
    ['has only an acquire', older({ acquireRoundTrips: 2, roundTripsPerGrant: null }), [2, null, null], [5, 4, 3]],
    [
      'lacks the waits of the acquire',
      withFreeKey(freeKey({ ...reported, acquireWaits: null })),
      [5, 12, 1],
      [5, 12, 3],
    ],
    [
      'lacks the waits of the release',
      withFreeKey(freeKey({ ...reported, releaseWaits: null })),
      [1, 12, 7],
      [1, 12, 7],
    ],
    ['used a file with our client', older(reported, { file: 'lock.mjs' }), [5, 12, 7], [5, 12, 7]],
    ['used our lock without a Redis client', older(reported, { client: null }), [5, 12, 7], [5, 12, 7]],
    ['used its own client', older(reported, ownClient), [null, null, null], [1, 4, 3]],
    ['used a tested lock file', older(reported, { lockTest: flawless }), [null, null, null], [1, 4, 3]],
  ])('count both runs in one way if the stored run %s', (_, stored, baseline, candidate) => {
    const trips = countChanges(stored, both).filter(({ name }) => name !== 'commandsPerGrant');
    expect([trips.map((one) => one.baseline), trips.map((one) => one.candidate)]).toEqual([baseline, candidate]);
  });

  it.each<[string, RunResult, string[], string]>([
    ['a longer release', waiting(1, 3), [], 'same worse worse'],
    ['an accepted release', waiting(1, 3), ['cost.releaseRoundTrips=3'], 'same accepted accepted'],
    ['an accepted acquire', waiting(2, 2), ['cost.roundTrips=2'], 'accepted accepted same'],
    ['one accepted part of two', waiting(2, 3), ['cost.roundTrips=2'], 'accepted worse worse'],
    ['an accepted cost that has not risen', waiting(1, 2), ['cost.roundTrips'], 'same same same'],
    [
      'an accepted release, but a longer acquire',
      waiting(2, 2, ownClient),
      ['cost.releaseRoundTrips'],
      'worse worse same',
    ],
    ['two parts that rise within their limits', waiting(1.3, 2.3), [], 'same same same'],
    ['an own client', waiting(2, 2, ownClient), [], 'worse worse same'],
  ])('evaluate the acquire, the sum and the release for %s', (_, now, accepted, verdicts) => {
    const [acquire, sum, , release] = countChanges(waiting(1, 2), now, accepted);
    expect([acquire.verdict, sum.verdict, release.verdict].join(' ')).toBe(verdicts);
  });

  it('give the sum the name of the release if the acquire is the same', () => {
    expect(countChanges(waiting(1, 2), waiting(1, 3))[1].cost).toBe('cost.releaseRoundTrips');
  });
});

describe('a result with a stored baseline', () => {
  function baselineOf(stored: RunResult, more: Partial<Baseline> = {}): Baseline {
    return {
      path: 'results/old',
      result: result([stored]),
      run: stored,
      accepted: [],
      inconclusiveFails: false,
      ...more,
    };
  }

  it('names the stored run, and keeps its times', () => {
    const stored = run('old', { freeKey: freeKey(), waitUs: { ...latency(1, 2, 3), mean: 70 }, throughputHz: 80 });
    const { environment } = result([]);
    const night = result([stored], { startedAt: 'last night', environment: { ...environment, projectCommit: 'abc' } });
    const now = result([waiting(1, 1)]);
    expect(withBaseline(now, baselineOf(stored, { result: night }))).toEqual({
      ...now,
      baseline: {
        answer: { verdict: 'no worse', compared: ['round trips', 'commands'], notDecided: [], leftOut: ['times'] },
        optionChanges: [],
        path: 'results/old',
        strategy: 'old',
        startedAt: 'last night',
        projectCommit: 'abc',
        counts: countChanges(stored, now.runs[0]),
        times: { freeLockUs: 600, meanWaitUs: 70, throughputHz: 80 },
      },
    });
  });

  it('has null for a commit or a time that was not stored', () => {
    const { baseline } = withBaseline(result([waiting(1, 1)]), baselineOf(run('old')));
    expect([baseline!.projectCommit, baseline!.times.freeLockUs]).toEqual([null, null]);
  });

  it('stays as it is without a run', () => {
    const empty = result([]);
    expect(withBaseline(empty, baselineOf(waiting(1, 1)))).toBe(empty);
  });

  it.each<[string, RunResult, boolean, number]>([
    ['no count', run('old'), false, 6],
    ['no count', run('old'), true, 4],
    ['some counts', older({}), true, 0],
  ])('that has %s gets the exit code of --inconclusive (%#)', (_, stored, inconclusiveFails, exitCode) => {
    expect(withBaseline(result([waiting(1, 1)]), baselineOf(stored, { inconclusiveFails })).exitCode).toBe(exitCode);
  });

  const simulated = (values: Costs['values'], more: RunChanges = {}): RunResult =>
    waiting(1, 1, { lockTest: { ...flawless, costs: { values } as Costs }, ...more });
  const quick = { 'cost.acquire': [1000], 'cost.commands': [2] };
  const sleeps = { ...quick, 'cost.acquire': [51_000] };
  const slow = { freeKey: freeKey({ acquireUs: latency(51_000, 1, 1) }) };
  const sharedKeys = { freeKey: null };

  it.each<[string, number, string, RunResult, RunResult, string[]]>([
    ['the same costs', 0, 'no worse', simulated(quick), simulated(quick), []],
    ['a sleep', 4, 'worse', simulated(quick), simulated(sleeps, slow), []],
    ['an accepted sleep', 0, 'worse', simulated(quick), simulated(sleeps, slow), ['cost.acquire=51ms']],
    [
      'an accepted sleep that is not there',
      6,
      'not compared',
      simulated(quick),
      simulated(quick, slow),
      ['cost.acquire'],
    ],
    ['a sleep without stored costs', 6, 'not compared', waiting(1, 1), simulated(sleeps, slow), []],
    ['accepted times', 0, 'no worse', waiting(1, 1), simulated(sleeps, slow), ['real-time']],
    ['only simulated costs', 0, 'no worse', simulated(quick, sharedKeys), simulated(quick, sharedKeys), []],
    ['costs on one side only', 6, 'not compared', simulated(quick, sharedKeys), run('lock'), []],
    [
      'an accepted count beside a slowdown',
      6,
      'worse',
      simulated({ 'cost.bytes': [100] }),
      simulated({ 'cost.bytes': [9000] }, slow),
      ['cost.bytes'],
    ],
  ])('with %s exits with %i', (_, exitCode, verdict, stored, now, accepted) => {
    const compared = withBaseline(result([now]), baselineOf(stored, { accepted }));
    expect([compared.exitCode, compared.baseline?.answer?.verdict]).toEqual([exitCode, verdict]);
  });

  it('lists a simulated cost only if no count has compared it', () => {
    const namesOf = (one: RunResult) =>
      withBaseline(result([one]), baselineOf(one)).baseline?.costs?.map(({ name }) => name);
    expect(namesOf(simulated(quick))).toEqual(['cost.acquire']);
    expect(namesOf(simulated(quick, sharedKeys))).toEqual(['cost.acquire', 'cost.commands']);
  });

  it('doubts the safety only if the run itself is invalid', () => {
    const openParts = (now: RunResult) =>
      withBaseline(result([now], { exitCode: 6 }), baselineOf(waiting(1, 1))).baseline?.answer?.notDecided;
    expect(openParts(waiting(1, 1))).toEqual([]);
    expect(openParts(waiting(1, 1, { faults: [fault({ effective: false })] }))).toEqual(['safety']);
  });

  it('needs all costs of the candidate only if the stored run has them', () => {
    const runs = [waiting(1, 1), simulated(quick), simulated({ 'cost.wait': [1] })];
    expect(runs.map(hasContendedCosts)).toEqual([false, false, true]);
  });
});
