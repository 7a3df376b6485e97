import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { median } from '../../src/base/statistics.js';
import { newTempFolder } from '../../src/base/temp-folder.js';
import type { Result, RunResult } from '../../src/contract/index.js';

export interface Tolerance {
  readonly text: string;
  holds(expected: number, measured: number): boolean;
}

/** The default tolerance is 15 %. */
export type Row = readonly [what: string, expected: number, measured: number, tolerance?: Tolerance | undefined];

/** Rows with a remark that stands below them. */
export interface Table {
  readonly rows: readonly Row[];
  readonly remark: string;
}

export interface Part {
  readonly title: string;
  /** True if the expected values come from lockbench itself. Such rows are shown, but not counted. */
  readonly isOwnAnswer?: true;
  /** The sentence above the table, which names the two values that the table compares. */
  readonly subject: string;
  /** Further details, which stand below the table. */
  readonly method?: string;
  rows(): readonly Row[] | Promise<readonly Row[] | Table>;
}

export const within = (percent: number): Tolerance => ({
  text: `${percent} %`,
  holds: (expected, measured) => Math.abs(measured / expected - 1) <= percent / 100,
});
export const factorOf = (factor: number): Tolerance => ({
  text: `a factor of ${factor}`,
  holds: (a, b) => Math.max(a / b, b / a) <= factor,
});
export const warm: Tolerance = { text: 'at least 85 %', holds: (expected, measured) => measured >= 0.85 * expected };
export const atMost: Tolerance = { text: 'at most', holds: (expected, measured) => measured <= expected };

export const program = join(import.meta.dirname, '../../../src/bin.mjs');
export const turns = [1, 2, 3];
export const freeKeys = '--key-choice own --hold 0 --think 0';
export const versions = new Set<string>();
const out = newTempFolder('lockbench-known-');
process.once('exit', () => rmSync(out, { recursive: true }));

export function lockbench<Document = Result>(command: string): Document {
  const words = [program, ...command.split(' '), '--json', '--quiet', '--out', out];
  // Shortens the simulation of an adapter, which changes no measured value.
  const env = { ...process.env, BENCH_STORIES: '11' };
  const { stdout, stderr } = spawnSync(process.execPath, words, { env, encoding: 'utf8', maxBuffer: 1e9 });
  if (stdout === '') throw new Error(`${command}: ${stderr}`);
  const document = JSON.parse(stdout) as Partial<Result>;
  for (const { version } of document.environment?.servers ?? []) versions.add(version);
  return document as Document;
}

export const run = (command: string): RunResult => lockbench(command).runs.at(-1)!;

/** Returns the median of each value over several turns. */
export const medians = (all: readonly (readonly Row[])[]): readonly Row[] =>
  all[0]!.map(([what, , , tolerance], at) => [
    what,
    median(all.map((rows) => rows[at]![1])),
    median(all.map((rows) => rows[at]![2])),
    tolerance,
  ]);
