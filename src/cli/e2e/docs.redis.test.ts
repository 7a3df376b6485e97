/** Tests the documentation: commands must work, links must be valid, and lists must be up to date. */
import { faultsPage, metricsPage } from './list-pages.testing.js';
import { withWarningCodes } from './warnings-page.testing.js';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { format } from 'prettier';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bugRules, noteNames } from '../../contract/finding-names.js';
import type { Fault, LockStrategy } from '../../contract/index.js';
import { listPlugins } from '../../user-code/plugins.js';
import { runOptions, type Option } from '../../plan/options.js';
import { describeField, showDefault } from '../../plan/read-options.js';
import { listedOptions } from '../../plan/timer-option.js';
import { prepareCalibration, prepareComparison } from '../compare.js';
import { prepareConformance } from '../conform.js';
import { parseArguments } from '../parse.js';
import { prepareRun } from '../run.js';
import { prepareScorecard } from '../scorecard.js';
import { prepareSimulation } from '../simulate.js';
import type { PrepareCommand } from '../step.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';
import { benchUntilHit } from '../../faults/missed.testing.js';
import { allOptions, defaultOf } from '../../plan/command-options.js';
import { commandHelp } from '../help.js';

afterAll(removeTempFolders);

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const documents = [
  'README.md',
  'ARCHITECTURE.md',
  'CONTRIBUTING.md',
  'DECISIONS.md',
  ...readdirSync(join(root, 'docs'))
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
];
const textOf = (document: string): string => readFileSync(join(root, document), 'utf8');

/** Commands that are not tested, because they need a stored run or a git history, or have no --dry-run option. */
const untried = /^(check|report|doctor|list|init|worker|--plan|--version)\b|@git=|--against|results\/RUN/;

function commandsIn(document: string): readonly string[] {
  const blocks = [...textOf(document).matchAll(/```sh\n([\s\S]*?)```/g)].map(([, code]) =>
    code.replaceAll('\\\n', ' '),
  );
  const inBlocks = blocks
    .flatMap((code) => code.split('\n'))
    .flatMap((line) => /^(?:lock)?bench ([^#]*)/.exec(line)?.[1].trim() ?? []);
  const inTables = [...textOf(document).matchAll(/\?.*\| `(--strategy [^`]+)` +\|$/gm)].map(([, options]) => options);
  return [...inBlocks, ...inTables].filter((command) => !untried.test(command));
}

function words(command: string): string[] {
  return [...command.matchAll(/'([^']*)'|(\S+)/g)].map(([, quoted, plain]) => quoted ?? plain);
}

/** How each command reads its options, as in main.ts. */
const prepare: Readonly<Record<string, PrepareCommand>> = {
  run: prepareRun,
  conform: prepareConformance,
  compare: prepareComparison,
  calibrate: prepareCalibration,
  scorecard: prepareScorecard,
  simulate: prepareSimulation,
};

/** Creates a folder with the files that the documents show. */
function roomWithLocks(): string {
  const room = makeTempFolder();
  const pages = ['own-lock', 'full-strategy'].map((name) => textOf(`docs/${name}.md`)).join('');
  for (const [, code, name] of pages.matchAll(/```js\n(\/\/ (\S+)[\s\S]*?)```/g))
    // Two versions of redlock are installed in this repository, so version 5 has another package name.
    writeFileSync(join(room, name), code.replace("'redlock'", "'redlock-v5'"));
  writeFileSync(join(room, 'payments.calls.mjs'), textOf('docs/payments.calls.mjs'));
  writeFileSync(join(room, 'lock.mjs'), textOf('docs/lock.mjs'));
  writeFileSync(
    join(room, 'account-lock.mjs'),
    textOf('docs/tutorials/account-lock.mjs').replace("'redlock'", "'redlock-v5'"),
  );
  writeFileSync(join(room, 'requests.csv'), 'time_ms,key,duration_ms\n0,acme,40\n20,acme,40\n');
  writeFileSync(
    join(room, 'app.log'),
    [10, 90]
      .map((ms) => `${JSON.stringify({ time: 1767268800000 + ms, key: 'acme', waitMs: 0, heldMs: 10 })}\n`)
      .join(''),
  );
  writeFileSync(join(room, 'schema.sql'), '');
  return room;
}

describe('the documents', () => {
  const before = process.cwd();
  beforeAll(() => process.chdir(roomWithLocks()));
  afterAll(() => process.chdir(before));

  it.each(documents.flatMap((document) => commandsIn(document).map((command) => [document, command])))(
    '%s: %s',
    async (_, command) => {
      const args = await parseArguments(words(command), Object.keys(prepare));
      // In this process, because starting the program for each command takes a minute in total.
      const step = await prepare[args._[0] ?? 'run'](args, () => {});
      step.temporary?.[Symbol.dispose]();
      expect(step.warnings ?? []).toEqual([]);
    },
  );

  it.each(commandsIn('docs/faults.md').filter((command) => command.includes('call=using')))(
    'docs/faults.md shows why a job ran twice: %s',
    { tags: ['long'] },
    async (command) => {
      const { code, out, err } = await benchUntilHit([...words(command), '--quiet', '--duration', '3s']);
      expect(code, err).toBe(5);
      expect(out.replace(/\s+/g, ' ')).toMatch(/a job ran twice|job can run twice/);
    },
  );

  it('name only source files that exist', () => {
    const overviews = ['src', 'strategies', 'bench', 'test-data'].flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
        .filter((path) => path.endsWith('README.md') && !path.includes('node_modules'))
        .map((path) => join(folder, path)),
    );
    const named = [...documents, ...overviews].flatMap((document) =>
      [...textOf(document).matchAll(/`((?:src|strategies|bench|test-data)\/[a-z\d./-]*)`/g)].map(([, path]) => path),
    );
    expect(named).toContain('src/plan/options.ts');
    expect(named.filter((path) => !existsSync(join(root, path)))).toEqual([]);
  });

  it('README.md shows the real report for its example lock', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    const readme = textOf('README.md');
    writeFileSync(join(room, 'lock.mjs'), textOf('docs/lock.mjs'));
    writeFileSync(join(room, 'our-lock.mjs'), /```js\n([^]*?)```/.exec(readme)![1]);
    const { code, out } = await bench(words(commandsIn('README.md').find((one) => one.startsWith('simulate'))!), {
      room,
    }).ended;
    const shown = /```text\n(FAIL[^]*?)```/.exec(readme)![1].split('\n');
    const spaced = (text: string): string => text.trim().replace(/\s+/g, ' ');
    expect([code, shown.filter((line) => !spaced(out).includes(spaced(line)))], out).toEqual([5, []]);
  });

  it('findings.md explains every name', () => {
    const headings = [...textOf('docs/findings.md').matchAll(/^### (\S+)$/gm)].map(([, name]) => name);
    expect(headings.toSorted()).toEqual([...Object.keys(bugRules), ...noteNames].toSorted());
  });

  it('the strategy of docs/full-strategy.md works', { tags: ['long'] }, async () => {
    const cases = 'refuses-a-held-lock,lost-answer-leaves-no-key';
    const command = `conform --strategy ./my-strategy.mjs --client ioredis --case ${cases} --format json`;
    const { code, out, err } = await bench(words(command), { room: process.cwd() }).ended;
    expect([code, out.match(/"verdict": "\w+"/g)], err).toEqual([0, Array(2).fill('"verdict": "pass"')]);
  });

  it('docs/options.md lists all options (update it with npx vitest run dist/src/cli/e2e/docs -u)', async () => {
    await expect(await format(optionsPage(), { parser: 'markdown' })).toMatchFileSnapshot(
      join(root, 'docs/options.md'),
    );
  });

  it('docs/metrics.md lists all metrics (update it with npx vitest run dist/src/cli/e2e/docs -u)', async () => {
    const text = await format(metricsPage(), { parser: 'markdown' });
    await expect(text).toMatchFileSnapshot(join(root, 'docs/metrics.md'));
  });

  it('docs/all-faults.md lists all faults (update it with npx vitest run dist/src/cli/e2e/docs -u)', async () => {
    const text = await format(faultsPage(await listPlugins<Fault>('fault')), { parser: 'markdown' });
    await expect(text).toMatchFileSnapshot(join(root, 'docs/all-faults.md'));
  });

  it('docs/verdicts.md lists all warning codes (update it with npx vitest run dist/src/cli/e2e/docs -u)', async () => {
    const text = await format(withWarningCodes(textOf('docs/verdicts.md')), { parser: 'markdown' });
    await expect(text).toMatchFileSnapshot(join(root, 'docs/verdicts.md'));
  });

  it('docs/load-rules.md lists all options that can have several values', () => {
    const [, list] = /can have several values: ([^]*?)\.\n/.exec(textOf('docs/load-rules.md'))!;
    const names = Object.keys(runOptions).filter((name) => runOptions[name].severalValues === 'commas');
    expect([...list.matchAll(/`--([\w-]+)`/g)].map(([, name]) => name).sort()).toEqual(names.sort());
  });

  it('docs/strategies.md lists all strategies (update it with npx vitest run dist/src/cli/e2e/docs -u)', async () => {
    const text = await format(strategiesPage(await listPlugins<LockStrategy>('strategy')), { parser: 'markdown' });
    await expect(text).toMatchFileSnapshot(join(root, 'docs/strategies.md'));
  });
});

/** Explains an option once if several locks share it. Each of them then shows only its default. */
function lockEntries(locks: readonly LockStrategy[]): string[] {
  type Entry = [string, LockStrategy['options'][string]];
  const explain = ([key, field]: Entry): string => `- \`${key}=${describeField(field)}\`: ${field.help}`;
  const all = locks.flatMap(({ options }) => Object.entries(options).map(explain));
  const shared = new Set(all.filter((text, at) => all.indexOf(text) < at).sort());
  const entries = locks.flatMap(({ name, help, options }) => {
    const defaults: string[] = [];
    const own: string[] = [];
    for (const [key, field] of Object.entries(options)) {
      const text = explain([key, field]);
      if (shared.has(text)) defaults.push(`\`${key}=${showDefault(field)}\``);
      else own.push(`${text}. Default: ${showDefault(field)}`);
    }
    return [`### ${name}`, `${help.charAt(0).toUpperCase()}${help.slice(1)}.`, defaults.join(', '), own.join('\n')];
  });
  return [
    'Several locks share the following options. Each lock below lists the ones it supports, with their defaults.',
    [...shared].join('\n'),
    ...entries,
  ];
}

function strategiesPage(strategies: readonly LockStrategy[]): string {
  const [ours, libraries] = [false, true].map((isLibrary) =>
    strategies
      .filter(({ library }) => (library !== undefined) === isLibrary)
      .map((one) => ({ ...one, options: listedOptions(one) })),
  );
  return [
    '# Locks',
    'Options follow the name: `--strategy redlock@quorum=all,nodeTimeout=20ms`. Several strategies are separated by commas. Every strategy also takes ' +
      '`client=`, `nodes=`, `replicas=`, `topology=`, `fencing=`, `retries=` and `retry=`, which override the run-wide options of the same name.',
    '## Designs',
    ...lockEntries(ours),
    '## Published libraries',
    'Their code is unchanged. Those from npm are optional dependencies, and lockbench changes some of their settings (`profile=tuned`). Those timeouts would hide a late grant, so with `pause-acquire` as the only fault, a library gets `profile=default`, unless you set `profile` or `nodeTimeout`.',
    ...lockEntries(libraries),
  ].join('\n\n');
}

function optionsPage(): string {
  const plain = (text: string): string => text.replace(/[\\*_<[]/g, '\\$&');
  const entry = ([name, option]: readonly [string, Option]): string => {
    const choices = option.kind === 'choice' ? ` ${option.choices.join('|')}` : '';
    const usual =
      option.kind === 'boolean' || (defaultOf(option) === 'none' && option.kind !== 'choice')
        ? ''
        : ` Default: ${plain(defaultOf(option))}.`;
    const others = Object.entries(option.byCommand ?? {}).map(([command, { defaultText }]) =>
      defaultText === undefined ? '' : ` Default of \`${command}\`: ${plain(defaultText)}.`,
    );
    return `- \`--${name}${choices}\`: ${plain(option.help)}.${usual}${others.join('')} _(${option.commands.join(', ')})_`;
  };
  return [
    '# Commands and options',
    Object.values(commandHelp)
      .map(({ words, help }) => `- \`${words}\`: ${help}`)
      .join('\n'),
    'Write durations with a unit, such as 500us, 20ms, 10s or 2m. Each option ends with the commands that use it. ' +
      '_run_ is the benchmark, which is the default command. Some commands have other defaults, which `lockbench COMMAND --help` shows.',
    ...[...Map.groupBy(Object.entries(allOptions), ([, { group }]) => group)].flatMap(([title, options]) => [
      `## ${title}`,
      options.map(entry).join('\n'),
    ]),
  ].join('\n\n');
}
