/** Runs the commands of docs/machines.md on a real cluster of one node, with the packed lockbench in an app's image. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { findRedis } from '../../backends/redis/redis-binary.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

/** The folder with kubectl, the servers of Kubernetes, and etcd. `.ci/run long` installs them. */
const programs = process.env['LOCKBENCH_TEST_KUBERNETES'];
const run = promisify(execFile);

const lock = `import Redis from 'ioredis';
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
export default {
  async acquire(name, ttlMs) {
    const held = [name, crypto.randomUUID()];
    return (await redis.set(...held, 'PX', ttlMs, 'NX')) === 'OK' && held;
  },
  release: (held) => redis.eval("if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end", 1, ...held),
};`;

async function makeApp(): Promise<string> {
  const app = makeTempFolder();
  const [, section] = readFileSync('docs/machines.md', 'utf8').split('## Kubernetes');
  const [overlay, secret, script] = [...section.matchAll(/```\w+\n([^]*?)```/g)].map(([, code]) => code);
  const files = {
    'package.json': '{}',
    'overlay.yaml': overlay,
    'secret.sh': secret,
    'run.sh': script,
    'our-lock.mjs': lock,
    'broken-lock.mjs': lock.replace(", 'NX'", ''),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(app, name), text);
  mkdirSync(join(app, 'lockbench'));
  await run('npm', ['pack', '--ignore-scripts', '--silent', '--pack-destination', app]);
  await run('sh', ['-c', 'npm install --no-audit ./lockbench-*.tgz ioredis'], { cwd: app });
  return app;
}

afterAll(removeTempFolders);

it.skipIf(programs === undefined)(
  'each run in Kubernetes gives its folder and its exit code (skipped without the programs of a cluster)',
  { timeout: 1_800_000, tags: ['long'] },
  async () => {
    const app = await makeApp();
    const redis = findRedis();
    const env = {
      ...process.env,
      PATH: `${programs}:${process.env['PATH']}`,
      REDIS_SERVER: redis?.path,
      LD_LIBRARY_PATH: redis?.libraryPath ?? '',
    };
    const script = resolve('test-data/kubernetes-runs.sh');
    const { stdout } = await run(resolve('.ci/kubernetes'), [app, 'bash', script], { cwd: app, env });
    const logOf = (name: string): string => readFileSync(join(app, `${name}.log`), 'utf8');
    for (const [name, code] of Object.entries({ correct: 0, threshold: 4, broken: 5, deleted: 6 })) {
      expect(stdout, logOf(name)).toContain(`${name}: exit ${code}\n`);
      expect(readdirSync(join(app, name), { recursive: true }).join()).toContain('report.html');
    }
    expect(logOf('correct').match(/^lockbench-worker-\d +\d/gm)).toHaveLength(4);
    expect(logOf('left')).toBe('pod/our-redis\nsecret/lockbench\nservice/kubernetes\nservice/our-redis\n');
  },
);
