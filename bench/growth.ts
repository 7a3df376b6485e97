/** `npm run bench:growth`: counts how the costs of the Redis locks and libraries scale. Writes results/published/growth.md. */
import { growthNames, type Growth, type GrowthName } from '../src/contract/growth.js';
import { withRunner } from '../src/verify/virtual-time/simulate.js';
import { catalogueFor } from '../src/plan/catalogue.js';
import type { RawOptions } from '../src/plan/options.js';
import { resolvePlan } from '../src/plan/resolve.js';
import { growthText, largeText } from '../src/reports/shared/growth.js';
import { codeFile } from './code-files.js';
import { publish } from './publish.js';

const builtIn = [
  'setnx',
  'single',
  'single-fenced',
  'single-notify',
  'single-fair',
  'redlock',
  'redlock-fenced',
  'redlock-fair',
];
const libraries = [
  'redis-semaphore',
  'simple-redis-mutex',
  'redis-semaphore-redlock',
  'redlock-v4',
  'redlock-v5',
  'sesamecare-redlock',
  'redlock-universal',
];
const named = (names: readonly string[]): Record<string, RawOptions> =>
  Object.fromEntries(names.map((name) => [name, { strategy: [name] }]));
const locks: Record<string, RawOptions> = {
  ...named(builtIn),
  'init --like single': { strategy: [codeFile('single', 'ioredis')], env: 'REDIS_URL' },
  'init --like redlock': { strategy: [`${codeFile('redlock', 'ioredis')}@nodes=5`], env: 'REDIS_URLS' },
  ...named(libraries),
};

const meanings: Readonly<Record<GrowthName, string>> = {
  'growth.keys.commands': 'commands per acquire and release, with 100,000 other keys on the server',
  'growth.keys.serverTime': "the server's time per acquire and release, with 100,000 other keys",
  'growth.names.keys': 'keys and entries that remain after 2,000 lock names were used',
  'growth.names.counters': 'counters, such as those for fencing tokens, that remain after 2,000 lock names were used',
  'growth.names.scripts': 'scripts that the server has cached after 2,000 lock names were used',
  'growth.names.heap': "the client's heap after 2,000 lock names were used",
  'growth.waiters.commands': 'commands per acquire and release, with 50 waiters in separate processes',
  'growth.waiters.idle': 'handoff time, with 50 waiters in separate processes',
  'growth.localWaiters.commands': 'commands per acquire and release, with 50 waiters in one process',
  'growth.localWaiters.idle': 'handoff time, with 50 waiters in one process',
  'growth.lateWaiter.idle': 'handoff time if one reply to a waiter is 30 ms late',
  'growth.slowServer.acquire': 'time of an uncontended acquire if one of several servers is 500 ms away',
  'growth.slowServer.release': 'time of a release if one of several servers is 500 ms away',
  'growth.quitters.wait': 'wait of the next client after 10 waiters have given up',
  'growth.longJob.commands': "the holder's commands per second during a job of 30 s",
  'growth.released.commands': 'commands per second that continue after 50 locks were released',
  'growth.abandoned.commands': 'commands per second that continue after 10 waiters have given up',
};

async function growthOf(raw: RawOptions): Promise<Growth> {
  const [strategy] = resolvePlan(raw, await catalogueFor(raw), 0).strategies;
  let growth!: Growth;
  await withRunner(
    { strategy, signal: new AbortController().signal },
    async (runner) => void (growth = await runner.growth()),
  );
  return growth;
}

const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
const rows = new Map<string, readonly string[]>();
const chosen = process.argv.slice(2);
for (const [label, raw] of Object.entries(locks)) {
  if (chosen.length > 0 && !chosen.includes(label)) continue;
  const { figures, missing } = await growthOf(raw);
  const cells = growthNames.map((name) => {
    const figure = figures.find((one) => one.name === name);
    if (figure === undefined) return name in missing ? '?' : '';
    // This value is timed, so it depends on the machine.
    if (name === 'growth.keys.serverTime') return figure.grows ? '**grows**' : 'no growth';
    return figure.grows ? `**${largeText(figure)}**` : largeText(figure);
  });
  rows.set(`\`${label}\``, cells);
  const texts = [
    ...figures.filter(({ grows }) => grows).map((figure) => growthText(figure)),
    ...[...new Set(Object.values(missing))].map((why) => `some costs cannot be counted, because ${why}`),
  ];
  console.log([line([label, ...cells]), ...texts].join('\n  '));
}
const titles = growthNames.map((name) => name.slice('growth.'.length));
const isFlat = titles.map((_, at) => [...rows.values()].every((cells) => !/^[*?]/.test(cells[at])));
const shortLine = (label: string, cells: readonly string[]): string =>
  line([label, ...cells.filter((_, at) => !isFlat[at])]);
const table = [
  shortLine('lock', titles),
  shortLine('---', Array<string>(titles.length).fill('--:')),
  ...[...rows].map(([label, cells]) => shortLine(label, cells)),
];
const described = (at: number): string => `- \`${titles[at]}\`: ${meanings[growthNames[at]]}.`;

function resultOf(at: number): string {
  const counted = [...rows.values()].map((cells) => cells[at]).filter((cell) => cell !== '' && cell !== '?');
  const growing = counted.filter((cell) => cell.startsWith('**'));
  return `${described(at)} Grows for **${growing.length} of ${counted.length}** locks.`;
}

const page = `# How lock costs scale

A lock that is cheap in a small test can be expensive with many waiters, many keys or one slow server. lockbench counted ${titles.length} costs of ${rows.size} Redis locks, each at a small and at a large scale. These costs grow for some locks:

${titles.flatMap((_, at) => (isFlat[at] ? [] : resultOf(at))).join('\n')}

${table.join('\n')}

## How to read the table

Each cell is the cost at the large scale. **Bold** means that it exceeds the cost at the small scale by more than [the tolerance of that metric](../../docs/costs.md#scaling). A cell is empty if the condition does not apply to the lock, and \`?\` if the cost could not be counted. The \`init --like\` rows are [the generated locks](../../docs/code.md).

## Costs that grow for no lock

The table omits these. The command below prints their values too.

${titles.flatMap((_, at) => (isFlat[at] ? described(at) : [])).join('\n')}

## Method and limits

All locks have their default options. The costs are counted on a simulated clock, so they do not depend on the speed of the machine. The exceptions are \`keys.serverTime\` and \`names.heap\`, which are measured.`;
if (chosen.length === 0) publish('growth', page);
