/**
 * `npm run bench:calls`: tests the apps of `test-data/calls/`. Exits with 1 if a
 * verdict is wrong. Each correct app is tested again with ten times as many interleavings, unless `--quick` is given.
 *
 * Further arguments name application tests outside this repository, as `broken=LABEL=PATH` or `correct=LABEL=PATH`. A fourth
 * part is a value for `--accept`.
 * Needs Linux, because it reads the memory of processes from /proc.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { every, nowMs } from '../src/base/clock.js';
import type { Simulation } from '../src/contract/index.js';
import { appsFolder as folder, installPackages } from '../src/cli/e2e/apps.testing.js';

const isQuick = process.argv.includes('--quick');
const root = join(import.meta.dirname, '..', '..');

/** Returns the memory of a process and of all its descendants in MB. Shared pages count once. */
function memoryOf(pid: string): number {
  try {
    const own = Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))![1]) / 1024;
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
    return [...children].reduce((sum, child) => sum + memoryOf(child), own);
  } catch {
    // The process has just ended.
    return 0;
  }
}

async function simulated(
  path: string,
  ...more: readonly string[]
): Promise<Simulation & { seconds: number; mb: number }> {
  const words = [
    join(root, 'src', 'bin.mjs'),
    'simulate',
    path,
    '--format',
    'json',
    '--quiet',
    ...faultOf(path),
    ...more,
  ];
  const startMs = nowMs();
  const child = spawn(process.execPath, words, { cwd: dirname(path), stdio: ['ignore', 'pipe', 'inherit'] });
  let mb = 0;
  const stop = every(500, () => void (mb = Math.max(mb, memoryOf(String(child.pid)))));
  const [json] = await Promise.all([text(child.stdout), once(child, 'close')]);
  stop();
  return { ...(JSON.parse(json) as Simulation), seconds: (nowMs() - startMs) / 1000, mb };
}

const verdictOf = ({ findings, isDecided }: Simulation): string =>
  findings.find(({ isMistake }) => isMistake)?.name ?? (isDecided ? 'none' : 'inconclusive');

await installPackages();
const stored = JSON.parse(readFileSync(join(folder, 'stories.json'), 'utf8')) as Record<
  string,
  readonly string[] | undefined
>;
/** Returns the option for an app whose bug is only a warning unless a request fails. */
const faultOf = (path: string): readonly string[] =>
  stored[basename(path, '.mjs')]?.[1]!.includes('error@') ? ['--fault', 'error'] : [];
const own = ['broken', 'correct'].flatMap((kind) =>
  readdirSync(join(folder, kind)).map((file) => [
    kind,
    `\`${kind}/${file.replace('.mjs', '')}\``,
    join(folder, kind, file),
  ]),
);
const rows: string[] = [];
let right = 0;
for (const [kind, label, path, accept] of [
  ...own,
  ...process.argv
    .slice(2)
    .filter((word) => word !== '--quick')
    .map((word) => word.split('=')),
]) {
  const result = await simulated(path!, ...(accept === undefined ? [] : ['--accept', accept]));
  const { stories: testCases, seconds, mb, found, calls, coverage } = result;
  const orders = String(10 * (calls!.orders[0] + coverage.randomStories));
  const longer =
    !isQuick && kind === 'correct' && path!.startsWith(folder) ? await simulated(path!, '--stories', orders) : null;
  const isRight =
    kind === 'broken' ? found !== null : [result, longer ?? result].every((one) => verdictOf(one) === 'none');
  right += Number(isRight);
  const cells = [
    `${label}${faultOf(path!).length === 0 ? '' : ', with `--fault error`'}${accept === undefined ? '' : `, with \`--accept ${accept}\``}`,
    `${verdictOf(result)}${found === null && result.findings.some(({ isQuestion }) => isQuestion) ? ', a question' : ''}${isRight ? '' : ' **(wrong)**'}`,
    found === null ? '' : found.events.length + 1,
    testCases,
    seconds.toFixed(1),
    mb.toFixed(0),
    ...(isQuick ? [] : [longer === null ? '' : `${verdictOf(longer)} in ${longer.stories}`]),
  ];
  rows.push(`| ${cells.join(' | ')} |`);
  console.log(rows.at(-1));
}
const wrong = rows.filter((row) => row.includes('(wrong)')).map((row) => `- ${row}`);
console.log(
  `# How many race conditions application tests find

\`simulate\` ran the [application tests](../../docs/calls.md) of apps that are known to be correct or buggy. It gave the expected verdict for ${right} of ${rows.length} apps.
lockbench's checks were developed with these apps, so expect more missed bugs in others.
${wrong.length === 0 ? '' : `\n${wrong.join('\n')}\n`}
## Method and limits

- The ${own.length} test apps are in \`test-data/calls/\`. The first line of each file says what is right or wrong with it. A model wrote the apps and their labels.
- They use ioredis, node-redis, pg, postgres.js, Drizzle, Knex, Kysely, Sequelize, BullMQ, node-cron, cron, redlock and redis-semaphore.
- Each app runs with the default options. An app whose bug needs a failed request also gets \`--fault error\`.
- A verdict is as expected if \`simulate\` finds a bug in a buggy app, or finds none in a correct app and is not inconclusive.
`,
);
process.exitCode = Number(right < rows.length);
