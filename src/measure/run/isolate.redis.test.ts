// @module-tag long
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import { bench, processesIn, processesLeftIn, removeTempFolders, type Running } from '../../cli/testing.js';
import type { RawOptions } from '../../plan/options.js';
import { repeatIfMissed } from '../../base/repeat.testing.js';
import { whyTooBusy } from '../../cli/e2e/busy.testing.js';
import { runBenchmark } from './benchmark.js';
import { planOf } from './testing.js';
import { commandOf } from '../../base/processes.testing.js';

const out = mkdtempSync(join(tmpdir(), 'lockbench-isolate-'));
afterAll(() => {
  rmSync(out, { recursive: true, force: true });
  removeTempFolders();
});

const entry = fileURLToPath(new URL('../worker/process-entry.js', import.meta.url));

/** The progress shows a rate as soon as the workers get locks. */
const locksPerSecond = /[1-9][\d,.]*\/s\b/;

function workersOf({ room }: Running): number[] {
  return processesIn(room).filter((pid) => commandOf(pid).includes(entry));
}

async function waitForWorkers(run: Running): Promise<number[]> {
  for (let i = 0; i < 200 && workersOf(run).length < 2; i += 1) await delay(50);
  expect(workersOf(run)).toHaveLength(2);
  return workersOf(run);
}

async function waitUntilAllEnded(run: Running): Promise<void> {
  expect(await processesLeftIn(run.room)).toEqual([]);
}

async function result(raw: RawOptions): Promise<Result> {
  const plan = await planOf({ workload: 'hold', ...raw });
  return repeatIfMissed(() => runBenchmark(plan, { out, control: false }), whyTooBusy);
}

const failed = ({ runs }: Result): string[] =>
  runs[0].verdicts.filter(({ verdict }) => verdict === 'fail').map(({ check }) => check);

describe.each(['thread', 'process'] as const)('a run with --isolate %s', (isolate) => {
  const tags = isolate === 'thread' ? [] : ['long'];

  it('counts every operation', async () => {
    const ended = await result({ strategy: 'single', isolate, duration: '800ms', warmup: '100ms' });
    expect(ended).toMatchObject({ partial: false, exitCode: 0 });
    const [run] = ended.runs;
    const { busy, tooLate, unreachable } = run.refused;
    expect(run.attempts).toBe(run.grants + busy! + tooLate! + unreachable! + run.cancelled + run.unknown!);
    expect(run.grants).toBeGreaterThan(2);
    expect(run.latencyUs.acquire.count).toBe(run.grants);
    expect(run.latencyUs.response.count).toBe(run.attempts);
    expect(run.latencyUs.response.max).toBeGreaterThan(run.latencyUs.response.mean!);
    expect(run.commandsPerGrant).toBeGreaterThanOrEqual(2);
    expect(run.series.reduce((sum, { grants }) => sum + grants, 0)).toBe(run.grantsInWindow);
    expect(failed(ended)).toEqual([]);
    expect(run.verdicts.find(({ check }) => check === 'accounting')).toMatchObject({ verdict: 'pass' });
    const cell = run.verdicts.some(({ check }) => check === 'mutual-exclusion-recheck');
    expect(cell).toBe(isolate === 'thread');
  });

  it('finds two holders at the same time if there is no lock', async () => {
    const ended = await result({ strategy: 'none', isolate, duration: '500ms' });
    expect(ended.exitCode).toBe(5);
    expect(failed(ended)).toContain('mutual-exclusion');
    expect(failed(ended)).not.toContain('accounting');
  });

  it('starts operations at a given rate', { tags }, async () => {
    const ended = await result({ strategy: 'single', isolate, duration: '600ms', rate: '100' });
    expect(failed(ended)).toEqual([]);
    expect(ended.runs[0].attempts).toBeGreaterThan(2);
  });

  it('ends the window after the given number of grants', { tags }, async () => {
    const { runs } = await result({ strategy: 'single', isolate, operations: '100', think: '5ms', hold: '1ms' });
    if (isolate === 'thread') expect(runs[0].grantsInWindow).toBe(100);
    // The run can exceed the limit of 100 locks a little, because worker processes report their counts with a delay.
    else expect(runs[0].grantsInWindow).toBeGreaterThanOrEqual(100);
  });
});

describe('worker processes', () => {
  const args = [
    '--keys',
    '1',
    '--strategy',
    'single',
    '--workload',
    'hold',
    '--isolate',
    'process',
    '--warmup',
    '100ms',
    '--duration',
    '60s',
  ];

  it('inherit no environment variables, and have no server addresses in their arguments', async () => {
    const run = bench(args, { env: { SECRET_OF_OURS: 'x' } });
    const [pid] = await waitForWorkers(run);
    const withVariables = execFileSync('ps', ['eww', '-o', 'command=', '-p', String(pid)], { encoding: 'utf8' });
    expect(withVariables).toContain('PATH=');
    expect(withVariables).not.toContain('SECRET_OF_OURS');
    expect(commandOf(pid).replace(entry, '').replace(process.execPath, '').trim()).toMatch(
      /^--max-semi-space-size=\d+$/,
    );
    run.kill('SIGKILL');
    await run.ended;
    await waitUntilAllEnded(run);
  });

  it('ignore SIGINT, so that no records are lost', async () => {
    const run = bench([...args, '--format', 'json']);
    const workers = await waitForWorkers(run);
    await run.says(locksPerSecond);
    for (const pid of workers) execFileSync('kill', ['-INT', String(pid)]);
    run.kill('SIGINT');
    const { code, out: printed } = await run.ended;
    expect(code).toBe(130);
    const { runs } = JSON.parse(printed) as Result;
    expect(runs[0].incidents).toEqual([]);
    expect(runs[0].grants).toBeGreaterThan(0);
    expect(runs[0].verdicts.find(({ check }) => check === 'accounting')).toMatchObject({ verdict: 'pass' });
    await waitUntilAllEnded(run);
  });

  it('make the run invalid if one of them is killed', async () => {
    const run = bench([...args.slice(0, -1), '10s', '--format', 'json']);
    const [victim] = await waitForWorkers(run);
    await run.says(locksPerSecond);
    process.kill(victim, 'SIGKILL');
    const { code, out: printed } = await run.ended;
    expect(code).toBe(6);
    const ended = JSON.parse(printed) as Result;
    expect(ended.partial).toBe(true);
    expect(ended.runs[0].incidents.join()).toMatch(/worker \d failed: the process was killed by SIGKILL/);
    expect(ended.runs[0].verdicts.find(({ check }) => check === 'accounting')).toMatchObject({ verdict: 'undecided' });
    await waitUntilAllEnded(run);
  });
});
