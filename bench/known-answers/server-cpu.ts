/** Compares the CPU time that lockbench reports for a server with the server's own count for the same seconds. */
import { spawn } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { delay, wallClock } from '../../src/base/clock.js';
import { newTempFolder } from '../../src/base/temp-folder.js';
import type { Result } from '../../src/contract/index.js';
import { medians, program, turns, versions, type Part, type Row } from './part.js';

const pollMs = 100;

interface Reading {
  readonly atMs: number;
  readonly cpuUs: number;
  readonly sets: number;
}

function findFile(folder: string, ending: string): string | undefined {
  const name = readdirSync(folder, { recursive: true, encoding: 'utf8' }).find((path) => path.endsWith(ending));
  return name && join(folder, name);
}

function readResultFile(folder: string, name: string): string {
  const path = findFile(folder, name);
  if (path === undefined) throw new Error(`the run has written no ${name}`);
  return readFileSync(path, 'utf8');
}

function readingOf(info: string): Reading {
  const field = (name: string): number => Number(new RegExp(`^${name}([\\d.]+)`, 'm').exec(info)?.[1] ?? 0);
  const cpuUs = 1e6 * (field('used_cpu_sys:') + field('used_cpu_user:'));
  return { atMs: wallClock().getTime(), cpuUs, sets: field('cmdstat_set:calls=') };
}

/** Makes a default run in `folder`. Meanwhile, asks its server through the Unix socket that it opens there. */
async function watchRun(folder: string): Promise<readonly Reading[]> {
  const words = [program, '--strategy', 'single', '--quiet', '--out', folder];
  const child = spawn(process.execPath, words, { env: { ...process.env, TMPDIR: folder }, stdio: 'ignore' });
  const readings: Reading[] = [];
  let redis: Redis | undefined;
  while (child.exitCode === null && child.signalCode === null) {
    await delay(pollMs);
    const path = redis === undefined ? findFile(folder, '.sock') : undefined;
    if (path !== undefined) redis = new Redis({ path, retryStrategy: () => null }).on('error', () => {});
    const info = await redis?.info('all').catch(() => undefined);
    if (info !== undefined) readings.push(readingOf(info));
  }
  redis?.disconnect();
  return readings;
}

function rowOf(folder: string, readings: readonly Reading[]): Row {
  const { runs, environment } = JSON.parse(readResultFile(folder, 'summary.json')) as Result;
  for (const { version } of environment.servers) versions.add(version);
  const lines = readResultFile(folder, 'seconds.jsonl').trim().split('\n');
  const seconds = lines.map((line) => JSON.parse(line) as { measurement: string; time: string; durationMs: number });
  const free = seconds.filter(({ measurement }) => measurement === 'free');
  const fromMs = Date.parse(free[0].time) - free[0].durationMs;
  const untilMs = Date.parse(free[free.length - 1].time);
  const inside = readings.filter(({ atMs }) => atMs >= fromMs && atMs <= untilMs);
  const [first, last] = [inside[0], inside[inside.length - 1]];
  const expectedUs = (last.cpuUs - first.cpuUs) / (last.sets - first.sets);
  return ['server CPU time per acquire and release, in µs', expectedUs, runs[0].freeKey?.busiestServerCpuUs ?? NaN];
}

async function cpuRows(): Promise<readonly Row[]> {
  const all: Row[][] = [];
  for (const _ of turns) {
    const folder = newTempFolder('lockbench-cpu-');
    // If root starts a server, it runs as another user.
    chmodSync(folder, 0o755);
    try {
      all.push([rowOf(folder, await watchRun(folder))]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  }
  return medians(all);
}

export const serverCpuPart: Part = {
  title: 'Server CPU time against INFO cpu',
  subject:
    'lockbench reads the CPU time of a server from the kernel. The expected value is what the same Redis reports for the same seconds: the CPU time in `INFO cpu`, divided by its own count of `SET` commands.',
  method: `The values are medians of ${turns.length} default runs of \`single\`. [Run-to-run variation](#run-to-run-variation) shows how much this metric differs between runs.`,
  rows: cpuRows,
};
