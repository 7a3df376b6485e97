/** Protects the user's source files and a command's input files from being overwritten by `--report`. */
import { existsSync, statSync, type Stats } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readSmallFile } from '../base/small-file.js';
import { allOptions } from '../plan/command-options.js';
import { parseJson } from '../plan/parse-json.js';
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
/** Any other option may name an input, so a new option is protected without a change here. */
const isOutput = (option: string): boolean => allOptions[option]?.isOutput === true;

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

/** Returns the texts in the options of a command line, a configuration or a stored run, without those of outputs. */
function textsIn(value: unknown): readonly string[] {
  if (typeof value === 'string') return [value];
  return Object.entries(Object(value) as object).flatMap(([name, one]) => (isOutput(name) ? [] : textsIn(one)));
}

function jsonIn(path: string): unknown {
  try {
    return parseJson(readSmallFile(path), path);
  } catch {
    // A file that is not JSON names no further inputs.
    return null;
  }
}

/** Returns whether these options name the file, or name a plan or a configuration that does. */
function namesFile(options: unknown, target: Stats, seen = new Set<string>()): boolean {
  // Extracts file paths from values such as `a.js,b.js`, `a.js@nodes=3`, `NAME=a.json` or a shell command.
  const paths = textsIn(options)
    .flatMap((text) => [text, ...text.split(/[,@]/), ...text.split(/[\s:='"]/)])
    .flatMap((input) =>
      statsOf(input)?.isDirectory() ? storedResults.map((name) => join(input, `${name}.json`)) : input,
    );
  return [...new Set(paths)].some((path) => {
    const stats = statsOf(path);
    if (stats?.isFile() !== true || seen.has(path)) return false;
    seen.add(path);
    return (stats.ino === target.ino && stats.dev === target.dev) || namesFile(jsonIn(path), target, seen);
  });
}

/** Returns why `--report` must not overwrite the file at `path`. Null if overwriting is safe. */
export function whyKept(path: string, args: Args): string | null {
  const target = statsOf(path);
  if (target === null || !target.isFile() || target.size === 0) return null;
  if (namesFile(args, target)) return 'this command reads this file';
  return sourceCode.test(path) || projectFile.test(basename(path)) ? 'this file belongs to your project' : null;
}
