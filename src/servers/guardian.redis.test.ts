import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, expect, onTestFinished, test } from 'vitest';
import { delay, nowMs } from '../base/clock.js';
import { newTempFolder } from '../base/temp-folder.js';
import { makeRunFolder } from './guardian.js';
import { startTimeOf } from '../base/process-identity.js';
import { openServers } from '../backends/open-servers.js';

const goneLimitMs = 30_000;
const provision = new URL('../backends/open-servers.js', import.meta.url).href;

const program = `
  import { dirname } from 'node:path';
  import { runningProcesses, workingFolders } from ${JSON.stringify(new URL('../base/processes.testing.js', import.meta.url).href)};
  const { openServers } = await import(${JSON.stringify(provision)});
  const settings = { kind: 'process', image: '', persistence: 'none', keyPrefix: 'test:' };
  const host = await openServers('redis', settings);
  const { controls, ...servers } = await host.provision({ kind: 'quorum', nodes: 3, replicas: 0 });
  await controls[2].kill();
  await controls[2].start('kept');
  const pids = controls.map((control) => control.pid);
  const guardian = runningProcesses().find((one) => one.parent === process.pid && one.command.includes('guardian-main')).pid;
  process.on('SIGUSR2', () => { throw new Error('a crash'); });
  process.on('SIGTERM', async () => { await servers.stop(); await host.close(); process.exit(0); });
  setInterval(() => {}, 1000);
  console.log(JSON.stringify({ pids, guardian, folder: dirname(workingFolders().get(pids[0])) }));
`;

interface Leftovers {
  readonly pids: readonly number[];
  readonly guardian?: number;
  readonly folder: string;
}

interface Lockbench extends Leftovers {
  readonly child: ChildProcess;
}

async function startLockbench(env: NodeJS.ProcessEnv = {}): Promise<Lockbench> {
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true,
    env: { ...process.env, ...env },
  });
  const { value } = await createInterface({ input: child.stdout! })[Symbol.asyncIterator]().next();
  return { child, ...(JSON.parse(String(value)) as Omit<Lockbench, 'child'>) };
}

async function findLeftovers({ pids, guardian, folder }: Leftovers): Promise<readonly string[]> {
  const limit = nowMs() + goneLimitMs;
  for (;;) {
    const alive = pids
      .concat(guardian ?? [])
      .filter((pid) => startTimeOf(pid) !== null)
      .map((pid) => `process ${pid}`);
    const all = [...alive, ...(existsSync(folder) ? [folder] : [])];
    if (all.length === 0 || nowMs() > limit) return all;
    await delay(10);
  }
}

describe.skipIf(process.platform !== 'linux')('no server and no temporary folder is left (needs /proc)', () => {
  test('if lockbench is killed, even if TMPDIR is a symbolic link', async () => {
    const folder = newTempFolder('bench-test-');
    onTestFinished(() => rmSync(folder, { recursive: true }));
    chmodSync(folder, 0o755);
    mkdirSync(join(folder, 'real'));
    symlinkSync('real', join(folder, 'link'));
    const lockbench = await startLockbench({ TMPDIR: join(folder, 'link') });
    expect(lockbench.folder).toContain(join(folder, 'real'));
    lockbench.child.kill('SIGKILL');
    expect(await findLeftovers(lockbench)).toEqual([]);
  });

  test('if lockbench is killed while a server is frozen', async () => {
    const lockbench = await startLockbench();
    process.kill(lockbench.pids[1]!, 'SIGSTOP');
    lockbench.child.kill('SIGKILL');
    expect(await findLeftovers(lockbench)).toEqual([]);
  });

  test('if lockbench is killed before the guardian knows the process ID of a new server', async () => {
    const folder = makeRunFolder();
    const killedAtStart = `
      import { writeSync } from 'node:fs';
      import { openGuardian } from ${JSON.stringify(new URL('./guardian.js', import.meta.url).href)};
      import { startServer } from ${JSON.stringify(new URL('./server-process.js', import.meta.url).href)};
      const dir = ${JSON.stringify(folder)};
      const watch = (pid) => { writeSync(1, String(pid)); process.kill(process.pid, 'SIGKILL'); };
      const server = { path: 'sleep', args: () => ['60'], env: () => ({}) };
      await startServer(server, { dir, name: 'server', guardian: { ...openGuardian(dir), watch } });
    `;
    const { stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', killedAtStart], { encoding: 'utf8' });
    expect(stdout).toMatch(/^\d+$/);
    expect(await findLeftovers({ pids: [Number(stdout)], folder })).toEqual([]);
  });

  test('if lockbench crashes', async () => {
    const lockbench = await startLockbench();
    lockbench.child.kill('SIGUSR2');
    expect(await findLeftovers(lockbench)).toEqual([]);
  });

  test('if Ctrl-C reaches all processes of lockbench', async () => {
    const lockbench = await startLockbench();
    process.kill(-lockbench.child.pid!, 'SIGINT');
    expect(await findLeftovers(lockbench)).toEqual([]);
  });

  test('if lockbench ends normally', async () => {
    const lockbench = await startLockbench();
    const ended = new Promise((resolve) => lockbench.child.once('exit', resolve));
    lockbench.child.kill('SIGTERM');
    expect(await ended).toBe(0);
    expect(existsSync(lockbench.folder)).toBe(false);
    expect(await findLeftovers(lockbench)).toEqual([]);
  });
});

test('isSameProcess rejects a process with another start time or folder', async () => {
  const { isSameProcess } = await import('../base/process-identity.js');
  const startTime = startTimeOf(process.pid)!;
  expect(isSameProcess(process.pid, startTime, process.cwd())).toBe(true);
  expect(isSameProcess(process.pid, `${startTime}0`, process.cwd())).toBe(false);
  expect(isSameProcess(process.pid, startTime, '/somewhere/else')).toBe(false);
});

test('reports an incident if the guardian is killed', async () => {
  const host = await openServers('redis', { kind: 'process', image: '', persistence: 'none', keyPrefix: 'test:' });
  const servers = await host.provision({ kind: 'single', nodes: 1, replicas: 0 });
  const incident = new Promise((resolve) => servers.onIncident(resolve));
  const children = execFileSync('ps', ['-o', 'pid=,args=', '--ppid', String(process.pid)], { encoding: 'utf8' });
  process.kill(Number(/(\d+) .*guardian-main/.exec(children)![1]), 'SIGKILL');
  expect(await incident).toContain('cleanup process');
  await host.close();
});
