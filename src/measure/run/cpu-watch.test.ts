import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { processTreeCpuNs } from '../../base/thread-times.js';
import { CpuWatch } from './cpu-watch.js';

const secondMs = 1000 * availableParallelism();

/** Returns why the round is abandoned after an idle minute and one more second. Loads are shares of the usable cores. */
function reasonAfter(busy: number, own: number | null, machineSize = 1): unknown {
  const readingOf = (seconds: number, load: number) => ({
    totalMs: (100 + seconds) * machineSize * secondMs,
    busyMs: (90 + load * busy) * secondMs,
    ownMs: own === null ? null : (80 + load * own) * secondMs,
  });
  const readings = [readingOf(0, 0), readingOf(60, 0), readingOf(61, 1)];
  const watch = new CpuWatch(() => readings.shift()!);
  for (const atMs of [5000, 5999, 65_000, 65_020, 66_000]) watch.look(atMs);
  expect(readings).toEqual([]);
  return watch.signal.reason;
}

it.each([
  ['just under half', 0.49, 0.49, 1, null],
  ['just over half', 0.51, 0.51, 1, 0.51],
  ['mostly the load of other programs', 1, 0.24, 1, null],
  ['a quarter of the load from the run', 1, 0.26, 1, 1],
  ['a quarter of a lower load from the run', 0.6, 0.16, 1, 0.6],
  ['a load of unknown origin', 0.6, null, 1, 0.6],
  ['busy cores of a container on a large machine', 4, 0.7, 16, 0.7],
  ['idle cores of a container on a large machine', 4, 0.4, 16, null],
])('abandons a shared round only if that helps: %s', (_, busy, own, machineSize, share) => {
  expect(reasonAfter(busy, own, machineSize)).toEqual(share === null ? undefined : expect.closeTo(share));
});

it.runIf(process.platform === 'linux')('counts the CPU time of a child process, also after it has ended', async () => {
  const childrenMs = (): number => {
    const { user, system } = process.cpuUsage();
    return processTreeCpuNs()! / 1e6 - (user + system) / 1000;
  };
  const before = childrenMs();
  const code = 'while (process.cpuUsage().user < 2e5); console.log(); process.stdin.resume()';
  const child = spawn(process.execPath, ['-e', code]);
  onTestFinished(() => void child.kill());
  await once(child.stdout, 'data');
  expect(childrenMs() - before).toBeGreaterThan(120);
  child.stdin.end();
  await once(child, 'exit');
  expect(childrenMs() - before).toBeGreaterThan(120);
});
