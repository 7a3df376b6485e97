import { spawn, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { coresIn, shareCore } from './shared-core.js';

const isPossible =
  process.platform === 'linux' && availableParallelism() > 1 && spawnSync('taskset', ['--version']).status === 0;

function startProcess(): number {
  const child = spawn('sleep', ['60']);
  onTestFinished(() => new Promise((ended) => child.once('exit', () => ended()).kill()));
  return child.pid!;
}

function coresOf(pid: number): readonly number[] {
  return coresIn(/Cpus_allowed_list:\s*(\S+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]!);
}

it('reads a list of cores', () => {
  expect(coresIn('0-2,8,10-11')).toEqual([0, 1, 2, 8, 10, 11]);
});

it.runIf(isPossible)('gives each search a core of its own (needs taskset and two cores)', async () => {
  const [runner, server, other] = [startProcess(), startProcess(), startProcess()];
  for (const pids of [[runner, server], [other]]) onTestFinished(await shareCore(pids));
  expect(coresOf(runner)).toHaveLength(1);
  expect(coresOf(server)).toEqual(coresOf(runner));
  expect(coresOf(other)).toHaveLength(1);
  expect(coresOf(other)).not.toEqual(coresOf(runner));
});
