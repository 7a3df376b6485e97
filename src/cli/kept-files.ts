/** Protects the user's source files and a command's input files from being overwritten by `--report`. */
import { existsSync, statSync, type Stats } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Args } from './args.js';

const sourceCode = /\.([cm]?[jt]sx?|py|php|rb|go|rs|java|kt|cs|sh|lua|sql)$/i;
const projectFile = /^(package(-lock)?\.json|[jt]sconfig(\..+)?\.json|bench\.config\.json|\.env(\..+)?)$/i;
const storedResults = [
  'summary',
  'plan',
  'histograms',
  'verdicts',
  'series',
  'faults',
  'environment',
  'compare',
  'study',
];
const inputOptions = ['_', 'strategy', 'baseline', 'candidate', 'explain', 'plan', 'config', 'redis-auth-file'];

function statsOf(path: string): Stats | null {
  try {
    return statSync(path);
  } catch {
    return null;
  }
}

/** Returns whether `path` is the folder of a run, or one of the files with its results. */
export function isStoredResult(path: string): boolean {
  const isFile = storedResults.some((name) => basename(path) === `${name}.json`);
  return existsSync(path) && existsSync(join(isFile ? dirname(path) : path, 'plan.json'));
}

/** Returns why `--report` must not overwrite the file at `path`. Null if overwriting is safe. */
export function whyKept(path: string, args: Args): string | null {
  const target = statsOf(path);
  if (target === null || !target.isFile() || target.size === 0) return null;
  // Extracts file paths from option values such as `a.js,b.js`, `a.js@nodes=3` or a shell command.
  const inputs = inputOptions
    .flatMap((name) => [args[name] ?? []].flat().map(String))
    .flatMap((text) => [text, ...text.split(/[,@]/), ...text.split(/[\s:'"]/)])
    .flatMap((input) => [input, ...storedResults.map((name) => join(input, `${name}.json`))]);
  if (inputs.map(statsOf).some((input) => input?.ino === target.ino && input.dev === target.dev))
    return 'this command reads this file';
  return sourceCode.test(path) || projectFile.test(basename(path)) ? 'this file belongs to your project' : null;
}
