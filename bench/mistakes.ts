/**
 * `npm run bench:mistakes`: gives each test lock to every command that judges a lock file, and writes what they say into
 * results/published/mistakes.md. Ends with 1 if a verdict is wrong, or if the commands disagree. Add parts of names, such as
 * `renewal`, to try only these locks and to print their table.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { lockFiles, type LockFile } from '../src/cli/locks.testing.js';
import { isMistakeName } from '../src/contract/finding-names.js';
import type { LockFindingName, Simulation } from '../src/contract/index.js';

const root = join(import.meta.dirname, '..', '..');
const parts = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), 'lockbench-mistakes-'));
/** Nearly every lock has one of these notes. */
const usualNotes: readonly LockFindingName[] = ['kept-after-death', 'no-renewal'];

function lockbench(...words: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) =>
    execFile(
      process.execPath,
      [join(root, 'src', 'bin.mjs'), ...words, '--quiet'],
      { maxBuffer: 2 ** 26 },
      (error, stdout, stderr) =>
        stdout === ''
          ? reject(new Error(`lockbench ${words.join(' ')}: ${stderr}`, { cause: error }))
          : resolve(stdout),
    ),
  );
}

/** Reports show the name of each mistake in brackets. */
function mistakesIn(report: string): string {
  const names = [...report.matchAll(/\[([a-z-]+)\]/g)].map(([, name]) => name as LockFindingName);
  return [...new Set(names.filter(isMistakeName))].toSorted().join(', ');
}

async function rowOf({ name, path, options, expected }: LockFile): Promise<{ row: string; isRight: boolean }> {
  const words = Object.entries(options).flatMap(([option, value]) => [`--${option}`, value]);
  const out = mkdtempSync(join(folder, 'lock-'));
  const config = join(out, 'bench.config.json');
  writeFileSync(config, JSON.stringify({ run: { strategy: path, ...options, duration: '200ms' } }));
  const { findings, stories } = JSON.parse(
    await lockbench('simulate', path, ...words, '--format', 'json'),
  ) as Simulation;
  const names = (isMistake: boolean): string[] =>
    findings
      .filter((one) => one.isMistake === isMistake && !usualNotes.includes(one.name))
      .map((one) => one.name)
      .toSorted();
  const mistakes = names(true).join(', ');
  const others = {
    '--strategy': ['--strategy', path, ...words, '--duration', '200ms', '--out', out],
    conform: ['conform', '--strategy', path, ...words],
    scorecard: ['scorecard', '--strategy', path, ...words, '--out', out],
    ci: ['ci', '--config', config, '--out', out],
  };
  const different: string[] = [];
  for (const [command, all] of Object.entries(others)) {
    const said = mistakesIn(await lockbench(...all));
    if (said !== mistakes) different.push(`${command}: ${said || 'no mistake'}`);
  }
  const isExpected = expected === null ? mistakes === '' : findings.some((one) => one.name === expected);
  const cells = [
    `[${name}](../../src/stories/locks/${name}.mjs)`,
    `${mistakes || 'none'}${isExpected ? '' : ' **(wrong)**'}`,
    names(false).join(', '),
    stories,
    different.join('; ') || 'the same',
  ];
  return { row: `| ${cells.join(' | ')} |`, isRight: isExpected && different.length === 0 };
}

const locks = [...lockFiles('broken'), ...lockFiles('correct')].filter(
  ({ name }) => parts.length === 0 || parts.some((part) => name.includes(part)),
);
const rows = new Map<LockFile, Awaited<ReturnType<typeof rowOf>>>();
const queue = [...locks];
try {
  await Promise.all(
    Array.from({ length: availableParallelism() }, async () => {
      for (let lock; (lock = queue.shift()) !== undefined;) {
        rows.set(lock, await rowOf(lock));
        process.stderr.write(`${rows.size} of ${locks.length} ${rows.get(lock)!.row}\n`);
      }
    }),
  );
} finally {
  rmSync(folder, { recursive: true, force: true });
}
const right = [...rows.values()].filter(({ isRight }) => isRight).length;
const text = `# Test locks and their verdicts

${right} of ${locks.length} locks get the right verdict from \`simulate\`, and the same mistakes from \`--strategy\`, \`conform\`, \`scorecard\` and \`ci\`.
Made by \`npm run bench:mistakes\`, with the default search. The only options for a lock are \`--env\` and \`--nodes\`.

The first line of each file says what is right or wrong with it, and names the public report if there is one. The files and their labels
were written by a model. The rules of the judge were mended until they were right about these locks, so expect more misses with other locks.
[docs/simulate.md](../../docs/simulate.md#limits) says how new locks have fared, and [docs/results.md](../../docs/results.md#your-own-lock) explains the names.

| lock | mistakes | notes | stories | other commands |
| --- | --- | --- | --: | --- |
${locks.map((lock) => rows.get(lock)!.row).join('\n')}
`;
if (parts.length === 0) writeFileSync(join(root, 'results', 'published', 'mistakes.md'), text);
else process.stdout.write(text);
process.exitCode = right === locks.length ? 0 : 1;
