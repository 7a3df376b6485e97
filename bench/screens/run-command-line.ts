/** Runs one generated command line, and checks its first screen. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Result } from '../../src/contract/index.js';
import { privateServers } from '../../src/servers/private.testing.js';
import { ownServers } from './command-lines.js';
import { contradictionsOf, screenColumns, screenOf } from './contradictions.js';
import { disagreementsOf } from './formats.js';

export interface FinishedRun {
  /** Null if a signal has ended the command. */
  readonly exitCode: number | null;
  /** The error message, if there is no report. */
  readonly screen: string;
  readonly problems: readonly string[];
}

const root = join(import.meta.dirname, '..', '..', '..');
const timeoutMs = 150_000;
const resultFile = (folder: string): string => join(folder, 'result.json');

function storedResult(folder: string): Result | null {
  return existsSync(resultFile(folder)) ? (JSON.parse(readFileSync(resultFile(folder), 'utf8')) as Result) : null;
}

function problemsOf(result: Result, screen: string): string[] {
  return [...contradictionsOf(result, screen), ...disagreementsOf(result, screen)];
}

function lockbench(words: readonly string[]): Promise<Omit<FinishedRun, 'problems'>> {
  const env = { ...process.env, COLUMNS: String(screenColumns), FORCE_COLOR: '0', GITHUB_STEP_SUMMARY: '' };
  const options = { cwd: root, env, timeout: timeoutMs };
  return new Promise((resolve) => {
    const child = execFile(process.execPath, ['dist/src/cli/main.js', ...words], options, (_, out, err) =>
      resolve({ exitCode: child.exitCode, screen: out === '' ? err : out }),
    );
  });
}

async function onOwnServers(words: readonly string[]): ReturnType<typeof lockbench> {
  const usualNodes = words.some((word) => word.includes('redlock')) ? 5 : 1;
  const nodes = words.includes('--nodes') ? Number(words[words.indexOf('--nodes') + 1]) : usualNodes;
  const own = await privateServers('redis', { kind: 'quorum', nodes, replicas: 0 });
  try {
    const addresses = own.servers.controls.map(({ endpoint }) => `127.0.0.1:${endpoint.port}`).join();
    return await lockbench(words.map((word) => (word === ownServers ? addresses : word)));
  } finally {
    await own.close();
  }
}

/** @param folder The absolute path for the results. */
export async function runCommandLine(words: readonly string[], folder: string): Promise<FinishedRun> {
  rmSync(resultFile(folder), { force: true });
  const all = [...words, '--quiet', '--out', folder, '--report', `json=${resultFile(folder)}`];
  const ended = await (words.includes(ownServers) ? onOwnServers(all) : lockbench(all));
  const result = storedResult(folder);
  if (result === null || result.partial) return { ...ended, problems: ['the command has a complete result'] };
  const problems = problemsOf(result, ended.screen);
  if (result.exitCode !== ended.exitCode) problems.push('the result has the exit code');
  return { ...ended, problems };
}

/** Makes the screen again from the result that `runCommandLine` has stored. Null if there is none. */
export function recheck(folder: string): FinishedRun | null {
  const result = storedResult(folder);
  return (
    result && { exitCode: result.exitCode, screen: screenOf(result), problems: problemsOf(result, screenOf(result)) }
  );
}
