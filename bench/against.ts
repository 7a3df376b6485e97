/**
 * `npm run bench:against`: checks the verdicts of `lockbench compare --against` for known changes to a small app. Each
 * change is tested on an idle and on a busy machine. Also compares simulated and real waiting times.
 * Prints the tables in Markdown. Exits with 1 if a verdict is wrong.
 */
import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { median } from '../src/base/statistics.js';
import { formatMs, formatPercent, formatUs } from '../src/base/units.js';
import type { Load, Result } from '../src/contract/index.js';
import { App, changes, openingOf, type ChangeName } from '../src/plan/revisions/app.testing.js';
import type { AgainstDocument } from '../src/measure/compare/against-document.js';
import { contention } from '../src/verify/virtual-time/costs/costs.js';
import { after, nowMs } from '../src/base/clock.js';
import { openCatalogue } from '../src/plan/catalogue.js';
import { resolvePlan } from '../src/plan/resolve.js';
import { meanRetryMs } from '../src/contract/plan.js';
import { VirtualRunner } from '../src/verify/virtual-time/virtual-runner.js';
import { growthKinds, type GrowthName } from '../src/contract/growth.js';

const root = join(import.meta.dirname, '..', '..');
const folder = mkdtempSync(join(tmpdir(), 'lockbench-against-'));
const harmlessRuns = 20;
const lock = ['./our-lock.mjs', '--env', 'REDIS_URL'];

function lockbench(cwd: string, ...words: readonly string[]): Promise<{ code: unknown; out: string; ms: number }> {
  const startMs = performance.now();
  return new Promise((resolve) =>
    execFile(process.execPath, [join(root, 'src', 'bin.mjs'), ...words, '--quiet'], { cwd }, (error, out) =>
      resolve({ code: error?.code ?? 0, out, ms: performance.now() - startMs }),
    ),
  );
}

async function whileBusy<T>(isBusy: boolean, work: () => Promise<T>): Promise<T> {
  const length = isBusy ? availableParallelism() : 0;
  const programs = Array.from({ length }, () => spawn(process.execPath, ['-e', 'for (;;);']));
  return work().finally(() => programs.forEach((program) => program.kill()));
}

function appWith(name: ChangeName): string {
  const app = new App(mkdtempSync(join(folder, 'app-')));
  app.change(name);
  return app.folder;
}

/** Leaves out the scaling metrics that come from a real clock or heap, because they differ in every run. */
function withoutMeasured(_: string, value: { readonly name?: GrowthName } | null): unknown {
  return value?.name !== undefined && growthKinds[value.name]?.isMeasured ? null : value;
}

/** Returns a report in one line, without its code frames. The expected diagnostic need not be the first. */
function withAllDiagnostics(report: string): string {
  return report.replace(/^[ >]+\d+ \|.*$/gm, '').replace(/\s+/g, ' ');
}

async function verdictRow(name: ChangeName, runs: number): Promise<{ row: string; isRight: boolean }> {
  const { exitCode, says } = changes[name];
  const cwd = appWith(name);
  const exactParts = new Set<string>();
  const realTime: string[] = [];
  let [right, sentence] = [0, ''];
  for (let run = 0; run < runs; run += 1) {
    const { code, out } = await whileBusy(run % 2 === 1, () => lockbench(cwd, 'compare', ...lock, '--against', 'main'));
    const stored = await lockbench(cwd, 'report', /^Results: (.*)/m.exec(out)![1]!, '--format', 'json');
    const document = JSON.parse(stored.out) as AgainstDocument;
    exactParts.add(JSON.stringify(document.exact, withoutMeasured));
    realTime.push(...document.realTime.map(({ verdict }) => verdict));
    sentence = openingOf(out);
    right += Number(code === exitCode && [sentence, withAllDiagnostics(out)].some((text) => says.test(text)));
    process.stderr.write(`${name}: exit ${String(code)}. ${sentence} ${realTime.slice(-2).join(', ')}\n`);
  }
  const decided = realTime.filter((verdict) => verdict !== 'inconclusive' && verdict !== 'invalid').length;
  const cells = [name, exitCode, `${right} of ${runs}`, exactParts.size === 1 ? 'the same' : '**different**'];
  const more = [realTime.length === 0 ? 'not needed' : `${decided} of ${realTime.length}`, sentence];
  return { row: `| ${[...cells, ...more].join(' | ')} |`, isRight: right === runs && exactParts.size === 1 };
}

/** Measures how many times longer the command `compare --against --budget 0` takes than the command `simulate`. */
async function searchesPerComparison(): Promise<number> {
  const cwd = appWith('a comment');
  const ratios: number[] = [];
  for (let turn = 0; turn < 3; turn += 1) {
    const search = await lockbench(cwd, 'simulate', ...lock);
    ratios.push((await lockbench(cwd, 'compare', ...lock, '--against', 'main', '--budget', '0')).ms / search.ms);
  }
  return median(ratios);
}

async function waitRow(name: string): Promise<string> {
  const { clients, holdMs, thinkMs } = contention;
  const file = join(root, 'test-data', 'locks', 'correct', `${name}.mjs`);
  const load = `--keys 1 --workers 2 --contenders ${clients / 2} --hold ${holdMs}ms --think ${thinkMs}ms --ttl 10s --latency 1ms`;
  const more = '--retry uniform:10ms-30ms --duration 20s --env REDIS_URL --format json --threshold cost.wait>0';
  const { out } = await lockbench(folder, '--strategy', file, ...`${load} ${more}`.split(' '));
  const { waitUs, latencyUs, thresholds } = (JSON.parse(out) as Result).runs[0]!;
  const [virtual, real] = [thresholds[0]!.observed!, waitUs.p90!];
  // Releasing a lock takes one network round trip, so its latency serves as the round-trip time.
  const [tripMs, jobMs] = [latencyUs.release.p50! / 1000, await realLengthOf(holdMs)];
  const slowed = await virtualWaitUs(file, { clients, holdMs: jobMs, keys: 1, rateHz: 0, latencyMs: [tripMs] });
  const figures = [virtual, real].map(formatUs);
  const adjusted = [formatMs(tripMs), formatMs(jobMs), formatUs(slowed), formatPercent(real / slowed - 1, 2)];
  return `| ${[`\`${name}\``, ...figures, formatPercent(real / virtual - 1, 2), ...adjusted].join(' | ')} |`;
}

/** Returns the average real duration of a timer that is set to `ms`. */
async function realLengthOf(ms: number): Promise<number> {
  const [startMs, jobs] = [nowMs(), 200];
  for (let job = 0; job < jobs; job += 1) await new Promise<void>((end) => void after(ms, end));
  return (nowMs() - startMs) / jobs;
}

async function virtualWaitUs(file: string, load: Load): Promise<number> {
  const options = { strategy: file, env: 'REDIS_URL' };
  const [strategy] = resolvePlan(options, await openCatalogue(options), 0).strategies;
  const runner = await VirtualRunner.open({ strategy, signal: new AbortController().signal });
  const trial = { load, jobs: 1_000, thinkMs: contention.thinkMs, ttlMs: 10_000, retryMs: meanRetryMs };
  const figures = await runner.load(trial).finally(() => runner.close());
  if (typeof figures === 'string') throw new Error(figures);
  return figures.waitUs.p90;
}

try {
  const waits: string[] = [];
  for (const name of ['plain', 'hashed-names-with-backoff', 'waits-by-pubsub']) waits.push(await waitRow(name));
  const searches = await searchesPerComparison();
  process.stderr.write(`${waits.join('\n')}\n${searches}\n`);
  const names = Object.keys(changes) as ChangeName[];
  const harmless = names.filter((name) => changes[name].exitCode === 0);
  const rows = [];
  for (const name of names) {
    // Runs come in pairs: one on an idle machine, one on a busy machine. The runs for harmless code changes add up to
    // `harmlessRuns`.
    const pairs = harmless.includes(name)
      ? Math.ceil((harmlessRuns / 2 - harmless.indexOf(name)) / harmless.length)
      : 1;
    rows.push(await verdictRow(name, 2 * pairs));
  }
  const text = `# How well \`compare --against\` finds a change

Each commit of a small app (\`src/plan/revisions/app.testing.ts\`) was compared with main, with no option except \`--env\`. In every second run, other programs kept all cores busy.
A run is right if it has the expected exit code and verdict. Measured by \`npm run bench:against\` on ${cpus().length} cores (${cpus()[0]?.model.trim()}), Node ${process.version}.

| commit | exit code | right | counted costs in all runs | conclusive timed comparisons | verdict |
| --- | --: | --: | --- | --: | --- |
${rows.map(({ row }) => row).join('\n')}

Without its timed part, a comparison takes ${searches.toFixed(1)} times as long as one default simulation (median of three runs). It tests both versions concurrently.

## Simulated clock compared with wall clock

The table shows the wait p90 with ${contention.clients} clients, a hold time of ${contention.holdMs} ms and a think time of about ${contention.thinkMs} ms. The timed run takes 20 s on the idle machine, with \`--latency 1ms\`.

| lock | simulated | timed | difference | timed round trip | timed job | simulated with these | difference |
| --- | --: | --: | --: | --: | --: | --: | --: |
${waits.join('\n')}

A real round trip includes the processing time of client, proxy and server, and a real timer ends a job late. The lock is held most of the time, so both make its queue much longer.
The last columns simulate the load again with the timed durations. \`compare\` uses the simulated clock to compare two versions, not to predict your wait.
`;
  process.stdout.write(text);
  process.exitCode = rows.every(({ isRight }) => isRight) ? 0 : 1;
} finally {
  rmSync(folder, { recursive: true, force: true });
}
