/**
 * Runs `npm test` with V8's coverage, and prints the share of each part's lines that it executed. This includes child
 * processes and worker threads, except those that were killed. Arguments are passed on to Vitest.
 */
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const dist = fileURLToPath(new URL('..', import.meta.url));
const parts: Readonly<Record<string, RegExp>> = {
  'Redis locks': /^strategies\/(?!postgres|etcd|zookeeper|libraries|shared\/(postgres|etcd|zookeeper))/,
  cli: /^src\/cli\//,
  scorecard: /^src\/scorecard\//,
  faults: /^src\/faults\//,
  measure: /^src\/measure\//,
  all: /./,
};
/** Comments, imports, and lines with only brackets are not counted. */
const isCode = (line: string): boolean => !/^\s*(\/\/|\/?\*|import |[\s()[\]{},;]*$)/.test(line);

const sources = globSync('{src,strategies}/**/*.js', { cwd: dist }).filter((file) => !/\btest(ing)?\.js$/.test(file));
const texts = new Map(sources.map((file) => [file, readFileSync(join(dist, file), 'utf8')]));
/** Has a 1 for each character of a file that some process has executed. */
const executed = new Map([...texts].map(([file, text]) => [file, new Uint8Array(text.length)]));

function add({ url, functions }: Profiler.ScriptCoverage): void {
  const all = url.startsWith(pathToFileURL(dist).href) ? executed.get(relative(dist, fileURLToPath(url))) : undefined;
  if (all === undefined) return;
  const own = new Uint8Array(all.length);
  // V8 lists an outer range before those inside it.
  for (const { ranges } of functions)
    for (const { startOffset, endOffset, count } of ranges) own.fill(Math.min(1, count), startOffset, endOffset);
  for (let at = 0; at < own.length; at += 1) all[at] |= own[at];
}

/** Returns for each line of code whether its first character was executed. */
function linesOf(file: string): boolean[] {
  const lines = [...(texts.get(file) ?? '').matchAll(/\S.*/g)].filter(([line]) => isCode(line));
  return lines.map(({ index }) => executed.get(file)?.[index] === 1);
}

using folder = mkdtempDisposableSync(join(tmpdir(), 'lockbench-coverage-'));
const env = { ...process.env, NODE_V8_COVERAGE: folder.path };
process.exitCode = spawnSync('npm', ['test', '--', ...process.argv.slice(2)], { env, stdio: 'inherit' }).status ?? 1;
for (const file of globSync(join(folder.path, '*.json'))) {
  const text = readFileSync(file, 'utf8');
  // A process can be killed while it writes.
  if (text.endsWith('}')) (JSON.parse(text) as { result: Profiler.ScriptCoverage[] }).result.forEach(add);
}
console.table(
  Object.entries(parts).map(([part, pattern]) => {
    const files = sources.filter((file) => pattern.test(file));
    const lines = files.flatMap(linesOf);
    const share = `${Math.round((100 * lines.filter(Boolean).length) / lines.length)} %`;
    const missed = (file: string): number => linesOf(file).filter((isExecuted) => !isExecuted).length;
    const worst = files.toSorted((one, other) => missed(other) - missed(one)).slice(0, 5);
    return {
      part,
      lines: lines.length,
      executed: share,
      'most missed': worst.map((file) => `${file.split('/').at(-1)} ${missed(file)}`).join(', '),
    };
  }),
);
