/** `npm run bench:growth`: counts how the costs of our Redis locks and of the libraries grow. Writes results/published/growth.md. */
import { growthNames, type Growth } from '../src/contract/growth.js';
import { withRunner } from '../src/judge/virtual-time/simulate.js';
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
    // This is the only figure in real time, and depends on the machine.
    if (name === 'growth.keys.serverTime') return figure.grows ? '**grows**' : 'no growth';
    return figure.grows ? `**${largeText(figure)}**` : largeText(figure);
  });
  rows.set(`\`${label}\``, cells);
  const texts = [
    ...figures.filter(({ grows }) => grows).map((figure) => growthText(figure)),
    ...[...new Set(Object.values(missing))].map((why) => `some figures cannot be counted, because ${why}`),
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
const page = [
  '# How costs grow',
  'Each figure is counted in virtual time, at the large value of [its condition](../../docs/compare-rules.md#scaling). **Bold** marks a growth. An empty cell cannot happen to the lock, and `?` could not be counted. All locks have their default options.',
  table.join('\n'),
  `No lock grows in ${titles.filter((_, at) => isFlat[at]).join(', ')}. The command below prints those figures too.`,
];
if (chosen.length === 0) publish('growth', page.join('\n\n'));
