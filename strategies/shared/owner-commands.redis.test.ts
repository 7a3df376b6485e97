import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openNodes, type NodeSet } from '../../src/backends/redis/client/open.js';
import { settings, startServer, tell, type TestServer } from '../../src/backends/redis/client/testing.js';
import type { Command, Reply } from '../../src/contract/index.js';
import { isOwned, ownerCommands, scripted } from './owner-commands.js';
import { compareAndDelete, compareAndExpire } from './scripts.js';
import { call } from './send.js';

let server: TestServer;
let set: NodeSet;
let isNew: boolean;

async function ask(command: Command): Promise<Reply> {
  const { failure, reply } = await call(set.nodes[0]!.shared, command, 1_000);
  expect(failure).toBeNull();
  return reply;
}

beforeAll(async () => {
  server = await startServer();
  set = await openNodes('pipelined', [server.endpoint], { ...settings, scripts: [compareAndDelete, compareAndExpire] });
  const info = await tell(set.nodes[0]!.shared, 'INFO', 'server');
  isNew = [/^redis_version:8\.[4-9]/m, /^valkey_version:9/m].some((version) => version.test(String(info)));
});
afterAll(async () => {
  await set.close();
  await server.stop();
});

describe.each(['auto', 'script'])('with release=%s', (release) => {
  it('releases and extends a lock only for its owner', async () => {
    const owner = await ownerCommands(set.nodes, { release }, 1_000);
    expect(owner === scripted).toBe(release === 'script' || !isNew);
    await ask({ name: 'SET', args: ['k', 'mine', 'PX', 5_000] });
    expect(isOwned(await ask(owner.extend('k', 'other', 90_000)))).toBe(false);
    expect(Number(await ask({ name: 'PTTL', args: ['k'] }))).toBeLessThanOrEqual(5_000);
    expect(isOwned(await ask(owner.extend('k', 'mine', 90_000)))).toBe(true);
    expect(Number(await ask({ name: 'PTTL', args: ['k'] }))).toBeGreaterThan(5_000);
    expect(isOwned(await ask(owner.release('k', 'other')))).toBe(false);
    expect(isOwned(await ask(owner.release('k', 'mine')))).toBe(true);
    expect(await ask({ name: 'GET', args: ['k'] })).toBeNull();
  });
});

it('uses native commands only if the server has them', async () => {
  const native = ownerCommands(set.nodes, { release: 'native' }, 1_000);
  if (isNew) expect((await native).release('k', 't').script).toBeUndefined();
  else await expect(native).rejects.toThrow('release=native needs a server with the command DELEX');
});

it('uses native commands only if the user may run them', async () => {
  const env = { keyPrefix: 'lockbench:' };
  const asUser = async (rules: readonly string[], check: (nodes: NodeSet['nodes']) => Promise<void>): Promise<void> => {
    const user = ['app', 'reset', 'on', '>secret', '~lockbench:*', '+@all', ...rules];
    await ask({ name: 'ACL', args: ['SETUSER', ...user] });
    const own = await openNodes('pipelined', [{ ...server.endpoint, username: 'app', password: 'secret' }], settings);
    await check(own.nodes).finally(() => own.close());
  };
  await asUser(['-command'], async (nodes) => {
    expect((await ownerCommands(nodes, { release: 'auto' }, 1_000, env)) === scripted).toBe(!isNew);
  });
  await asUser(['-@write', '+set', '+del'], async (nodes) => {
    expect(await ownerCommands(nodes, { release: 'auto' }, 1_000, env)).toBe(scripted);
    const native = ownerCommands(nodes, { release: 'native' }, 1_000, env);
    await expect(native).rejects.toMatchObject({ code: isNew ? 'NO_PERMISSION' : 'BAD_PLAN' });
  });
});
