import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { delay } from '../../base/clock.js';
import { bench, processesIn, removeTempFolders, runFolders, type Running } from '../testing.js';
import { runningProcesses } from '../../base/processes.testing.js';

afterAll(removeTempFolders);

const goneLimitMs = 30_000;
const pollMs = 50;
const common = ['--workers', '2', '--contenders', '2', '--warmup', '100ms', '--ttl', '400ms', '--format', 'json'];

function processesOf({ room }: Running): number[] {
  const named = runningProcesses().filter(({ command }) => command.includes(room));
  return [...new Set([...processesIn(room), ...named.map(({ pid }) => pid)])];
}

async function expectNothingLeft(running: Running): Promise<void> {
  for (let waitedMs = 0; waitedMs < goneLimitMs && processesOf(running).length > 0; waitedMs += pollMs)
    await delay(pollMs);
  expect(processesOf(running)).toEqual([]);
}

async function startAndWaitForFault(fault: string, ...more: string[]): Promise<Running> {
  const running = bench([...common, '--fault', fault, ...more]);
  await running.says(`fault ${fault.split(/[:@,+]/)[0]}`);
  await delay(300);
  return running;
}

function hasMeasuredGrant({ room }: Running): boolean {
  const file = join(runFolders(room)[0], 'seconds.csv');
  if (!existsSync(file)) return false;
  const [head, ...rows] = readFileSync(file, 'utf8').split('\n');
  const column = head.split(',').indexOf('grants');
  return rows.some((row) => Number(row.split(',')[column]) > 0);
}

describe('a run that is ended during a fault', () => {
  const processes = ['--duration', '60s', '--isolate', 'process', '--workload', 'counter'];

  eachCase(
    ['freeze:2@300ms', long('kill:2@300ms'), long('cut:2@300ms'), long('pause-holder+5s'), long('clock-drift@300ms')],
    'keeps its results after Ctrl-C, and leaves no process behind even after SIGKILL: %s',
    async (fault) => {
      const [stopped, killed] = await Promise.all([
        startAndWaitForFault(fault, ...processes),
        startAndWaitForFault(fault, ...processes),
      ]);
      expect(processesOf(killed).length).toBeGreaterThanOrEqual(7);
      killed.kill('SIGKILL');
      // A measurement that is interrupted in its first second, before any grant, has nothing to keep.
      await expect.poll(() => hasMeasuredGrant(stopped), { timeout: 50_000 }).toBe(true);
      stopped.kill('SIGINT');
      await expectNothingLeft(killed);
      const { code, out } = await stopped.ended;
      expect(code).toBe(130);
      const { partial, runs } = JSON.parse(out) as Result;
      expect(partial).toBe(true);
      expect(runs[0].grants).toBeGreaterThan(0);
      expect(runs[0].faults).toHaveLength(1);
      await expectNothingLeft(stopped);
    },
  );
});

describe('a run whose main process was paused', () => {
  it('is not valid if all processes stood still while free locks were measured', { tags: ['long'] }, async () => {
    const running = bench(['--strategy', 'single', '--warmup', '0', '--duration', '30s', '--format', 'json']);
    await running.says('measuring');
    // On a busy machine, it can take three seconds until the measurement begins. It lasts for six seconds.
    await delay(4000);
    const all = [running.pid, ...processesIn(running.room)];
    for (const pid of all) process.kill(pid, 'SIGSTOP');
    await delay(4000);
    for (const pid of all) process.kill(pid, 'SIGCONT');
    const { code, out } = await running.ended;
    expect(code).toBe(6);
    expect((JSON.parse(out) as Result).runs[0].freeKey?.standstillMs).toBeGreaterThan(2000);
  });

  it(
    'is not valid if the pause begins while it prints its progress, and lasts to the end',
    { tags: ['long'] },
    async () => {
      const pausesOnce = `const write = process.stderr.write.bind(process.stderr);
      let leftMs = 4000;
      process.stderr.write = (text, ...rest) => {
        if (/ % overall/.test(text)) { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, leftMs); leftMs = 0; }
        return write(text, ...rest);
      };`;
      const env = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(pausesOnce)}` };
      const { code, err } = await bench([...common, '--fault', 'cut:2@300ms', '--duration', '4s'], { env }).ended;
      expect([code, err]).toEqual([6, expect.stringContaining('lockbench was suspended for')]);
    },
  );

  it('continues to its end, but is not valid', { tags: ['long'] }, async () => {
    const running = await startAndWaitForFault('cut:2@300ms', '--duration', '2s');
    running.kill('SIGSTOP');
    await delay(3000);
    running.kill('SIGCONT');
    const { code, out } = await running.ended;
    expect(code).toBe(6);
    const assumptions = (JSON.parse(out) as Result).runs[0].verdicts.find(({ check }) => check === 'assumptions');
    expect(assumptions?.verdict).toBe('fail');
    expect(assumptions?.evidence).toMatchObject([{ kind: 'count', what: 'standstill-ms' }]);
    await expectNothingLeft(running);
  });
});
