/**
 * `npm run bench:peers`: compares the speed of lockbench's own locks and of published lock libraries. Writes the
 * results to results/published/speed.md, or to results/speed.md with `--quick` or `--only`.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { LockbenchError, exitCodes } from '../../src/contract/index.js';
import { cacheFolder } from '../../src/base/cache-folder.js';
import { freshSeed } from '../../src/base/random.js';
import { listenForInterruption } from '../../src/cli/step.js';
import { createProgress } from '../../src/cli/progress.js';
import { terminalStyle } from '../../src/cli/terminal.js';
import { openCatalogue } from '../../src/plan/catalogue.js';
import type { RawOptions } from '../../src/plan/options.js';
import { resolvePlan } from '../../src/plan/resolve.js';
import { runPage } from '../../src/reports/benchmark/page.js';
import table from '../../src/reports/table.js';
import { runBenchmark } from '../../src/measure/run/benchmark.js';
import { codeFile } from '../code-files.js';
import { shortRounds } from '../paired-ratio.js';
import { originOf } from '../publish.js';
import { compareReleases, releaseMethod } from './releases.js';
import { limitTable, speedIntro, speedLegend, speedMethod, speedSummary, speedTable } from './speed-page.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const raw = (name: string): string => fileURLToPath(new URL(`./${name}.js`, import.meta.url));

/** Returns two variants of a lock library: with the Redis client's default settings, and with pipelining. */
const library = (name: string, client = ''): string[] =>
  ['default', 'pipelined'].map((profile) => `${name}@${client}profile=${profile}`);

/** Returns the lock of `lockbench init --like` on both clients, as values for `--strategy`. */
const codeOf = (design: 'single' | 'single-fair' | 'redlock'): string[] =>
  (['ioredis', 'node-redis'] as const).map(
    (client) => codeFile(design, client) + (design === 'redlock' ? '@nodes=5' : ''),
  );

const groups: Readonly<Record<string, readonly string[]>> = {
  'One server': [
    ...['pipelined', 'ioredis', 'node-redis'].map((client) => `single@client=${client}`),
    'single-fair@client=pipelined',
    'single-notify',
    ...codeOf('single'),
    ...codeOf('single-fair'),
    ...['redis-semaphore', 'simple-redis-mutex'].flatMap((name) => library(name)),
    `${raw('raw')}@client=ioredis,profile=pipelined`,
    `${raw('raw')}@client=node-redis,profile=pipelined`,
  ],
  'Five servers': [
    ...['pipelined', 'ioredis', 'node-redis'].map((client) => `redlock@client=${client}`),
    'redlock-fair@client=pipelined',
    ...codeOf('redlock'),
    ...['redlock-v4', 'redlock-v5', 'sesamecare-redlock', 'redis-semaphore-redlock'].flatMap((name) => library(name)),
    ...library('redlock-universal', 'client=ioredis,'),
    'redlock-universal@client=node-redis,profile=pipelined',
    `${raw('raw-fanout')}@client=ioredis,profile=pipelined`,
  ],
};

/**
 * Workloads that the option `--only` can select. Example: `--only contended-5` runs `contended` on 5 servers.
 * Default: `free` and `contended`
 */
const loads: Readonly<Record<string, RawOptions>> = {
  free: { 'key-choice': 'own', hold: '0', think: '0' },
  contended: { keys: '1' },
  rate: { 'key-choice': 'own', hold: '0', rate: '500' },
};
const serverGroups: Readonly<Record<string, string | undefined>> = { '1': 'One server', '5': 'Five servers' };

interface Part {
  readonly title: string;
  readonly strategy: readonly string[];
  readonly load: RawOptions;
}

/** Returns the benchmark of the generated locks and the pipelined libraries of a group, with 64 clients. */
function withManyClients(title: string): Part {
  const strategy = groups[title].filter((text) => /like-(single|redlock)-on|^[\w-]+@.*profile=pipelined/.test(text));
  return { title: `${title}, 64 uncontended clients`, strategy, load: { ...loads['free'], contenders: '64' } };
}

/**
 * Returns the benchmarks to run.
 * @param words The values of `--only`. Each is a workload name or a substring of a lock name.
 */
function chooseParts(words: readonly string[]): readonly Part[] {
  const cases = words.flatMap((word) => {
    const [load, servers] = word.split('-');
    return Object.hasOwn(loads, load) ? [{ word, load, group: serverGroups[servers] }] : [];
  });
  const names = words.filter((word) => !cases.some((one) => one.word === word));
  if (names.includes(releases)) return [];
  return Object.entries(groups).flatMap(([title, all]) => {
    const strategy = all.filter((text) => names.length === 0 || names.some((name) => text.includes(name)));
    if (strategy.length === 0) return [];
    if (cases.length === 0)
      return [{ title, strategy, load: {} }, ...(names.length === 0 ? [withManyClients(title)] : [])];
    return cases
      .filter(({ group = title }) => group === title)
      .map(({ load }) => ({ title: `${title}, ${load}`, strategy, load: loads[load] }));
  });
}

const { values } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
    contenders: { type: 'string', default: '16' },
    seed: { type: 'string' },
  },
});

/** `--only releases` compares two ways to release a lock: a Lua script and a native Redis command. */
const releases = 'releases';
/** `--only limit` shows how far Redlock with 64 clients is from what its servers can do. */
const limit = 'limit';

/** Benchmarks two ways to release a lock: a Lua script and a native command. Uses the downloaded Redis and Valkey. */
async function releaseParts(): Promise<readonly string[]> {
  const tables: string[] = [];
  for (const path of ['redis/bin/redis-server', 'valkey/bin/valkey-server']) {
    const server = join(cacheFolder('newest'), path);
    if (!existsSync(server)) continue;
    process.env['BENCH_REDIS_SERVER'] = server;
    tables.push((await compareReleases()) ?? '');
  }
  if (tables.length === 0) return [];
  return [`## Releasing with a Lua script or a native command\n\n${releaseMethod}\n`, ...tables];
}

async function main(): Promise<number> {
  const style = terminalStyle(process.stderr, process.env);
  const progress = createProgress(process.stderr, { ...style, quiet: false });
  const interruption = listenForInterruption(progress);
  const words = values.only.split(',').filter(Boolean);
  const seed = values.seed ?? String(freshSeed());
  const parts: string[] = [];
  const summaries: string[] = [];
  const methods = new Set<string>();
  const isPublished = !values.quick && words.length === 0;
  for (const { title, strategy, load } of chooseParts(words)) {
    if (interruption.signal.aborted) continue;
    const options: RawOptions = {
      contenders: values.contenders,
      ...load,
      strategy,
      seed,
      env: title.startsWith('One') ? 'REDIS_URL' : 'REDIS_URLS',
      workers: '1',
      ...(Object.keys(load).length > 0 ? shortRounds : { duration: '3s', repeat: values.quick ? '1' : '6' }),
    };
    const plan = resolvePlan(options, await openCatalogue(options), 0);
    const result = await runBenchmark(plan, {
      out: join(root, 'results'),
      observer: progress,
      signal: interruption.signal,
      searches: 'never',
    });
    const page = { ...runPage(result), title };
    summaries.push(speedSummary(title, result));
    methods.add(speedMethod(result));
    progress.end();
    process.stdout.write(
      `${title}\n\n${table.render(page, { ...terminalStyle(process.stdout, process.env), brief: true })}\n`,
    );
    parts.push(speedTable(title, result));
  }
  if ((words.length === 0 || words.includes(limit)) && !interruption.signal.aborted) {
    const strategy = ['redlock@client=pipelined', 'redlock-v5@profile=default'];
    const options = { ...loads['free'], strategy, seed, workers: '1', contenders: '64', ...shortRounds };
    const plan = resolvePlan(options, await openCatalogue(options), 0);
    parts.push(
      limitTable(
        await runBenchmark(plan, { out: join(root, 'results'), observer: progress, signal: interruption.signal }),
      ),
    );
    progress.end();
  }
  if (words.length === 0 || words.includes(releases)) {
    progress.phase('comparing releases with a Lua script and with a native command');
    parts.push(...(await releaseParts()));
    progress.end();
  }
  if (parts.length === 0)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--only: no strategy contains ${values.only}`,
      `Example: --only redlock. To measure only one case, use ${Object.keys(loads).join(', ')}.`,
    );
  const folder = join(root, 'results', ...(isPublished ? ['published'] : []));
  mkdirSync(folder, { recursive: true });
  const given = process.argv.slice(2).filter((word) => !word.startsWith('--seed'));
  const command = ['bench:peers --', ...given, `--seed=${seed}`].join(' ');
  const file = join(folder, 'speed.md');
  const sections = [speedIntro, ...summaries, speedLegend(values.contenders), ...parts, ...methods];
  writeFileSync(file, `${sections.join('\n')}\n${originOf(command)}\n`);
  process.stdout.write(`Results: ${file}\n`);
  return interruption.signal.aborted ? interruption.exitCode() : exitCodes.ok;
}

try {
  process.exitCode = await main();
} catch (error) {
  if (!(error instanceof LockbenchError)) throw error;
  process.stderr.write(`${error.message}\n${error.hint}\n`);
  process.exitCode = exitCodes.usage;
}
