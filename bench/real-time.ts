/**
 * `npm run bench:real-time`: runs `simulate --real-time` on locks that are known to be correct or broken. Prints
 * the results in Markdown. An interrupted run resumes at the same commit.
 *
 * Exits with 1 if a verdict is wrong. A missed bug is tolerated if the lock can also be tested with a simulated clock.
 *
 * An argument such as `postgres` tests only the locks with this word in their name, and prints the results.
 */
import { execFile } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { lockFiles, locksFolder, realTimeLocks } from '../src/cli/e2e/locks.testing.js';
import { isBugName, bugRules } from '../src/contract/finding-names.js';
import type { LockFindingName, Simulation } from '../src/contract/index.js';
import { unfinished } from './publish.js';

const root = join(import.meta.dirname, '..', '..');
const keptRows = unfinished('real-time.jsonl');
const parts = process.argv.slice(2);
/** Number of locks that are tested in parallel. Two per core, because a test spends most of its time waiting. */
const atOnce = 2 * availableParallelism();

interface Lock {
  readonly name: string;
  readonly words: readonly string[];
  readonly expected: LockFindingName | null;
  /** True if lockbench would normally test this lock with a simulated clock. This script forces the real clock. */
  readonly isForced: boolean;
}

interface Row {
  readonly name: string;
  readonly mistakes: readonly LockFindingName[];
  readonly stories: number;
  readonly isDecided: boolean;
}

const own = realTimeLocks.map(([name, expected, ...options]): Lock => ({
  name,
  words: [name.startsWith('exec:') ? name : `./${name}`, ...options],
  expected,
  isForced: false,
}));
const forced = [...lockFiles('correct'), ...lockFiles('broken')]
  .filter(({ name, options, expected }) => !options.nodes && (name.startsWith('correct') || isBugName(expected ?? '')))
  .map(({ name, path, options: { env }, expected }): Lock => ({
    name,
    words: [path, ...(env === undefined ? [] : ['--env', env])],
    expected,
    isForced: true,
  }));
const locks = [...own, ...forced].filter(({ name }) => parts.length === 0 || parts.some((part) => name.includes(part)));

function search({ name, words }: Lock): Promise<Row> {
  const command = [join(root, 'src', 'bin.mjs'), 'simulate', ...words, '--real-time', '--format', 'json', '--quiet'];
  return new Promise((resolve) =>
    execFile(process.execPath, command, { cwd: locksFolder, maxBuffer: 2 ** 26 }, (_, stdout, stderr) => {
      if (stdout === '') process.stderr.write(`${name}: ${stderr}`);
      const { findings = [], stories = 0, isDecided = false } = JSON.parse(stdout || '{}') as Partial<Simulation>;
      const bugs = findings.filter(({ isMistake }) => isMistake);
      for (const one of bugs) process.stderr.write(`${name}: ${one.name} in ${one.story?.text}\n`);
      resolve({ name, mistakes: bugs.map((one) => one.name), stories, isDecided });
    }),
  );
}

function isRight({ expected, isForced }: Lock, { mistakes, stories }: Row): boolean {
  if (stories === 0) return false;
  return expected === null ? mistakes.length === 0 : isForced || mistakes.includes(expected);
}

const lines = parts.length === 0 && existsSync(keptRows) ? readFileSync(keptRows, 'utf8').trim().split('\n') : [];
const rows = new Map(lines.map((line) => JSON.parse(line) as Row).map((row) => [row.name, row]));
const queue = locks.filter(({ name }) => !rows.has(name));
await Promise.all(
  Array.from({ length: atOnce }, async () => {
    for (let lock; (lock = queue.shift()) !== undefined;) {
      const row = await search(lock);
      rows.set(lock.name, row);
      if (isRight(lock, row) && parts.length === 0) appendFileSync(keptRows, `${JSON.stringify(row)}\n`);
      process.stderr.write(
        `${rows.size} of ${locks.length} ${isRight(lock, row) ? '' : 'WRONG '}${JSON.stringify(row)}\n`,
      );
    }
  }),
);

const rowOf = ({ name }: Lock): Row => rows.get(name)!;
const found = (lock: Lock): string =>
  rowOf(lock).mistakes.join(', ') || (rowOf(lock).isDecided ? 'none' : 'inconclusive');
const table = (some: readonly Lock[], title: string): string =>
  [
    `| lock | ${title} | found on the wall clock | test cases |`,
    '| --- | --- | --- | --: |',
    ...some.map((one) => `| ${one.name} | ${one.expected ?? 'none'} | ${found(one)} | ${rowOf(one).stories} |`),
  ].join('\n');
const ruleOf = (name: LockFindingName | null): string | null =>
  name !== null && isBugName(name) ? bugRules[name] : null;
const wrong = locks.filter((lock) => !isRight(lock, rowOf(lock)));
if (parts.length > 0) process.stdout.write(`${table(locks, 'expected bug')}\n`);
else {
  const [correct, broken] = [true, false].map((is) => forced.filter(({ expected }) => (expected === null) === is)) as [
    Lock[],
    Lock[],
  ];
  const caught = broken.filter((lock) => rowOf(lock).mistakes.length > 0);
  const sameRule = caught.filter((lock) => rowOf(lock).mistakes.some((name) => ruleOf(name) === ruleOf(lock.expected)));
  const missed = broken.filter((lock) => !caught.includes(lock));
  const undecided = correct.filter((lock) => !rowOf(lock).isDecided);
  const text = `# What \`simulate\` finds on the wall clock

${atOnce} simulations ran concurrently, so the machine was busy. The locks are in
\`test-data/locks/\` of the repository. The files and their labels were written by a model.

## PostgreSQL and other languages

${own.filter((lock) => !wrong.includes(lock)).length} of ${own.length} locks get the right verdict.

${table(own, 'expected bug')}

## Locks on one Redis, forced onto the wall clock

${correct.filter((lock) => wrong.includes(lock)).length} of ${correct.length} correct locks were reported as buggy, and ${undecided.length} were inconclusive. A bug was found in ${caught.length} of ${broken.length} broken locks, in ${sameRule.length} of them by the
same check as on the simulated clock. **The first ${missed.length} bugs in this table were found only on the simulated clock.**

${table([...missed, ...caught], 'found on the simulated clock')}
`;
  process.stdout.write(text);
  if (wrong.length === 0) rmSync(keptRows);
}
process.exitCode = wrong.length === 0 ? 0 : 1;
