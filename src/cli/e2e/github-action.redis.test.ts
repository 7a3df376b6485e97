/** Runs the scripts of the GitHub action in the same way as GitHub does. */
import { execFile, execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { Plan } from '../../contract/index.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

const scripts = fileURLToPath(new URL('../../../../.github/actions/bench/', import.meta.url));

afterAll(removeTempFolders);

interface Step {
  readonly code: unknown;
  readonly out: string;
  readonly err: string;
  readonly outputs: Readonly<Record<string, string>>;
}

function runStep(script: string, env: NodeJS.ProcessEnv, room = makeTempFolder()): Promise<Step> {
  const output = join(room, 'output');
  const runner = { TMPDIR: room, RUNNER_TEMP: room, GITHUB_OUTPUT: output, GITHUB_STEP_SUMMARY: '' };
  return new Promise((resolve) => {
    execFile(join(scripts, script), { cwd: room, env: { ...process.env, ...runner, ...env } }, (error, out, err) => {
      const lines = existsSync(output) ? readFileSync(output, 'utf8').trim().split('\n') : [];
      const outputs = Object.fromEntries(lines.map((line) => line.split('=') as [string, string]));
      resolve({ code: error?.code ?? 0, out, err, outputs });
    });
  });
}

describe('the GitHub action', () => {
  it('runs in the folder of the job, and returns the exit code', async () => {
    const room = makeTempFolder();
    const run = { strategy: 'single', keys: 1, duration: '300ms', warmup: '50ms', threshold: 'grants<1' };
    writeFileSync(join(room, 'mine.json'), JSON.stringify({ run }));
    const summary = join(room, 'summary.md');
    const inputs = { BENCH_COMMAND: 'ci', BENCH_CONFIG: 'mine.json', BENCH_ARGS: '--quiet\n--out kept\n' };
    const { code, err, outputs } = await runStep('run.sh', { ...inputs, GITHUB_STEP_SUMMARY: summary }, room);
    expect([code, outputs], err).toEqual([4, { 'exit-code': '4' }]);
    expect(readFileSync(summary, 'utf8')).toContain('single');
    expect(existsSync(join(room, 'kept'))).toBe(true);
  });

  it('gives each job of a matrix its own artifact, unless the user names it', async () => {
    const nameFor = async (BENCH_ARTIFACT: string): Promise<string | undefined> =>
      (await runStep('run.sh', { BENCH_ARTIFACT, GITHUB_JOB: 'locks', BENCH_COMMAND: '"' })).outputs['artifact'];
    const [first, second, named, none] = await Promise.all(['auto', 'auto', 'mine', ''].map(nameFor));
    expect(first).toMatch(/^lockbench-locks-\w{8}$/);
    expect(second).not.toBe(first);
    expect([named, none]).toEqual(['mine', undefined]);
  });

  it('reads all lines of its inputs, with quotes and comments, and expands nothing', async () => {
    const { code, out, err, outputs } = await runStep('run.sh', {
      BENCH_COMMAND: '\n--strategy single\r\n--dry-run\r\n',
      BENCH_ARGS: [
        '--keys 1 \\',
        "  # it's a comment",
        '',
        `--threshold 'acquire.p50 < 5ms' --threshold "violations==0"`,
        '--threshold grants>0 --key-prefix $HOME:',
      ].join('\n'),
    });
    expect([code, outputs], err).toEqual([0, { 'exit-code': '0' }]);
    const { keys, keyPrefix, thresholds } = JSON.parse(out) as Plan;
    expect([keys, keyPrefix]).toEqual([1, '$HOME:']);
    expect(thresholds.map(({ metric }) => metric)).toEqual(['acquire.p50', 'violations', 'grants']);
  });

  it.each([
    ["--dry-run\n--threshold 'violations==0", 'the input "args" has a quote that is not closed'],
    ['--dry-run\n--threshold ""', 'empty value'],
  ])('refuses the arguments %j', async (args, message) => {
    const { code, err, outputs } = await runStep('run.sh', { BENCH_COMMAND: '--keys 1', BENCH_ARGS: args });
    expect([code, outputs, err]).toEqual([2, { 'exit-code': '2' }, expect.stringContaining(message)]);
  });

  it.each([
    ['v8.17.0', false],
    ['v25.9.0', false],
    ['v26.0.0', true],
    ['v28.1.0', true],
  ])('leaves Node %s to the later steps of the job', async (version, isUsable) => {
    const bin = join(makeTempFolder(), 'bin');
    mkdirSync(bin);
    writeFileSync(join(bin, 'node'), `#!/bin/sh\necho ${version}\n`, { mode: 0o755 });
    const { code, err, outputs } = await runStep('check-node.sh', { PATH: bin + delimiter + process.env['PATH'] });
    expect([code, outputs['usable']], err).toEqual([0, String(isUsable)]);
    const kept = outputs['job-node'];
    const laterVersion = kept === undefined ? null : execFileSync(join(kept, 'node'), { encoding: 'utf8' }).trim();
    expect(laterVersion).toBe(isUsable ? null : version);
  });
});
