/**
 * `npm run bench:mistakes`: runs lockbench on locks that are known to be correct or broken. Exits with 1 if a verdict
 * is wrong, or if two lockbench commands disagree.
 *
 * Takes about 45 minutes on two cores. An interrupted run resumes at the same commit.
 *
 * Arguments:
 * - a word such as `renewal`: tests only the locks with this word in their name, and prints the results
 * - `--quick`: runs only `simulate`, with one server version per lock
 */
import { execFile } from 'node:child_process';
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { findNewestServers } from '../src/servers/install/newest-servers.js';
import { lockFiles, type LockFile } from '../src/cli/e2e/locks.testing.js';
import { isBugName } from '../src/contract/finding-names.js';
import type { LockFindingName, Simulation } from '../src/contract/index.js';
import { unfinished } from './publish.js';

const root = join(import.meta.dirname, '..', '..');
const isQuick = process.argv.includes('--quick');
const parts = process.argv.slice(2).filter((word) => word !== '--quick');
const folder = mkdtempSync(join(tmpdir(), 'lockbench-mistakes-'));
/** The result table omits these warnings, because they apply to nearly every lock. */
const usualNotes: readonly LockFindingName[] = ['kept-after-death', 'no-renewal'];

const keptRows = unfinished(`mistakes${isQuick ? '-quick' : ''}.jsonl`);
/** The latest Redis and Valkey servers that `doctor --install` has downloaded. The fallback is the default Redis. */
const [redis, valkey] = ['Redis', 'Valkey'].map((name) => findNewestServers().find((one) => one.name === name));
/** Each lock gets one extra test, chosen round-robin from these commands. The slow `scorecard` is listed only once. */
const turns = ['conform', 'ci', 'conform', 'ci', 'conform', 'ci', 'scorecard'] as const;

function lockbench(server: typeof redis, ...words: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) =>
    execFile(
      process.execPath,
      [join(root, 'src', 'bin.mjs'), ...words, '--quiet'],
      { maxBuffer: 2 ** 26, env: { ...process.env, ...(server && { [server.variable]: server.path }) } },
      (error, stdout, stderr) =>
        stdout === ''
          ? reject(new Error(`lockbench ${words.join(' ')}: ${stderr}`, { cause: error }))
          : resolve(stdout),
    ),
  );
}

/** Extracts the names of the bugs from a report, where they appear in brackets, such as `[late-release]`. */
function bugsIn(report: string): string {
  const names = [...report.matchAll(/\[([a-z-]+)\]/g)].map(([, name]) => name as LockFindingName);
  return [...new Set(names.filter(isBugName))].toSorted().join(', ');
}

interface Row {
  readonly name: string;
  readonly row: string;
  readonly isRight: boolean;
  /** The version of the Redis server on which `simulate` tested this lock. */
  readonly version: string;
}

async function rowOf({ name, path, options, expected }: LockFile, turn: number): Promise<Row> {
  const words = Object.entries(options).flatMap(([option, value]) => [`--${option}`, value]);
  const out = mkdtempSync(join(folder, 'lock-'));
  const config = join(out, 'bench.config.json');
  writeFileSync(config, JSON.stringify({ run: { strategy: path, ...options, duration: '200ms' } }));
  const first = isQuick ? [undefined, redis, valkey][turn % 3] : undefined;
  const startMs = performance.now();
  const { findings, stories, versions } = JSON.parse(
    await lockbench(first, 'simulate', path, ...words, '--format', 'json'),
  ) as Simulation;
  const seconds = Math.round((performance.now() - startMs) / 1000);
  const found = findings.filter(({ isMistake }) => isMistake);
  const names = (isBug: boolean): string[] =>
    findings
      .filter((one) => one.isMistake === isBug && !usualNotes.includes(one.name))
      .map((one) => one.name)
      .toSorted();
  const bugs = names(true).join(', ');
  const others = {
    '--strategy': ['--strategy', path, ...words, '--duration', '200ms', '--out', out],
    conform: ['conform', '--strategy', path, ...words],
    scorecard: [
      'scorecard',
      '--strategy',
      options.nodes ? `${path}@nodes=${options.nodes}` : path,
      ...(options.env ? ['--env', options.env] : []),
      '--out',
      out,
    ],
    ci: ['ci', '--config', config, '--out', out],
  };
  const different: string[] = [];
  const second = turns[turn % turns.length]!;
  const more = [
    ['--strategy', redis],
    [second, valkey],
  ] as const;
  for (const [command, server] of isQuick ? [] : more) {
    const said = bugsIn(await lockbench(server, ...others[command]));
    if (said !== bugs) different.push(`${command}: ${said || 'no bug'}`);
  }
  const isExpected =
    found.length === Number(expected !== null && isBugName(expected)) &&
    (expected === null || findings.some((one) => one.name === expected));
  const cells = [
    `\`${name}\``,
    `${bugs || 'none'}${isExpected ? '' : ' **(wrong)**'}`,
    found.length,
    found.length === 0 ? '' : found.every(({ cure }) => cure !== undefined) ? 'yes' : 'no',
    names(false).join(', '),
    stories,
    seconds,
    isQuick ? versions['redis'] : different.join('; ') || `the same (${second})`,
  ];
  const isRight = isExpected && different.length === 0;
  return { name, row: `| ${cells.join(' | ')} |`, isRight, version: versions['redis']! };
}

const locks = [...lockFiles('broken'), ...lockFiles('correct')].filter(
  ({ name }) => parts.length === 0 || parts.some((part) => name.includes(part)),
);
const lines = parts.length === 0 && existsSync(keptRows) ? readFileSync(keptRows, 'utf8').trim().split('\n') : [];
const rows = new Map(lines.map((line) => JSON.parse(line) as Row).map((row) => [row.name, row]));
const queue = locks.filter(({ name }) => !rows.has(name));
try {
  await Promise.all(
    Array.from({ length: availableParallelism() }, async () => {
      for (let lock; (lock = queue.shift()) !== undefined;) {
        const row = await rowOf(lock, locks.indexOf(lock));
        rows.set(lock.name, row);
        if (row.isRight && parts.length === 0) appendFileSync(keptRows, `${JSON.stringify(row)}\n`);
        process.stderr.write(`${rows.size} of ${locks.length} ${row.row}\n`);
      }
    }),
  );
} finally {
  rmSync(folder, { recursive: true, force: true });
}
const right = [...rows.values()].filter(({ isRight }) => isRight).length;
const usual = [...rows.values()][0]?.version;
const on = (server: typeof redis): string => (server === undefined ? `${usual}` : `${server.name} ${server.version}`);
const agreement = `\`simulate\` ran on ${on(undefined)}. A lock counts only if two more commands report the same bugs: a benchmark on ${on(redis)}, and one of \`conform\`, \`ci\` and \`scorecard\` on ${on(valkey)}.`;
const [broken, correct] = [lockFiles('broken'), lockFiles('correct')];
const blamed = (some: readonly LockFile[]): number =>
  some.filter(({ name }) => Number(rows.get(name)?.row.split(' | ')[2]) > 0).length;
const wrong = [...rows.values()].filter(({ isRight }) => !isRight);
const text = `# How many lock bugs \`simulate\` finds

[\`simulate\`](../../docs/simulate.md) ran on ${locks.length} test locks that are known to be correct or broken. It found a bug in ${blamed(broken)} of ${broken.length} broken locks, and in ${blamed(correct) || 'none'} of the ${correct.length} correct ones.

The other broken locks are expected to get only a warning, or their bug needs a failover, a Redis Cluster or \`--fault\`, which this run does not use. Including those, ${right} of ${locks.length} locks get the expected verdict.
${wrong.map(({ row }) => `\n- Wrong verdict: ${row}\n`).join('')}
## Method and limits

- **Expect missed bugs and wrong explanations with other locks.** lockbench's checks were developed with these locks, so this is a regression test and not an estimate for your lock.
- The locks are in \`test-data/locks/\`. The first line of each file says what is right or wrong with it, and names the public bug report if there is one. A model wrote the locks and their labels.
- A lock with a bug must get exactly one bug finding, with [the expected name](../../docs/findings.md). A correct lock must get none.
- Each lock gets the default simulation. The only options are \`--env\` and \`--nodes\`.
- ${isQuick ? 'Each lock ran on one of three server versions. This quick run does not check that the other commands report the same bugs.' : agreement}
`;
process.stdout.write(text);
if (parts.length === 0 && right === locks.length) rmSync(keptRows);
process.exitCode = right === locks.length ? 0 : 1;
