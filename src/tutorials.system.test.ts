// @module-tag long
/** Follows each tutorial from a clone: runs its commands, and checks the output that it shows. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { npmEnvironment, offlinePattern, root } from './package.testing.js';

const tutorials = join(root, 'docs', 'tutorials');
const home = mkdtempSync(join(tmpdir(), 'lockbench-tutorials-'));
const clone = join(home, 'clone');

beforeAll(() => cpSync(join(root, 'docs'), join(clone, 'docs'), { recursive: true }));
afterAll(() => rmSync(home, { recursive: true, force: true, maxRetries: 3 }));

/** The exit code of each command that tests a lock, in the order of the page. */
const exitCodes: Readonly<Record<string, readonly number[]>> = {
  'redlock.md': [0, 0, 5, 0, 4],
  'find-a-bug.md': [5, 5, 0, 0],
  'ci.md': [4, 0, 0],
  'decide.md': [0],
};

interface Step {
  readonly commands: string;
  /** The lines of output that the page shows before its next command. */
  readonly shown: string[];
}

function blocksOf(page: string): readonly { readonly language: string; readonly text: string }[] {
  const blocks = readFileSync(join(tutorials, page), 'utf8').matchAll(/^```(\w+)\n([^]*?)^```/gm);
  return [...blocks].map(([, language, text]) => ({ language, text }));
}

/** Removes the `...` that marks omitted lines, or the omitted end of a line. */
function withoutCutMark(line: string): string {
  return line.replace(/\.\.\.$/, '');
}

function stepsOf(page: string): readonly Step[] {
  const steps: Step[] = [];
  for (const { language, text } of blocksOf(page)) {
    if (language === 'sh') steps.push({ commands: text, shown: [] });
    if (language === 'text') steps.at(-1)?.shown.push(...text.split('\n').map(withoutCutMark));
  }
  return steps;
}

/**
 * Removes what differs between two benchmarks: measured values, missing percentiles, column widths, and the `?` after an
 * unconfirmed ratio of throughputs. A `?` after the ratio of p99 waits stays, because the tutorial relies on that ratio.
 */
function withoutMeasurements(text: string): string {
  // The wait breakdown gains the column "other" if a request is still waiting at the end of the run.
  return text
    .replace(/(?<=no job running) +other\b/g, '')
    .replace(/-{2,}(?= |$)/gm, ' ')
    .replace(/\]\?(?= +\d)/g, ']')
    .replace(/≥?\d[\d.,]*(?:us|ms|s|\/s| %)?|(?<= )-(?= |$)/gm, '#')
    .replace(/\s+/g, ' ')
    .trim();
}

/** Returns the environment of a new user, without the variables that shorten lockbench's other tests. */
function userEnvironment(): NodeJS.ProcessEnv {
  const [name, email] = ['test', 'test@localhost'];
  return {
    ...npmEnvironment(),
    PATH: [join(root, 'src', 'bin'), process.env['PATH']].join(delimiter),
    BENCH_STORIES: undefined,
    BENCH_SKIPS_GROWTH: undefined,
    LOCKBENCH_COMMAND: undefined,
    GITHUB_ACTIONS: undefined,
    GITHUB_STEP_SUMMARY: undefined,
    GIT_CONFIG_GLOBAL: '/dev/null',
    GIT_AUTHOR_NAME: name,
    GIT_AUTHOR_EMAIL: email,
    GIT_COMMITTER_NAME: name,
    GIT_COMMITTER_EMAIL: email,
  };
}

const pages = readdirSync(tutorials).filter((name) => name.endsWith('.md'));

it.for(pages)('%s works from a clone', (page, { skip }) => {
  let cwd = clone;
  const expectedCodes = [...exitCodes[page]];
  for (const { commands, shown } of stepsOf(page)) {
    const ended = spawnSync('sh', ['-ec', commands], { cwd, env: userEnvironment(), encoding: 'utf8' });
    cwd = join(cwd, /^cd (\S+)$/m.exec(commands)?.[1] ?? '.');
    const output = ended.stdout + ended.stderr;
    skip(ended.status !== 0 && commands.includes('npm install') && offlinePattern.test(output), 'npm is offline');
    const testsLock = /^(lock)?bench /m.test(commands);
    expect(ended.status, commands + output).toBe(testsLock ? expectedCodes.shift() : 0);
    const printed = withoutMeasurements(output);
    const missing = shown.filter((line) => !printed.includes(withoutMeasurements(line)));
    expect(missing, commands + output).toEqual([]);
  }
  expect(expectedCodes).toEqual([]);
});

it('the tutorials show only code that their files contain', () => {
  const files = readdirSync(tutorials).filter((name) => name.endsWith('.mjs'));
  const sources = [...files, '../lock.mjs'].map((name) => readFileSync(join(tutorials, name), 'utf8'));
  const shown = pages.flatMap(blocksOf).filter(({ language }) => language === 'js');
  expect(shown).not.toEqual([]);
  expect(shown.filter(({ text }) => !sources.some((source) => source.includes(text)))).toEqual([]);
});
