/**
 * `npm run bench:false-alarms`: measures how often the command `bench compare` gives a wrong answer. It compares a lock
 * with itself, and with copies that are 5 % and 10 % slower. Prints the results in Markdown.
 * An interrupted run resumes at the same commit.
 */
import { spawn } from 'node:child_process';
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { freshSeed } from '../src/base/random.js';
import type { CompareDocument, OverallVerdict } from '../src/measure/compare/document.js';
import { median } from '../src/base/statistics.js';
import { unfinished } from './publish.js';
import { proportionText } from './proportion-text.js';

const root = fileURLToPath(new URL('../../', import.meta.url));
const program = join(root, 'dist', 'src', 'cli', 'main.js');
const single = new URL('../strategies/single.js', import.meta.url).href;
const dataFile = unfinished('false-alarms.jsonl');

/** The slowdown of the second lock in each experiment. 0.05 means 5 % more CPU time. */
const sweeps = { 'A/A': 0, 'A/B 5 %': 0.05, 'A/B 10 %': 0.1 } as const;
type Sweep = keyof typeof sweeps;

interface Trial {
  readonly study: Sweep;
  readonly budget: string;
  readonly seed: number;
  /** Time for one acquire and release, in microseconds. */
  readonly cycleUs: number;
  readonly verdict: OverallVerdict;
  readonly generations: number;
  readonly throughput: number | null;
  readonly p50: number | null;
  /**
   * Share of the measured time in which at least one process had to wait for a CPU core, from 0 to 1. Null if the
   * operating system does not report this value.
   */
  readonly pressureRatio: number | null;
}

const { values } = parseArgs({
  options: {
    trials: { type: 'string', default: '20' },
    budget: { type: 'string', default: '75s' },
    study: { type: 'string', default: Object.keys(sweeps).join(',') },
  },
});
const wanted = Number(values.trials);
if (!Number.isInteger(wanted) || wanted < 1) throw new Error(`--trials: got ${values.trials}, expected a whole number`);
const chosen = values.study.split(',').map((text) => {
  if (Object.hasOwn(sweeps, text)) return text as Sweep;
  throw new Error(`--study: got ${text}, expected some of: ${Object.keys(sweeps).join(',')}`);
});

function stored(): Trial[] {
  if (!existsSync(dataFile)) return [];
  const lines = readFileSync(dataFile, 'utf8').split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line) as Trial);
}

function compare(args: readonly string[], cwd: string): Promise<CompareDocument> {
  const child = spawn(process.execPath, [program, 'compare', '--format', 'json', '--quiet', ...args], {
    cwd,
    // Without these empty values, `bench compare` would write to the summary page of the GitHub Actions job.
    env: { ...process.env, GITHUB_ACTIONS: '', GITHUB_STEP_SUMMARY: '' },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let out = '';
  child.stdout.on('data', (data: Buffer) => (out += data.toString()));
  return new Promise((resolve, reject) =>
    child.on('close', (code) => {
      if (out === '' || code === 130) reject(new Error(`bench compare ended with ${code}`));
      else resolve(JSON.parse(out) as CompareDocument);
    }),
  );
}

/** Writes a slower copy of the lock `single` to a file. The copy busy-waits `busyUs` microseconds in each acquire. */
function writeSlowed(folder: string, busyUs: number): void {
  const source = `import single from '${single}';
export default { ...single, name: 'slowed', async open(...given) {
  const session = await single.open(...given);
  const acquire = session.acquire.bind(session);
  session.acquire = (key, request) => {
    const untilNs = process.hrtime.bigint() + ${Math.round(busyUs * 1000)}n;
    while (process.hrtime.bigint() < untilNs);
    return acquire(key, request);
  };
  return session;
} };
`;
  writeFileSync(join(folder, 'slowed.mjs'), source);
}

async function trial(study: Sweep, folder: string, cycleUs: number): Promise<Trial> {
  const share = sweeps[study];
  if (share > 0) writeSlowed(folder, share * cycleUs);
  const seed = freshSeed();
  const candidate = share > 0 ? './slowed.mjs' : 'single';
  const document = await compare(
    ['--baseline', 'single', '--candidate', candidate, '--budget', values.budget, '--seed', String(seed)],
    folder,
  );
  const change = (name: string): number | null =>
    document.metrics.find((one) => one.name === name)?.change?.estimate ?? null;
  return {
    study,
    budget: values.budget,
    seed,
    cycleUs,
    verdict: document.verdict,
    generations: document.generations.length,
    throughput: change('throughput'),
    p50: change('acquireP50'),
    pressureRatio: document.noise.pressureRatio,
  };
}

/**
 * Measures the time for one acquire and release, in microseconds. A resumed experiment reuses the time from its first
 * trial, so that all trials are comparable.
 */
async function cycleUsOf(folder: string, before: readonly Trial[]): Promise<number> {
  if (before.length > 0) return before[0].cycleUs;
  const { generations } = await compare(['--baseline', 'single', '--candidate', 'single', '--budget', '15s'], folder);
  const slices = generations.flatMap(({ pairs }) => pairs.flatMap(({ baseline, candidate }) => [baseline, candidate]));
  return 1000 / Math.max(...slices.map(({ locks, windowMs }) => locks / windowMs));
}

interface Cell {
  readonly study: Sweep;
  readonly budget: string;
  readonly all: readonly Trial[];
}

function row({ study, budget, all }: Cell): string {
  const valid = all.filter(({ verdict }) => verdict !== 'invalid');
  const count = (verdict: OverallVerdict): string =>
    proportionText(valid.filter((one) => one.verdict === verdict).length, valid.length);
  const percent = (values: readonly number[]): string =>
    values.length === 0 ? '-' : `${(median(values) * 100).toFixed(1)} %`;
  return `| ${[
    study,
    budget,
    all.length,
    all.length - valid.length,
    ...(['regression', 'improvement', 'equivalent', 'inconclusive'] as const).map(count),
    percent(valid.flatMap(({ p50 }) => p50 ?? [])),
    percent(all.flatMap(({ pressureRatio }) => pressureRatio ?? [])),
  ].join(' | ')} |`;
}

function report(trials: readonly Trial[]): string {
  const { budget } = values;
  const cells = chosen.map((study) => ({
    study,
    budget,
    all: trials.filter((one) => one.study === study && one.budget === budget),
  }));
  return `# How often \`lockbench compare\` is wrong

The lock \`single\` was compared with itself (A/A), and with a copy that is slower by a share of a lock cycle (A/B). In an A/A
comparison, every regression is a false alarm. In an A/B comparison, a regression is the right verdict. The 95 % interval of each share
is in brackets (Wilson, or 3/n as the upper bound if there was none). Invalid comparisons have no verdict and are left out of the shares.
The machine was not calibrated, so changes of 5 % or more counted.

| experiment | budget | comparisons | invalid | regression | improvement | equivalent | inconclusive | change of p50, median | time waiting for a core, median |
|${' --- |'.repeat(10)}
${cells.map(row).join('\n')}
`;
}

const folder = mkdtempSync(join(tmpdir(), 'bench-false-alarms-'));
try {
  const left = (sweep: Sweep): number =>
    wanted - stored().filter((one) => one.study === sweep && one.budget === values.budget).length;
  const cycleUs = chosen.some((sweep) => left(sweep) > 0) ? await cycleUsOf(folder, stored()) : 0;
  // Alternates between the experiments, so that background load on the machine affects all of them alike.
  while (chosen.some((sweep) => left(sweep) > 0)) {
    for (const sweep of chosen.filter((one) => left(one) > 0)) {
      const one = await trial(sweep, folder, cycleUs);
      appendFileSync(dataFile, `${JSON.stringify(one)}\n`);
      process.stderr.write(`${sweep}: ${one.verdict}; ${left(sweep)} left\n`);
    }
  }
  process.stdout.write(report(stored()));
} finally {
  rmSync(folder, { recursive: true, force: true });
}
