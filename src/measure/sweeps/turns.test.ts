import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { silent } from '../../base/observer.js';
import type { Plan, Result } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import { inSweepTurns } from '../../plan/measurements.js';
import type { RawOptions } from '../../index.js';
import { resolvePlan } from '../../plan/resolve.js';
import { takesTurns } from '../../rules/sweep-turns.js';
import { testAdapters, type runBenchmark } from '../run/benchmark.js';
import { searchLock } from '../run/own-locks.js';
import { batchSize } from './side-by-side.js';
import { allRuns, runSweep, sweepFile, type Sweep } from './sweep.js';

const catalogue = await openCatalogue();
const planOf = (options: RawOptions): Plan =>
  inSweepTurns(resolvePlan({ strategy: 'single', ...options }, catalogue, 1));
const roundsOf = ({ measurements }: Plan): string[] =>
  measurements.map(({ name, generations, windows, windowMs }) => `${name} ${generations * windows} × ${windowMs}`);

it('divides only the contended time into three turns', () => {
  expect(roundsOf(planOf({ duration: '30s' }))).toEqual(['free 1 × 6000', 'hot 3 × 7000', 'late 1 × 3000']);
  expect(roundsOf(planOf({ keys: '1', duration: '9s', strategy: 'single,redlock' }))).toEqual(['chosen 3 × 3000']);
  expect(planOf({ keys: '1' })).toMatchObject({ generations: 3, warmupMs: 300 });
  expect(planOf({ keys: '1', warmup: '2s' }).warmupMs).toBe(2000);
});

it.each<[RawOptions, boolean]>([
  [{ keys: '1', duration: '1500ms' }, true],
  [{ keys: '1', duration: '1499ms' }, false],
  [{ keys: '1', duration: '1s', repeat: '3' }, true],
  [{ rate: '100' }, false],
  [{ fault: 'kill' }, false],
  [{ operations: '100' }, false],
  [{ hold: '200ms' }, false],
  [{ keys: '1', threshold: 'failed<1%', 'abort-on-fail': true }, false],
])('a point with %j takes turns: %s', (options, expected) => {
  expect(takesTurns(planOf(options))).toBe(expected);
});

it("takes no turns on the user's servers, or on other machines", () => {
  expect(takesTurns({ ...planOf({}), external: { redis: [{ host: '127.0.0.1', port: 7000, tls: false }] } })).toBe(
    false,
  );
  expect(takesTurns({ ...planOf({}), machines: 2 })).toBe(false);
});

it('lets at most twelve locks take turns', () => {
  expect(batchSize(Array.from({ length: 20 }, () => planOf({ keys: '1' })))).toBe(12);
  expect(batchSize(Array.from({ length: 20 }, () => planOf({ keys: '1', strategy: 'single,redlock' })))).toBe(6);
});

/** Runs a sweep of three points without servers, and interrupts it after this many rounds. */
async function sweepUntil(out: string, mostRounds: number, unfinished: Sweep | null = null) {
  const interruption = new AbortController();
  const rounds: number[] = [];
  const stored: number[] = [];
  const benchmark: typeof runBenchmark = async ({ ttlMs, generations }, options) => {
    stored.push((JSON.parse(readFileSync(join(options.out, sweepFile), 'utf8')) as Sweep).exitCode);
    let done = 0;
    while (done < generations && !interruption.signal.aborted) {
      if (rounds.push(ttlMs) === mostRounds) interruption.abort();
      done += 1;
      if (done < generations) await options.nextTurn?.();
    }
    return { exitCode: 0, partial: done < generations, runs: done === 0 ? [] : [{}] } as unknown as Result;
  };
  const runs = ['1s', '2s', '3s'].map((ttl) => ({ settings: { ttl }, plan: planOf({ keys: '1', ttl }) }));
  const options = { out, observer: silent, external: {}, warnings: [], machines: null, startedAt: new Date() };
  const ended = await runSweep(
    allRuns({ id: 'a', seed: 1, options: [] }, runs),
    unfinished,
    { ...options, signal: interruption.signal, interruptedExitCode: () => 130 },
    { benchmark, testAdapters, search: searchLock },
  );
  const states = ended.runs.map(({ result, exitCode }) => `${result === null ? 'no rounds' : 'rounds'}, ${exitCode}`);
  return { rounds, stored, ended, states: states.toSorted() };
}

it('measures one round of each point before the next round of any, and has a report from the start', async () => {
  using out = mkdtempDisposableSync(join(tmpdir(), 'turns-'));
  const { rounds, stored, ended } = await sweepUntil(out.path, Infinity);
  const first = rounds.slice(0, 3);
  expect(first.toSorted((a, b) => a - b)).toEqual([1000, 2000, 3000]);
  expect(rounds).toEqual([...first, ...first, ...first]);
  expect([...stored, ended.exitCode]).toEqual([6, 6, 6, 0]);
});

it('keeps all rounds after an interruption, and resumes with the points that were not finished', async () => {
  using out = mkdtempDisposableSync(join(tmpdir(), 'turns-'));
  expect((await sweepUntil(out.path, 2)).states).toEqual(['no rounds, null', 'rounds, null', 'rounds, null']);
  const late = await sweepUntil(out.path, 7);
  expect(late.states).toEqual(['rounds, 0', 'rounds, null', 'rounds, null']);
  const resumed = await sweepUntil(out.path, Infinity, late.ended);
  expect([resumed.rounds.length, resumed.ended.partial]).toEqual([6, false]);
  expect(resumed.rounds).not.toContain(late.rounds[0]);
});
