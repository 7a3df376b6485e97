import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { repeatIfMissed } from '../../base/repeat.testing.js';
import type { Result } from '../../contract/index.js';
import { whyTooBusy } from './busy.testing.js';
import { bench, makeTempFolder, removeTempFolders, runFolders, type Ended, type Running } from '../testing.js';

afterAll(removeTempFolders);

const document = fileURLToPath(new URL('../../../../docs/ci.md', import.meta.url));
const short = { duration: '400ms', warmup: '50ms', contenders: 2 };
const good = { ...short, strategy: 'single', threshold: ['violations==0'] };

function ci(config: unknown, args: readonly string[] = []): Running {
  const room = makeTempFolder();
  writeFileSync(join(room, 'bench.config.json'), JSON.stringify(config));
  return bench(['ci', ...args], { room });
}

/** Runs all steps again if the machine was too busy for one of their measurements. */
function ciUntilMeasured(config: unknown): Promise<Ended & { readonly room: string }> {
  const run = async (): Promise<Ended & { readonly room: string }> => {
    const { ended, room } = ci(config);
    return { ...(await ended), room };
  };
  const whyOf = (summary: string): string | null =>
    existsSync(summary) ? whyTooBusy(JSON.parse(readFileSync(summary, 'utf8')) as Result) : null;
  return repeatIfMissed(
    run,
    ({ room }) =>
      runFolders(room)
        .flatMap((folder) => whyOf(join(folder, 'summary.json')) ?? [])
        .at(0) ?? null,
  );
}

describe('bench ci', () => {
  it('runs every step, and the worst result decides the exit code', async () => {
    const config = {
      run: [
        // The default backoff can outlast so short a run. A client would then starve, which gives WARN.
        { ...good, name: 'met', retry: 'fixed:2ms', report: ['junit=out/met.xml', 'json=out/met.json'] },
        { ...good, name: 'not met', threshold: 'acquire.mean<1us', report: 'junit=out/not-met.xml' },
        { ...short, strategy: 'none', workload: 'counter', keys: 1 },
      ],
      conform: { name: 'passes', strategy: 'single', client: 'ioredis', case: 'refuses-a-held-lock' },
    };
    const { code, out, err, room } = await ciUntilMeasured(config);
    expect(code, err).toBe(5);
    expect(out).toMatch(/^run: met$[^]*^run: not met$[^]*^run 3 of 3$[^]*^conform: passes$/m);
    expect(out).toMatch(
      /\nFAIL {2}lockbench ci: .*\n {2}PASS +run: met\n {2}FAIL +run: not met \(exit 4: .*\n {2}FAIL +run 3 of 3 \(exit 5: .*\n {2}PASS +conform: passes\n$/,
    );
    expect(readFileSync(join(room, 'out', 'met.xml'), 'utf8')).not.toContain('<failure');
    expect(readFileSync(join(room, 'out', 'not-met.xml'), 'utf8').match(/<failure/g)).toHaveLength(1);
  });

  it(
    'catches a release that deletes the lock of others, with the example of docs/ci.md',
    { tags: ['long'] },
    async () => {
      const [, example] = /```json\n([^]*?)```/.exec(readFileSync(document, 'utf8'))!;
      const { run } = JSON.parse(example) as { run: object[] };
      const { code, out, err } = await ci({ run: { ...run[0], strategy: 'single-del' } }, ['--duration', '5s']).ended;
      expect(code, err).toBe(5);
      // The cause is named only if a third client took the deleted lock, which depends on its retry delay.
      expect(out.replace(/\s+/g, ' ')).toMatch(/A release must check that|violation \[validity-honoured]/);
    },
  );

  it('starts nothing if the options of any step are wrong', async () => {
    const { ended, room } = ci({ run: [good, { ...good, keys: 'many', threshold: 'acquire.p101<5' }] });
    const { code, out, err } = await ended;
    expect(code).toBe(2);
    expect(out).toBe('');
    expect(err).toContain('bench.config.json: run 2 of 2: --keys: got "many"');
    expect(err).toContain('acquire.p101<5');
    expect(existsSync(join(room, 'results'))).toBe(false);
  });

  it('suggests --config for a file name', async () => {
    const { code, err } = await ci({ run: good }, ['mine.json']).ended;
    expect(code).toBe(2);
    expect(err).toMatch(/too many arguments: mine.json\n.*--config/);
  });

  it('prints the command of each step with --dry-run, including options of the command line', async () => {
    const compare = { baseline: 'single', candidate: 'single', budget: '1m' };
    const { code, out } = await ci({ run: good, compare }, ['--dry-run', '--seed', '7']).ended;
    expect(code).toBe(0);
    expect(out).toBe(
      'npx lockbench --duration 400ms --warmup 50ms --contenders 2 --strategy single --threshold violations==0 --seed 7\n' +
        'npx lockbench compare --baseline single --candidate single --budget 1m --seed 7\n',
    );
  });

  it('skips the remaining steps after Ctrl-C', async () => {
    const running = ci({ run: [{ ...good, name: 'long', duration: '20s' }, good] });
    await running.says('measuring');
    running.kill('SIGINT');
    const { code, out } = await running.ended;
    expect(code).toBe(130);
    expect(out).toMatch(/INCONCLUSIVE +run: long \(exit 130: interrupted\)\n {2}SKIPPED +run 2 of 2/);
  });
});
