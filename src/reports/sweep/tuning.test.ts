import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { silent } from '../../base/observer.js';
import { LockbenchError, type LockTest, type Plan } from '../../contract/index.js';
import { exitCodeOf } from '../../measure/metrics/assessment.js';
import { evaluateThreshold } from '../../measure/metrics/thresholds.js';
import type { runBenchmark } from '../../measure/run/benchmark.js';
import { allRuns, runSweep } from '../../measure/sweeps/sweep.js';
import { openCatalogue } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import { freeKey, latency, recordedReplay, result, round, run } from '../benchmark/testing.js';
import { findUnfinished } from '../../stored/sweep.js';
import html from '../html.js';
import { overviewIn } from '../shared/testing.js';
import table from '../table.js';
import { sweepPage } from './page.js';
import { needsDecisiveRound, rankedSettings, type AssessedSetting } from '../../measure/sweeps/tuning.js';

const options = { strategy: 'single', keys: 1, hold: '50ms', threshold: 'wait.p99<1s' };
const catalogue = await openCatalogue();
const usual = resolvePlan(options, catalogue, 1);
const flawless: LockTest = {
  ttlMs: 1000,
  findings: [],
  untested: [],
  coverage: null,
  handOverMs: null,
  renews: false,
  keyParts: null,
  usedServers: null,
};
const buggy: LockTest = { ...flawless, findings: [{ name: 'late-release', isMistake: true }] };

const p99Of = ({ strategies }: Plan): string => strategies[0].envValues?.['P99'] ?? '';

/** Each value is the p99 of its run in ms, which varies by 10 % between blocks. */
const benchmark: typeof runBenchmark = async (plan, { searches, inLongRound }) => {
  const p99 = 1000 * Number(p99Of(plan));
  const blocks = [0.9, 1.1, 0.9, 1.1, 0.9, 1.1].map((factor) => ({
    throughputHz: 1,
    requests: 500,
    failed: 0,
    waitUs: { mean: 1, p50: 1, p90: 1, p99: p99 * factor, max: p99 },
  }));
  const lockTest: LockTest = {
    ...flawless,
    ...(searches !== true && { isUnsearched: true }),
    ...(searches === 'never' && { isSearchSkipped: true }),
  };
  const waitUs = { ...latency(1, p99, 2 * p99), p99, max: 2 * p99 };
  const measured = run('lock', {
    env: [],
    ...(inLongRound && { isConcurrent: true }),
    durationMs: 30_000,
    waitUs,
    lockTest,
    repeats: [{ ...round(1, 1), blocks }],
  });
  const runs = [{ ...measured, thresholds: plan.thresholds.map((one) => evaluateThreshold(one, measured)) }];
  return { ...result(runs), folder: null, exitCode: exitCodeOf(runs, false) };
};

/** @param onSearch Gets the folder of the results, and may press Ctrl-C. */
async function tune(
  values: readonly string[],
  tests: Readonly<Record<string, LockTest | null>> = {},
  onSearch = (_out: string, _stop: AbortController): void => {},
  searches: true | 'never' = true,
) {
  const stop = new AbortController();
  const out = mkdtempSync(join(tmpdir(), 'tuning-'));
  onTestFinished(() => rmSync(out, { recursive: true }));
  const runs = values.map((P99) => ({
    settings: { 'env P99': P99 },
    plan: { ...usual, strategies: [{ ...usual.strategies[0], file: '/lock.mjs', env: [], envValues: { P99 } }] },
  }));
  const searched: string[] = [];
  const search = async (plan: Plan): Promise<LockTest> => {
    searched.push(p99Of(plan));
    onSearch(out, stop);
    stop.signal.throwIfAborted();
    if (tests[p99Of(plan)] === null) throw new LockbenchError('BAD_PLUGIN', 'broken', '');
    return tests[p99Of(plan)] ?? flawless;
  };
  const planned = allRuns({ id: 'a', seed: 1, options: [{ name: 'env P99', values }] }, runs);
  const { signal } = stop;
  const common = { out, observer: silent, signal, external: {}, warnings: [], machines: null, startedAt: new Date() };
  const sweep = await runSweep(
    planned,
    null,
    { ...common, searches, interruptedExitCode: () => 130 },
    { benchmark, search, testAdapters: async () => new Map() },
  );
  const text = table.render(sweepPage(sweep), { brief: true, colour: false, columns: 100 });
  return { out, searched, sweep, text, words: text.replace(/\s+/g, ' ') };
}

it('simulates and recommends only the best setting', async () => {
  const { searched, sweep, text, words } = await tune(['500', '300', '2000']);
  expect([searched, sweep.exitCode]).toEqual([['300'], 4]);
  expect(sweep.runs.map((one) => one.result?.runs[0].isConcurrent)).toEqual([true, true, true]);
  expect(text).toMatch(/^P99 +result +failed +wait.mean +wait.p99 +commands\n500 +PASS .*\n300 +PASS .*\n2000 +FAIL /m);
  expect(text.match(/^(P99|--env)/gm)).toHaveLength(1);
  expect(words).toContain(
    'Recommended: P99=300. 2 of 3 settings meet wait.p99<1s, and this one has the lowest wait.p99 (300ms). Its simulation found no bug. Failed: P99=2000.',
  );
});

it('recommends a setting without a search if the user has skipped it, and says so', async () => {
  const { searched, sweep, words } = await tune(['500', '300'], {}, undefined, 'never');
  expect([searched, sweep.exitCode]).toEqual([[], 0]);
  expect(words).toMatch(/Recommended: P99=300\..* Its base cases passed, but no faults were injected\./);
});

it('draws each setting against the limit, and describes the load once', async () => {
  const page = sweepPage((await tune(['300', '990', '2000'])).sweep);
  expect(page.thresholdBars).toMatchObject({ labels: ['P99=300', 'P99=990', 'P99=2000'] });
  expect(page.thresholdBars?.columns[0].cells.map(({ level }) => level)).toEqual([undefined, 'warning', 'violation']);
  expect(overviewIn(page).status.text).toBe('1 of 3 settings failed a threshold.');
  expect(html.render(page).split('think 10ms')).toHaveLength(2);
});

it('heads the settings with the load that they are compared under, and not with the uncontended one', async () => {
  const { sweep } = await tune(['300', '500']);
  const runs = sweep.runs.map((one) => ({
    ...one,
    result: one.result && { ...one.result, runs: one.result.runs.map((lock) => ({ ...lock, freeKey: freeKey() })) },
  }));
  const text = table.render(sweepPage({ ...sweep, runs }), { brief: true, colour: false, columns: 100 });
  expect(text).toMatch(/^lock, contended: 16 clients, 1 key,/);
});

it('ranks by the latency that a threshold limits', () => {
  const [threshold] = resolvePlan({ ...options, threshold: 'wait.p50<1s' }, catalogue, 1).thresholds;
  const settingOf = (p50: number, p99: number): AssessedSetting => {
    const measured = run('lock', { waitUs: { ...latency(1, p99, 2 * p99), p50, p99 } });
    const thresholds = [evaluateThreshold(threshold, measured)];
    return { settings: {}, run: { ...measured, thresholds }, outcome: 'meets', closeCalls: [] };
  };
  const [lowP99, lowP50] = [settingOf(20, 100), settingOf(10, 200)];
  expect(rankedSettings([lowP99, lowP50])).toMatchObject({ metric: 'wait.p50', ranked: [lowP50, lowP99] });
});

it('can be resumed after Ctrl-C during its search, but not while it runs, and not after its end', async () => {
  const whileRunning: unknown[] = [];
  const interrupted = await tune(['500', '300'], {}, (out, stop) => {
    whileRunning.push(findUnfinished(out, 'a'));
    stop.abort();
  });
  expect(whileRunning).toEqual([null]);
  expect(findUnfinished(interrupted.out, 'a')?.runs.map((one) => one.result === null)).toEqual([false, false]);
  for (const tests of [{}, { 300: null }])
    expect(findUnfinished((await tune(['500', '300'], tests)).out, 'a')).toBeNull();
});

it('passes if all settings do', async () => {
  expect((await tune(['500', '300'])).sweep.exitCode).toBe(0);
});

it('simulates the next setting if the best one has a bug', async () => {
  const { searched, sweep, words } = await tune(['500', '300', '2000'], { 300: buggy });
  expect([searched, sweep.exitCode]).toEqual([['300', '500'], 5]);
  expect(words).toContain(
    'Recommended: P99=500. It is the only setting that meets wait.p99<1s. Its simulation found no bug. The simulation found a bug with P99=300.',
  );
  expect(words).toContain('bug [late-release] in lock (P99=300)');
});

it('recommends nothing that it could not simulate', async () => {
  const { sweep, words } = await tune(['500', '300'], { 300: null });
  expect([sweep.exitCode, words]).toEqual([6, expect.stringContaining('but none is recommended')]);
});

it('still simulates one setting if none meets the thresholds', async () => {
  const { searched, words } = await tune(['2000', '3000']);
  expect([searched, words]).toEqual([['2000'], expect.stringContaining('No setting meets wait.p99<1s.')]);
});

it('simulates a setting that may yet meet the thresholds, rather than one that fails them', async () => {
  expect((await tune(['2000', '950'])).searched).toEqual(['950']);
});

it('measures longer only if that costs all settings together one round, and there is a limit to decide', () => {
  const tuned: Plan = { ...usual, durationMs: 30_000, strategies: [{ ...usual.strategies[0], env: [] }] };
  const needs = (plan: Plan, count = 2): boolean =>
    needsDecisiveRound(
      [{ name: 'env P99', values: [] }],
      Array.from({ length: count }, () => plan),
    );
  expect(needs(tuned)).toBe(true);
  const others = [usual, { ...tuned, thresholds: [] }, { ...tuned, durationMs: 90_000 }];
  expect([...others.map((plan) => needs(plan)), needs(tuned, 13)]).toEqual([false, false, false, false]);
});

it('does not pass a p99 just below its limit, and says how long to measure', async () => {
  const { sweep, words } = await tune(['300', '950']);
  expect(sweep.exitCode).toBe(6);
  expect(words).toContain('It is the only setting that clearly meets wait.p99<1s');
  expect(words).toMatch(/Too close to tell for P99=950: wait.p99 is .* Measure it with --duration 1[5-9]0s/);
});

it('names its best setting even if no limit is confirmed', async () => {
  const { sweep, words } = await tune(['1050', '970', '950']);
  expect(sweep.exitCode).toBe(4);
  expect(words).toMatch(/Best so far: P99=950\. It met every limit, but the run is too short to confirm wait\.p99<1s/);
});

it('fails a p99 just above its limit', async () => {
  const { sweep, words } = await tune(['300', '1050']);
  expect([sweep.exitCode, words]).toEqual([4, expect.not.stringMatching(/too close/i)]);
});

it('calls settings a tie if their intervals overlap', async () => {
  const { words } = await tune(['330', '300', '600']);
  expect(words).toContain('Recommended: P99=300. 3 of 3 settings meet wait.p99<1s, and this one ties with P99=330: ');
});

it('tells runs that were measured one after the other apart only by a factor of two', () => {
  const tiesOf = (...values: number[]): number => {
    const runs = values.map((p99) => run('lock', { waitUs: { ...latency(1, p99, 2 * p99), p99 } }));
    return rankedSettings(runs.map((one) => ({ settings: {}, run: one, outcome: 'meets', closeCalls: [] }))).tied
      .length;
  };
  expect([tiesOf(100, 190), tiesOf(100, 210)]).toEqual([1, 0]);
});

it('repeats every swept column in the second part of a table that is too wide', async () => {
  const { sweep } = await tune(['300']);
  const wide = {
    ...sweep,
    options: [...sweep.options, { name: 'env RETRIES_OF_EACH_LOCK_CALL', values: ['7'] }],
    runs: sweep.runs.map((one) => ({ ...one, settings: { ...one.settings, 'env RETRIES_OF_EACH_LOCK_CALL': '7' } })),
  };
  const text = table.render(sweepPage(wide), { brief: true, colour: false, columns: 60 });
  expect(text.match(/RETRIES_OF_EACH_LOCK_CALL /g)).toHaveLength(2);
});

it('shows the recording of a replay below the settings, and in the table of any other sweep', async () => {
  const { sweep } = await tune(['300', '600']);
  const runs = sweep.runs.map((one) => ({
    ...one,
    result: { ...one.result!, runs: one.result!.runs.map((lock) => ({ ...lock, replay: recordedReplay })) },
  }));
  const text = table.render(sweepPage({ ...sweep, runs }), { brief: false, colour: false, columns: 120 });
  expect(text).toMatch(/recorded +0.500 % +25.0ms +261ms\n/);
  expect(text).toMatch(/recorded +25.0ms +2.00ms +40.0ms +261ms +2.00s +0.500 %\n/);
});

it('links each setting to its own report, and gives it only one result', async () => {
  const { sweep } = await tune(['500', '990']);
  const runs = sweep.runs.map((one, at) => ({ ...one, result: { ...one.result!, folder: `run-${at}` } }));
  const page = sweepPage({ ...sweep, runs });
  const text = html.render(page, { colour: false, columns: 100, linkTo: (folder) => `./${folder}/report.html` });
  expect([...new Set(text.match(/<a href="[^"]*">\w+/g))]).toEqual([
    '<a href="./run-0/report.html">500',
    '<a href="./run-1/report.html">990',
  ]);
  expect(page.blocks.filter((block) => block.kind === 'table' && block.columns[0].title === 'result')).toHaveLength(1);
});
