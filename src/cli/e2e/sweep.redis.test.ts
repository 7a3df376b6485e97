// @module-tag long
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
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
    expect(JSON.parse(readFileSync(join(folder, 'study.json'), 'utf8'))).toEqual(after);
    expect(existsSync(join(folder, 'report.html'))).toBe(true);
    const report = (await bench(['report', folder], { room }).ended).out;
    const rowsOfOnePhase = ['1, 1s', '1, 2s', '2, 1s', '2, 2s'];
    expect(report).toContain('--contenders, --ttl');
    expect(report.match(/(?<=^ {2})\d, \ds(?= +[\d,.]+\/s)/gm), report).toEqual([...rowsOfOnePhase, ...rowsOfOnePhase]);
  });
});
