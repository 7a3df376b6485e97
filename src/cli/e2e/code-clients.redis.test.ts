// @module-tag long
/** The Redis locks of `init --like` with the oldest and the newest clients that docs/code.md names. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openServers, type ServerHost } from '../../backends/open-servers.js';
import { startServer, type TestServer } from '../../backends/redis/client/testing.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';
import { guarantees } from './code-guarantees.testing.js';

const modules = fileURLToPath(new URL('../../../../node_modules/', import.meta.url));
const lockbench = fileURLToPath(new URL('../../../../src/bin.mjs', import.meta.url));
const app = fileURLToPath(new URL('./code-guarantees.testing.js', import.meta.url));
const tscOptions = '--strict --noUncheckedIndexedAccess --skipLibCheck --module nodenext --target es2021 --types node';
const designs = ['single', 'single-fair', 'redlock', 'failover-sentinel'];
let servers: TestServer[];
let host: ServerHost;
let sentinelEnv: NodeJS.ProcessEnv;

beforeAll(async () => {
  servers = await Promise.all([1, 2, 3].map(() => startServer()));
  host = await openServers('redis', { kind: 'auto', image: '', persistence: 'none', keyPrefix: 'test:' });
  const { sentinels } = await host.provision({ kind: 'sentinel', nodes: 1, replicas: 2 });
  const addresses = sentinels.map(({ endpoint }) => `${endpoint.host}:${endpoint.port}`);
  sentinelEnv = { REDIS_SENTINELS: addresses.join(), REDIS_MASTER_NAME: 'lockbench' };
  // The lock must go on to the next sentinel.
  await sentinels[0]?.freeze();
});

afterAll(async () => {
  await Promise.all(servers.map((server) => server.stop()));
  await host.close();
  removeTempFolders();
});

/** Creates a project that has our development package `alias` under its real name. */
function makeProject(alias: string): string {
  const manifest = readFileSync(join(modules, alias, 'package.json'), 'utf8');
  const { name, version } = JSON.parse(manifest) as { name: string; version: string };
  const project = makeTempFolder();
  const link = (from: string, to: string) => symlinkSync(join(modules, from), join(project, 'node_modules', to));
  mkdirSync(join(project, 'node_modules', '@types'), { recursive: true });
  link(alias, name);
  link('@types/node', '@types/node');
  if (alias === 'ioredis-v4') link('@types/ioredis-v4', '@types/ioredis');
  writeFileSync(join(project, 'package.json'), JSON.stringify({ type: 'module', dependencies: { [name]: version } }));
  return project;
}

// The option types of node-redis 5.0 differ from those of both 4 and 6.
describe.each(['ioredis-v4', 'ioredis', 'redis-v4', 'redis-v5', 'redis'])('with %s', (alias) => {
  let cwd: string;

  async function run(program: string, words: string[]): Promise<string> {
    const urls = servers.map(({ endpoint }) => `redis://127.0.0.1:${endpoint.port}`);
    const env = { ...process.env, ...sentinelEnv, REDIS_URL: urls[0], REDIS_URLS: urls.join() };
    const { stdout } = await promisify(execFile)(program, words, { cwd, env, timeout: 60_000 }).catch(
      (error: Error & { stdout: string }) => expect.fail(error.message + error.stdout),
    );
    return stdout;
  }

  beforeAll(async () => {
    cwd = makeProject(alias);
    for (const design of designs) await run(process.execPath, [lockbench, 'init', `${design}.ts`, '--like', design]);
    await run(join(modules, '.bin', 'tsc'), [...tscOptions.split(' '), ...designs.map((design) => `${design}.ts`)]);
  });

  it('each design locks', async () => {
    const script = `for (const design of ${JSON.stringify(designs)}) {
      const { withLock, close } = await import('./' + design + '.js');
      await withLock('${alias}' + design, 60_000, async () => console.log(design), 30_000);
      await close();
    }`;
    expect(await run(process.execPath, ['--input-type=module', '-e', script])).toBe(`${designs.join('\n')}\n`);
  });

  describe.each(designs.filter((design) => design !== 'failover-sentinel'))('%s', { concurrent: true }, (design) => {
    it.for(Object.keys(guarantees))('%s', async (guarantee, { expect }) => {
      expect(await run(process.execPath, [app, `${design}.js`, guarantee])).toBe('kept\n');
    });
  });
});
