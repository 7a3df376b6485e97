/**
 * `npm run bench:start`: measures how long `bench` takes to start, compared with an empty Node program. Also measures
 * the time until the first lock operation of a run. `--pairs` sets the number of measurements.
 *
 * - `--estimates`: instead checks the durations that commands announce. Exits with 1 if one is more than 25 % off.
 * - `--against OTHER-CLONE`: instead times whole commands against another built clone.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { cpus, loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { nowMs } from '../src/base/clock.js';
import { freshSeed, seededRandom } from '../src/base/random.js';
import { openGrants } from '../src/measure/record/grant-files.js';
import { clusteredBootstrap, minClusters, median } from '../src/base/statistics.js';
import { checkEstimates } from './estimates.js';
import { compareTimes } from './timed-commands.js';

const root = fileURLToPath(new URL('../../', import.meta.url));
const program = fileURLToPath(new URL('../../src/bin.mjs', import.meta.url));
/** Options for a short run, because only its start is measured. */
const run = ['--strategy', 'redlock', '--nodes', '5', '--warmup', '0', '--duration', '100ms', '--quiet'];

const { values } = parseArgs({
  options: { pairs: { type: 'string' }, estimates: { type: 'boolean' }, against: { type: 'string' } },
});
if (values.estimates === true) process.exit(checkEstimates(root) ? 0 : 1);
if (values.against !== undefined) {
  compareTimes(root, resolve(values.against), Number(values.pairs ?? 3));
  process.exit(0);
}
const pairs = Number(values.pairs ?? 30);
if (!Number.isInteger(pairs) || pairs < minClusters)
  throw new Error(`--pairs: got ${values.pairs}, expected a whole number from ${minClusters}`);

function node(...args: readonly string[]): { readonly beginMs: number; readonly endMs: number } {
  const beginMs = nowMs();
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  // Also accept exit codes 5 (violations) and 6 (invalid run), because only the start time matters here.
  if (status === null || ![0, 5, 6].includes(status)) throw new Error(`node ${args.join(' ')} failed: ${stderr}`);
  return { beginMs, endMs: nowMs() };
}

function wholeMs(...args: readonly string[]): number {
  const { beginMs, endMs } = node(...args);
  return endMs - beginMs;
}

function firstOperationMs(): number {
  const out = mkdtempSync(join(tmpdir(), 'lockbench-start-'));
  try {
    const { beginMs } = node(program, ...run, '--out', out);
    const files = readdirSync(out, { recursive: true, encoding: 'utf8' }).filter(
      // Skips the records of the control run without a lock, whose files have `control` in their name.
      (name) => name.endsWith('.chunk') && !name.includes('control'),
    );
    const { grants } = openGrants(files.map((name) => ({ name, from: join(out, name) })));
    if (grants.count === 0) throw new Error('the run acquired no lock');
    let firstMs = Infinity;
    for (const { count, enterNs, acquireUs } of grants.blocks())
      for (let row = 0; row < count; row += 1) firstMs = Math.min(firstMs, enterNs[row] / 1e6 - acquireUs[row] / 1000);
    return firstMs - beginMs;
  } finally {
    rmSync(out, { recursive: true, force: true });
  }
}

const measured = {
  'bench --help': () => wholeMs(program, '--help'),
  'first operation': firstOperationMs,
} as const;

process.stdout.write(
  `Node ${process.version}, ${cpus().length} cores, load ${loadavg()[0].toFixed(1)}, ${pairs} pairs\n\n`,
);
for (const [name, takenMs] of Object.entries(measured)) {
  const ratios: number[] = [];
  const [benchMs, nodesMs]: [number[], number[]] = [[], []];
  for (let pair = 0; pair < pairs; pair += 1) {
    const isNodeFirst = pair % 2 === 0;
    const earlierMs = isNodeFirst ? null : takenMs();
    const nodeMs = wholeMs('-e', '0');
    const ms = earlierMs ?? takenMs();
    benchMs.push(ms);
    nodesMs.push(nodeMs);
    ratios.push(ms / nodeMs);
  }
  const { estimate, low, high } = clusteredBootstrap(
    ratios.map((ratio) => [ratio]),
    seededRandom(freshSeed(), name),
  )!;
  process.stdout.write(
    `${name.padEnd(16)} ${median(benchMs).toFixed(0)} ms against ${median(nodesMs).toFixed(0)} ms of node -e 0: ` +
      `${estimate.toFixed(2)}x (95 %: ${low.toFixed(2)} to ${high.toFixed(2)})\n`,
  );
}
