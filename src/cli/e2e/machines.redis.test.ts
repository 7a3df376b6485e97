/** Tests runs with several machines. Here, each machine is a process, and all of them use one coordinating server. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import { witnessSuffix } from '../../base/run-keys.js';
import { openAdmin } from '../../backends/redis/admin.js';
import { Coordinator } from '../../measure/machines/coordinator.js';
import { startRedis } from '../../backends/redis/redis-process.testing.js';
import { makeRunFolder, removeRunFolder } from '../../servers/guardian.js';
import type { ServerProcess } from '../../servers/server-process.js';
import { invitations, joinedList, type Invitation } from '../../measure/machines/machine-protocol.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { bench, makeTempFolder, removeTempFolders, type Running } from '../testing.js';

const dir = makeRunFolder();
let coordinating: ServerProcess;
let tested: ServerProcess;
const workers = new Set<Running>();

beforeAll(async () => {
  [coordinating, tested] = await Promise.all(['coordinating', 'tested'].map((name) => startRedis({ dir, name })));
});
afterAll(async () => {
  for (const worker of workers) worker.kill('SIGKILL');
  await Promise.all([coordinating.stop(), tested.stop()]);
  removeRunFolder(dir);
  removeTempFolders();
});

const addressOf = ({ endpoint }: ServerProcess): string => `redis://127.0.0.1:${endpoint.port}`;

function run(args: string, server = coordinating): Running {
  const fixed = ['--redis', addressOf(tested), '--join', addressOf(server), '--keys', '1', '--format', 'json'];
  return bench([...args.split(' '), ...fixed]);
}

function startWorker(...args: readonly string[]): Running {
  const worker = bench(['worker', '--join', addressOf(coordinating), '--once', ...args]);
  workers.add(worker);
  void worker.ended.then(() => workers.delete(worker));
  return worker;
}

/** Resolves when a client holds a lock on the server under test. */
async function waitForLock(): Promise<void> {
  const admin = await openAdmin(tested.endpoint, 5000);
  const isLock = (key: string): boolean => !key.endsWith(witnessSuffix);
  while (!((await admin.call('KEYS', '*')) as readonly string[]).some(isLock)) await delay(5);
  admin.close();
}

const resultOf = ({ out }: { readonly out: string }): Result => JSON.parse(out) as Result;

describe('a run with several machines', () => {
  it('has one verdict, and shows each machine', async () => {
    const machines = [startWorker(), startWorker()];
    // With the default backoff, all clients of one machine can sleep through a run that is this short.
    const ended = await run('--strategy single,none --machines 2 --duration 600ms --warmup 100ms --retry fixed:2ms')
      .ended;
    expect(ended.code, ended.err).toBe(5);
    const [single, none] = resultOf(ended).runs;
    const verdictOf = ({ verdicts }: typeof single): unknown =>
      verdicts.find(({ check }) => check === 'mutual-exclusion')?.verdict;
    expect([verdictOf(single), verdictOf(none)]).toEqual(['pass', 'fail']);
    expect([single.workers, single.machines!.length, none.machines!.length]).toEqual([2, 2, 2]);
    for (const { throughputHz, roundTripsUs, acquireUs } of single.machines!) {
      expect(throughputHz).toBeGreaterThan(0);
      expect(acquireUs.count).toBeGreaterThan(0);
      expect(roundTripsUs).toEqual([expect.any(Number)]);
    }
    expect((await Promise.all(machines.map((machine) => machine.ended))).map(({ code }) => code)).toEqual([0, 0]);
  });

  it('warms up until the speed is steady, as one machine does', { tags: ['long'] }, async () => {
    const machine = startWorker();
    const servers = ['--redis', addressOf(tested), '--join', addressOf(coordinating)];
    const ended = await bench([...'--strategy single --machines 1 --duration 1s --json'.split(' '), ...servers]).ended;
    expect(resultOf(ended).runs[0].warmup, ended.err).toMatchObject({ count: 1 });
    await machine.ended;
  });

  eachCase(
    [
      long(['SIGTERM', 'its lockbench worker process was stopped', '2s']),
      long(['SIGKILL', 'it sent nothing for 5 s', '10s']),
    ],
    'is not valid if a machine is lost by %s, and keeps what the others measured',
    async (signal, reason, duration) => {
      const machines = [startWorker(), startWorker()];
      const running = run(`--strategy single --machines 2 --duration ${duration} --warmup 0`);
      await waitForLock();
      machines[0].kill(signal);
      const ended = await running.ended;
      expect(ended.err).toMatch(new RegExp(`the machine .* was lost: ${reason}`));
      expect(ended.code).toBe(6);
      const { partial, runs } = resultOf(ended);
      expect(partial).toBe(true);
      expect(runs[0].grants).toBeGreaterThan(0);
    },
  );

  it('does not blame the lock if a machine stands still for longer than a lease', { tags: ['long'] }, async () => {
    const machine = startWorker();
    const running = run(
      '--strategy single --machines 1 --ttl 100ms --hold 0 --think 0 --contenders 1 --duration 6s --warmup 0',
    );
    await waitForLock();
    const children = execFileSync('pgrep', ['-P', String(machine.pid)], { encoding: 'utf8' });
    const pids = children.trim().split('\n').map(Number);
    for (let pause = 0; pause < 20; pause += 1) {
      for (const pid of pids) process.kill(pid, 'SIGSTOP');
      await delay(150);
      for (const pid of pids) process.kill(pid, 'SIGCONT');
      await delay(30);
    }
    const [{ verdicts }] = resultOf(await running.ended).runs;
    expect(verdicts.filter(({ verdict, claimed }) => verdict === 'fail' && claimed)).toEqual([]);
    expect(verdicts.find(({ check }) => check === 'validity-honoured')?.verdict).toBe('pass');
  });

  it('ends within seconds if the coordinating server is gone, and keeps results', { tags: ['long'] }, async () => {
    const server = await startRedis({ dir, name: 'fragile' });
    const machine = bench(['worker', '--join', addressOf(server), '--once']);
    const running = run('--strategy single --machines 1 --duration 10m --warmup 0', server);
    await running.says(/\/s.*; \S+ [\d.,]+k?\/s p50 /);
    await server.stop();
    const ended = await running.ended;
    expect(ended.err).toContain('lost the connection to the coordinating Redis server');
    expect([ended.code, resultOf(ended).runs[0].grants > 0]).toEqual([6, true]);
    expect((await machine.ended).code).toBe(0);
  });

  it('waits for a server under test that starts later, as containers do', { tags: ['long'] }, async () => {
    const { port } = tested.endpoint;
    await tested.stop();
    startWorker();
    const running = run('--strategy single --machines 1 --duration 300ms --warmup 0');
    await Promise.race([running.says(`127.0.0.1:${port} is not accepting connections`), running.ended]);
    tested = await startRedis({ dir, name: 'tested', port });
    const ended = await running.ended;
    expect(ended.err).toContain('1 of 1 machines have joined');
    expect(resultOf(ended).runs[0].grants).toBeGreaterThan(0);
  });

  it('refuses a machine with another version', async () => {
    const running = run('--strategy single --machines 1');
    const machine = await Coordinator.connect(coordinating.endpoint);
    let invitation: Buffer | null = null;
    while (invitation === null) invitation = await machine.receive(invitations);
    const { run: id } = JSON.parse(invitation.toString()) as Invitation;
    const clock = await machine.readClock();
    await machine.send(joinedList(id), JSON.stringify({ machine: 'a', name: 'old', version: '0.0.1', clock }));
    const ended = await running.ended;
    machine.close();
    expect([ended.code, ended.err]).toEqual([2, expect.stringContaining('the machine old has version 0.0.1')]);
  });

  it('refuses a coordinating server that is under test', async () => {
    const ended = await run('--strategy single --machines 1', tested).ended;
    expect([ended.code, ended.err]).toEqual([2, expect.stringContaining('which is under test')]);
  });

  it('runs files on a machine, with their variables, only if its own command line allows them', async () => {
    const file = join(makeTempFolder(), 'our-lock.mjs');
    writeFileSync(
      file,
      `export { default } from '${new URL('../../../../docs/our-lock.mjs', import.meta.url).href}';
      if (process.env.RETRY_MS !== '20') throw new Error('the value of --env is missing');`,
    );
    const args = `--strategy ${file} --env RETRY_MS=20 --machines 1 --duration 300ms`;
    startWorker();
    const refused = await run(args).ended;
    expect(refused.err).toContain('refuses to run our-lock.mjs');
    expect(refused.code).toBe(2);
    startWorker('--strategy', file);
    const allowed = await run(args).ended;
    expect(allowed.err).not.toContain('refuses');
    expect(resultOf(allowed).runs[0].grants).toBeGreaterThan(0);
  });
});
