// @module-tag long
import { copyFileSync, existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../testing.js';

afterAll(removeTempFolders);

describe('several values for an option', () => {
  it('measure each combination, and the same command continues after an interruption', async () => {
    const room = makeTempFolder();
    const args = '--strategy single --contenders 1,2 --ttl 1s,2s --duration 1s --format json'.split(' ');
    const first = bench(args, { room });
    await first.says('2 of 4');
    first.kill('SIGINT');
    const interrupted = await first.ended;
    expect(interrupted.code, interrupted.err).toBe(130);
    expect(interrupted.err).toContain('To resume, run the same command again');
    const before = JSON.parse(interrupted.out) as Sweep;
    const finished = before.runs.filter(({ result }) => result !== null);
    expect(before.partial).toBe(true);
    expect(finished).toHaveLength(1);

    const { code, out, err } = await bench(args, { room }).ended;
    expect(err).toContain('resuming the interrupted parameter sweep');
    const after = JSON.parse(out) as Sweep;
    expect([code, after.exitCode, after.partial, after.seed], err).toEqual([0, 0, false, before.seed]);
    expect(after.runs).toEqual(expect.arrayContaining(finished));
    expect(after.runs.map(({ settings, result }) => [settings['ttl'], result?.runs[0].ttlMs])).toEqual([
      ['1s', 1000],
      ['2s', 2000],
      ['1s', 1000],
      ['2s', 2000],
    ]);
    const [folder, ...others] = runFolders(room);
    expect(others).toEqual([]);
    // Only the printed JSON has the assessment of the whole sweep.
    expect(JSON.parse(readFileSync(join(folder, 'study.json'), 'utf8'))).toEqual({ ...after, assessment: undefined });
    expect(existsSync(join(folder, 'report.html'))).toBe(true);
    const report = (await bench(['report', folder], { room }).ended).out;
    const rowsOfOnePhase = ['1, 1s', '1, 2s', '2, 1s', '2, 2s'];
    expect(report).toContain('--contenders, --ttl');
    expect(report.match(/(?<=^ {2})\d, \ds(?= +[\d,.]+\/s)/gm), report).toEqual([...rowsOfOnePhase, ...rowsOfOnePhase]);
  });

  it('take turns, keep their finished rounds after an interruption, and then have three rounds each', async () => {
    const room = makeTempFolder();
    const args = '--strategy single --keys 1 -c 2,4 --duration 1500ms --warmup 100ms --format json'.split(' ');
    const first = bench(args, { room });
    await first.says('in turns');
    await expect
      .poll(() => globSync('results/*/*/history/*', { cwd: room }).length, { timeout: 30_000 })
      .toBeGreaterThan(2);
    first.kill('SIGINT');
    const before = JSON.parse((await first.ended).out) as Sweep;
    expect(before.runs.map(({ result, exitCode }) => [result?.partial, exitCode])).toEqual([
      [true, null],
      [true, null],
    ]);

    const { code, out, err } = await bench(args, { room }).ended;
    expect(code, err).toBe(0);
    const results = (JSON.parse(out) as Sweep).runs.map(({ result }) => result);
    expect(results.map((result) => [result?.partial, result?.runs[0].repeats.length])).toEqual([
      [false, 3],
      [false, 3],
    ]);
  });
});

describe("a sweep of a user's lock", () => {
  const testLock = (name: string): string =>
    fileURLToPath(new URL(`../../../../test-data/${name}.mjs`, import.meta.url));
  const quorumLock = testLock('adapters/quorum-from-env');
  const short = '--workers 1 --warmup 0 --duration 300ms'.split(' ');

  it('simulates each number of servers, and names the one with the bug', async () => {
    const args = ['--strategy', quorumLock, '--env', 'REDIS_URLS', '--nodes', '1,3', '--seed', '2', ...short];
    const { code, out, err } = await bench(args).ended;
    expect(code, err).toBe(5);
    expect(out).toContain('bug [no-majority] in quorum-from-env on 3 independent Redis servers');
    expect(out).toContain('Simulation of quorum-from-env on one Redis server: no bugs found');
  });

  it('gives each value of a variable to the simulation, and to threads and processes', async () => {
    const room = makeTempFolder();
    const [lock, log] = [join(room, 'lock.mjs'), join(room, 'values.log')];
    writeFileSync(
      lock,
      `import { appendFileSync } from 'node:fs';
      import { basename } from 'node:path';
      appendFileSync(${JSON.stringify(log)}, basename(process.argv[1]) + ' ' + process.env.RETRY_MS + '\\n');
      export { default } from ${JSON.stringify(testLock('locks/correct/plain'))};`,
    );
    const args = ['--strategy', lock, '--env', 'RETRY_MS=20,50', '--isolate', 'thread,process', ...short];
    const { code, err } = await bench(args, { room }).ended;
    expect(code, err).toBe(0);
    const loads = new Set(readFileSync(log, 'utf8').trim().split('\n'));
    expect([...loads].filter((line) => line.endsWith('undefined'))).toEqual([]);
    for (const place of ['runner-main.js', 'thread-entry.js', 'process-entry.js'])
      expect([...loads]).toEqual(expect.arrayContaining([`${place} 20`, `${place} 50`]));
  });

  it('does not pass after it was killed, and starts over if an import has changed', async () => {
    const room = makeTempFolder();
    const [lock, imported] = [join(room, 'lock.mjs'), join(room, 'imported.mjs')];
    writeFileSync(lock, "export { default } from './imported.mjs';");
    copyFileSync(testLock('locks/correct/plain'), imported);
    const args = ['--strategy', lock, '--ttl', '1s,2s', ...short];
    const first = bench(args, { room });
    await first.says('2 of 2');
    first.kill('SIGKILL');
    await first.ended;
    const report = await bench(['report', runFolders(room)[0]], { room }).ended;
    expect(report.out).toContain('INCONCLUSIVE (exit 6)');

    copyFileSync(testLock('locks/broken/zero-is-true'), imported);
    const { code, out, err } = await bench(args, { room }).ended;
    expect(err).not.toContain('resuming');
    expect(out).toContain('bug [');
    expect(code, err).toBe(5);
  });

  it('is not needed to find a quorum bug, because the lock gets three servers by default', async () => {
    const { code, out } = await bench(['simulate', quorumLock, '--env', 'REDIS_URLS', '--stories', '60']).ended;
    expect(code).toBe(5);
    expect(out).toContain('Tested on 3 independent Redis servers');
  });
});
