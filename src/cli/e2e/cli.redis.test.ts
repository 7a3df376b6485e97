import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { Plan, Result } from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import {
  bench,
  makeTempFolder,
  processesIn,
  processesLeftIn,
  program,
  removeTempFolders,
  runFolders,
  type Ended,
} from '../testing.js';
import { smallDiskBytes, withSmallDisk } from '../../base/small-disk.testing.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { commandOf } from '../../base/processes.testing.js';

afterAll(removeTempFolders);

const short = ['--duration', '600ms', '--warmup', '100ms'];
/** No lock meets this threshold. Its exit code 4 must not hide the codes 5 and 6. */
const missedThreshold = ['--threshold', 'acquire.mean<1us'];
const run = (...args: string[]): Promise<Ended> => bench(args).ended;
const json = ({ out }: Ended): Result => JSON.parse(out) as Result;

async function waitUntilAllEnded(room: string): Promise<void> {
  expect(await processesLeftIn(room)).toEqual([]);
}

describe('bench', () => {
  it('measures the default strategy without options', async () => {
    const { ended, room } = bench(short);
    const { code, out, err } = await ended;
    expect(code).toBe(0);
    expect(err).toContain('seed ');
    for (const words of ['strategy', 'uncontended', 'redlock', ' 0 of ', 'Measured on ', 'Results: results/'])
      expect(out).toContain(words);
    expect(out.split('\n').every((line) => line.length <= 100)).toBe(true);
    await waitUntilAllEnded(room);
    const [folder] = runFolders(room);
    expect(readdirSync(folder).sort()).toEqual(
      expect.arrayContaining([
        'environment.json',
        'faults.json',
        'histograms.json',
        'history',
        'plan.json',
        'series.json',
        'summary.json',
        'verdicts.json',
      ]),
    );
  });

  it('completes names after an option', async () => {
    const { out } = await run('--get-yargs-completions', 'bench', '--strategy', '');
    expect(out.split('\n')).toContain('redlock');
  });

  it('compares several locks, and prints the result as JSON', async () => {
    const ended = await run(
      '--strategy',
      'single,redlock@quorum=all',
      '--keys',
      '1',
      '--client',
      'node-redis',
      '--workers',
      '1',
      '--repeat',
      '2',
      '--format',
      'json',
      ...short,
    );
    expect(ended.code).toBe(0);
    const result = json(ended);
    expect(result).toMatchObject({ schemaVersion: 2, partial: false, exitCode: 0 });
    expect(result.runs.map(({ strategy }) => strategy)).toEqual(['single', 'redlock@quorum=all']);
    for (const one of result.runs) {
      expect(one).toMatchObject({ backend: 'redis', client: 'node-redis', durability: 'none' });
      expect(one.repeats).toHaveLength(2);
      expect(one.grants).toBeGreaterThan(0);
      const { busy, tooLate, unreachable } = one.refused;
      // `errors` includes errors during the warm-up, but `attempts` counts only the time after the warm-up.
      const failed = Object.values(one.errors).reduce((sum, count) => sum + count, 0);
      const settled = one.grants + busy! + tooLate! + unreachable! + one.cancelled + one.unknown!;
      expect(one.attempts).toBeGreaterThanOrEqual(settled);
      expect(one.attempts).toBeLessThanOrEqual(settled + failed);
      expect(one.commandsPerGrant).toBeGreaterThanOrEqual(2);
      expect(one.latencyUs.acquire.count).toBe(one.grants);
      expect(one.clientOptions).toHaveProperty('library');
    }
  });

  it('finds violations and lost updates without a lock, even within one worker', async () => {
    const plan = ['--strategy', 'none', '--workload', 'counter', '--workers', '1', '--contenders', '8'];
    const ended = await run(...plan, '--format', 'json', ...short);
    expect(ended.code).toBe(5);
    const failed = json(ended)
      .runs[0].verdicts.filter(({ verdict }) => verdict === 'fail')
      .map(({ check }) => check);
    expect(failed).toEqual(expect.arrayContaining(['mutual-exclusion', 'mutual-exclusion-recheck', 'lost-updates']));
  });

  it('explains that a holder deleted the lock of another, despite a missed threshold', { tags: ['long'] }, async () => {
    const { code, out } = await run(
      '--strategy',
      'single-del',
      '--holder',
      'naive',
      '--ttl',
      '200ms',
      '--hold',
      '300ms',
      '--keys',
      '1',
      '--duration',
      '2s',
      ...missedThreshold,
    );
    expect(code).toBe(5);
    expect(out.replace(/\s+/g, ' ')).toContain(
      'Cause A client released the lock after its lease had expired, which deleted the next holder',
    );
  });

  it('continues if one of five servers is killed, but is not valid', { tags: ['long'] }, async () => {
    const running = bench(['--duration', '1500ms', '--warmup', '200ms', '--format', 'json']);
    await running.says('measuring');
    await delay(700);
    const victim = processesIn(running.room).find((pid) => commandOf(pid).includes('redis-server'));
    process.kill(victim!, 'SIGKILL');
    const ended = await running.ended;
    expect(ended.code).toBe(6);
    const [one] = json(ended).runs;
    expect(one.incidents.join(' ')).toMatch(/exited|killed|SIGKILL/);
    expect(one.grants).toBeGreaterThan(2);
    expect(one.verdicts.filter(({ verdict }) => verdict === 'fail')).toMatchObject([{ check: 'assumptions' }]);
  });

  eachCase([['SIGINT', 130], long(['SIGTERM', 143])] as const, 'keeps the results after %s', async (signal, code) => {
    const running = bench(['--duration', '300s', '--warmup', '100ms', '--format', 'json']);
    await running.says(/uncontended: .* left, [1-9][\d.,]*k?\/s/);
    running.kill(signal);
    const ended = await running.ended;
    expect(ended.code).toBe(code);
    const result = json(ended);
    expect(result.partial).toBe(true);
    expect(result.runs[0].freeKey!.grants).toBeGreaterThan(0);
    expect(result.runs[0].durationMs).toBeLessThan(20_000);
    expect(result.warnings.join()).toContain('the contended phase was not measured');
    expect(result.runs[0].resources.limitedBy).toBe('unknown');
    await waitUntilAllEnded(running.room);
  });

  it('exits with 130 if it is interrupted before the measurement starts', async () => {
    const running = bench(['--duration', '30s']);
    await running.says('seed');
    running.kill('SIGINT');
    expect((await running.ended).code).toBe(130);
    await waitUntilAllEnded(running.room);
  });

  it('gives no advice if Ctrl-C also ends a server that is just starting', async () => {
    const room = makeTempFolder();
    const server = join(room, 'redis-server');
    writeFileSync(server, '#!/bin/sh\nexec sleep 60\n', { mode: 0o755 });
    const running = bench(['--strategy', 'single'], { room, env: { BENCH_REDIS_SERVER: server } });
    let starting: number | undefined;
    while ((starting = processesIn(room).find((pid) => pid !== running.pid)) === undefined) await delay(5);
    // A terminal sends the signal to both processes.
    running.kill('SIGINT');
    process.kill(starting, 'SIGINT');
    const { code, err, out } = await running.ended;
    expect(code).toBe(130);
    expect(err).not.toMatch(/cannot start|by hand/);
    expect(out).toContain('the run was interrupted before anything was measured');
    await waitUntilAllEnded(room);
  });

  it('leaves no server behind after SIGKILL', async () => {
    const running = bench(['--duration', '30s', '--warmup', '100ms']);
    await running.says('measuring');
    expect(processesIn(running.room).length).toBeGreaterThanOrEqual(5);
    running.kill('SIGKILL');
    await running.ended;
    await waitUntilAllEnded(running.room);
  });

  it('extends leases while they are held', { tags: ['long'] }, async () => {
    const ended = await run(
      '--strategy',
      'redlock',
      '--keys',
      '1',
      '--ttl',
      '300ms',
      '--hold',
      '400ms',
      '--extend-every',
      '100ms',
      '--format',
      'json',
      '--duration',
      '2s',
      '--warmup',
      '0',
      '--contenders',
      '1',
    );
    expect(ended.code).toBe(0);
    expect(json(ended).runs[0].latencyUs.extend.count).toBeGreaterThan(2);
  });

  it('repeats, checks and prints a stored run without a server, and exits with 3 if standard output is full', async () => {
    const first = bench(['--strategy', 'single', '--seed', '42', ...short]);
    expect((await first.ended).code).toBe(0);
    const [folder] = runFolders(first.room);
    const again = await run('--plan', join(folder, 'plan.json'), '--dry-run');
    expect(JSON.parse(again.out) as Plan).toEqual(JSON.parse(readFileSync(join(folder, 'plan.json'), 'utf8')));
    const bare = { room: first.room, env: { PATH: '', HOME: first.room } };
    const checked = await bench(['check', folder], bare).ended;
    expect(checked.code).toBe(0);
    expect(checked.out).toMatch(/single +Inconclusive: deadlock-freedom\. \d+ checks passed/);
    for (const format of ['table', 'json', 'markdown', 'csv']) {
      const printed = await bench(['report', folder, '--format', format], bare).ended;
      expect([printed.code, printed.out.includes('single')]).toEqual([0, true]);
    }
    const script = `"${process.execPath}" "$0" report "$1" --format json > /dev/full`;
    const unwritten = spawnSync('sh', ['-c', script, program, folder], { encoding: 'utf8' });
    expect([unwritten.status, unwritten.stderr]).toEqual([3, expect.stringContaining('could not be written')]);
  });

  it('reports that a stored run is damaged or incomplete', { tags: ['long'] }, async () => {
    const plan = ['--strategy', 'none,single', '--duration', '2s', '--warmup', '100ms', '--workers', '1'];
    const running = bench(plan);
    await running.says('measuring');
    await delay(300);
    running.kill('SIGINT');
    await running.ended;
    const [folder] = runFolders(running.room);
    const check = (): Promise<Ended> => bench(['check', folder], { room: running.room }).ended;
    const cut = await check();
    expect([cut.code, cut.out]).toEqual([expect.any(Number), expect.stringContaining('the run ended early')]);
    expect([5, 6]).toContain(cut.code);
    const whole = readFileSync(join(folder, 'plan.json'), 'utf8');
    for (const [damaged, words] of [
      [whole.slice(0, 100), 'the plan is not valid JSON'],
      [whole.replace('"schemaVersion": 2', '"schemaVersion": 99'), 'schema version 99'],
    ]) {
      writeFileSync(join(folder, 'plan.json'), damaged);
      const { code, err } = await check();
      expect([code, err]).toEqual([2, expect.stringContaining(words)]);
      expect(err).not.toMatch(/^\s+at /m);
    }
    writeFileSync(join(folder, 'plan.json'), whole);
    rmSync(join(folder, 'history'), { recursive: true, force: true });
    const empty = await check();
    expect([empty.code, empty.out]).toEqual([6, expect.stringContaining('none was not measured')]);
  });

  it('loads a strategy from any file, such as the example in docs/own-lock.md', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    const root = fileURLToPath(new URL('../../../../', import.meta.url));
    const [, example] = /```js\n(\/\/ my-lock[\s\S]*?)```/.exec(readFileSync(join(root, 'docs/own-lock.md'), 'utf8'))!;
    writeFileSync(join(room, 'my-lock.mjs'), example);
    const ended = await bench(['--strategy', './my-lock.mjs,single', '--format', 'json', ...short], {
      room,
    }).ended;
    expect(ended.code).toBe(0);
    expect(json(ended).runs.map(({ strategy, grants }) => [strategy, grants > 10])).toEqual([
      ['my-lock', true],
      ['single', true],
    ]);
  });

  eachCase(
    [
      [
        "import single from 'X'; export default { ...single, guarantees: () => 'yes', name: 'odd' };",
        'odd.mjs is not a valid strategy: guarantees() returned',
      ],
      [
        "import single from 'X'; export default { ...single, guarantees() { throw new Error('boom'); }, name: 'odd' };",
        'Error: boom',
      ],
      [
        "import single from 'X'; export default { ...single, open() { throw new Error('boom'); }, name: 'odd' };",
        'open() of the strategy odd failed: Error: boom',
      ],
      [
        "import single from 'X'; export default { ...single, open: () => ({ acquire: () => true, release() {} }) };",
        'odd.mjs is not a valid strategy: acquire() returned true',
      ],
      long([
        "import single from 'X'; export default { ...single, open: () => new Promise(() => {}), name: 'odd' };",
        'open() of the strategy odd did not return within',
      ]),
      long(['await new Promise(() => {}); export default {};', 'loading the file took longer than']),
    ],
    'reports that a strategy is broken: %s',
    async (source, words) => {
      const room = makeTempFolder();
      writeFileSync(
        join(room, 'odd.mjs'),
        source.replace('X', new URL('../../../strategies/single.js', import.meta.url).href),
      );
      const ended = await bench(['--strategy', './odd.mjs', '--load-timeout', '5s', ...short], { room }).ended;
      expect(ended.err).toContain(words);
      expect(ended.err).not.toContain('please report it');
      expect(ended.code).toBe(2);
      expect(readdirSync(room)).not.toContain('history');
    },
  );

  it('shows what a strategy throws, and keeps its log messages out of the report', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    const single = new URL('../../../strategies/single.js', import.meta.url).href;
    const source = `import single from '${single}'; console.log('hello');
      export default { ...single, name: 'odd', async open(...args) {
        const session = await single.open(...args);
        return { acquire: () => { throw new Error('boom'); }, release: (g) => session.release(g), quiesce: () => session.quiesce(),
          backlog: () => session.backlog(), close: () => session.close() };
      } };`;
    writeFileSync(join(room, 'odd.mjs'), source);
    const ended = await bench(['--strategy', './odd.mjs', '--format', 'json', ...short], { room }).ended;
    expect(ended.code).toBe(6);
    expect(ended.err).toContain('hello');
    expect(json(ended).runs[0].errorTable?.kinds).toMatchObject([{ during: 'acquire', message: 'Error: boom' }]);
  });

  it('moves all files of a run to another folder if the disk is full', { tags: ['long'] }, (test) =>
    withSmallDisk(test, async (small) => {
      const run = (strategy: string, env: NodeJS.ProcessEnv = {}): Promise<Ended> =>
        bench(['--strategy', strategy, '--out', small, '--duration', '3s', '--keys', '20'], { env }).ended;
      const { code, out, err } = await run('single');
      expect(code).toBe(3);
      expect(err).toContain('lockbench stores the results in');
      const where = /Results: (\S+)/.exec(out)![1];
      expect(readdirSync(small)).toEqual([]);
      expect((await bench(['check', where]).ended).code).toBe(0);

      writeFileSync(join(small, 'full'), Buffer.alloc(smallDiskBytes));
      const nowhere = await run('single', { TMPDIR: small });
      expect(nowhere.err).toMatch(/there is no space left|ENOSPC: no space left on device/);
      expect(nowhere.err).not.toMatch(/^\s+at /m);
      expect(nowhere.code).toBe(3);
    }),
  );

  it('names the limit if a process may not open enough files', async () => {
    const args = ['--strategy', 'redlock', '--nodes', '25', '--duration', '1s'];
    const { status, stderr } = spawnSync(
      'sh',
      ['-c', 'ulimit -n 60; exec "$0" "$@"', process.execPath, program, ...args],
      { encoding: 'utf8', cwd: makeTempFolder() },
    );
    expect(stderr).toContain('ulimit -n');
    expect(stderr).not.toContain('bug');
    expect(status).toBe(3);
  });
});
