/** Runs `docs/deploy/swarm.yml` on a Docker Swarm of two engines. `.ci/engines` starts them. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { delay } from '../../base/clock.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

const { DOCKER_HOST: manager, LOCKBENCH_TEST_SECOND_ENGINE: other } = process.env;
const swarmFile = fileURLToPath(new URL('../../../../docs/deploy/swarm.yml', import.meta.url));
const limitMs = 180_000;

async function docker(...words: readonly string[]): Promise<string> {
  const env = { ...process.env, LOCKBENCH_IMAGE: 'lockbench-redis' };
  const { stdout, stderr } = await promisify(execFile)('docker', words, { env });
  return `${stdout}${stderr}`.trim();
}

const onOther = (...words: readonly string[]): Promise<string> => docker('--host', other!, ...words);

async function until(isDone: () => Promise<boolean>): Promise<void> {
  while (!(await isDone())) await delay(500);
}

/** Starts the services. Resolves with the report and the exit code when `bench` has ended. */
async function run(stack: string, ...files: readonly string[]): Promise<{ code: number; report: string }> {
  await docker('stack', 'deploy', '--resolve-image', 'never', ...files.flatMap((file) => ['-c', file]), stack);
  let state = '';
  const bench = `${stack}_bench`;
  await until(async () => {
    state = await docker('service', 'ps', '--no-trunc', '--format', '{{.CurrentState}} {{.Error}}', bench);
    return /^(Complete|Failed|Rejected)/.test(state);
  });
  const report = `${await docker('service', 'logs', '--raw', bench)}\n${state}`;
  await docker('stack', 'rm', stack);
  return { code: Number(/non-zero exit \((\d+)\)/.exec(state)?.[1] ?? 0), report };
}

afterAll(removeTempFolders);

describe.skipIf(manager === undefined || other === undefined)(
  'a Docker Swarm (skipped without two engines)',
  { timeout: limitMs, tags: ['long'] },
  () => {
    beforeAll(async () => {
      await docker('swarm', 'init', '--advertise-addr', '10.77.0.1');
      const token = await docker('swarm', 'join-token', '--quiet', 'worker');
      await onOther('swarm', 'join', '--token', token, '--advertise-addr', '10.77.0.2', '10.77.0.1:2377');
      // Services that start before this would all run on the manager.
      await until(async () => (await docker('node', 'ls', '--format', '{{.Status}}')) === 'Ready\nReady');
    }, limitMs);

    it('runs clients on four machines, and has one report', async () => {
      const { code, report } = await run('lockbench', swarmFile);
      expect(code, report).toBe(0);
      expect(report).toMatch(/ 0 of \d/);
      expect(report).toContain('machine-2');
    });

    it('runs clients in the environment of an Indexed Job of Kubernetes', async () => {
      await docker('network', 'create', 'pods');
      const inPod = ['run', '--network', 'pods'];
      for (const name of ['coordinator', 'master'])
        await docker(...inPod, '--detach', '--name', name, 'lockbench-redis');
      const workers = ['lockbench-worker-0', 'lockbench-worker-1'];
      const join = ['--join', 'redis://coordinator:6379'];
      for (const [index, name] of workers.entries()) {
        // Kubernetes sets such variables in each pod. They must not change what lockbench does.
        const env = [`JOB_COMPLETION_INDEX=${index}`, 'LOCKBENCH_COORDINATOR_PORT=tcp://10.96.0.9:6379'];
        const pod = [...inPod, '--detach', '--name', name, '--hostname', name, ...env.flatMap((one) => ['--env', one])];
        await docker(...pod, 'lockbench', 'worker', '--once', ...join);
      }
      const args = ['--strategy', 'single', '--redis', 'master', '--machines', '2', '--duration', '2s', ...join];
      const report = await docker(...inPod, 'lockbench', ...args);
      for (const name of workers) expect(report).toMatch(new RegExp(`^${name} +\\d`, 'm'));
      expect(await docker('wait', ...workers)).toBe('0\n0');
    });

    it('reports which machines were lost', async () => {
      const file = join(makeTempFolder(), 'lost.yml');
      const here = 'deploy: { placement: { constraints: [node.role == manager] } }';
      const servers = ['coordinator', 'master-1', 'master-2', 'master-3', 'master-4', 'master-5', 'bench'];
      writeFileSync(file, `version: '3.8'\nservices:\n${servers.map((name) => `  ${name}: { ${here} }\n`).join('')}`);
      const running = run('lost', swarmFile, file);
      // The progress line contains "% overall" as soon as the measurement runs.
      await until(async () =>
        (await docker('service', 'logs', '--raw', 'lost_bench').catch(() => '')).includes(' % overall'),
      );
      const containers = (await onOther('ps', '--quiet')).split('\n');
      const pids = await onOther('inspect', '--format', '{{.State.Pid}}', ...containers);
      await promisify(execFile)('pkill', ['--signal', 'KILL', '--full', `dockerd.*${other!.slice('unix://'.length)}`]);
      for (const pid of pids.split('\n')) process.kill(Number(pid), 'SIGKILL');
      const { code, report } = await running;
      expect(code, report).toBe(6);
      expect(report).toMatch(/the machine machine-2\S* was lost/);
    });
  },
);
