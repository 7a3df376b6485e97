import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ServerControl } from '../../backends/open-servers.js';
import { delay } from '../../base/clock.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { Role } from '../../servers/roles.js';
import { Server, watchReplies } from './case-servers.js';
import { findings } from './testing.js';
import { firstCase } from './types.js';

/** Returns a server that replies to its pings only when the test calls one of `replies`. */
function slowServer() {
  const replies: ((isAlive: boolean) => void)[] = [];
  const done = (): Promise<void> => Promise.resolve();
  const isAlive = () => new Promise<boolean>((resolve) => replies.push(resolve));
  const control = { isAlive, freeze: done, thaw: done, kill: done } as unknown as ServerControl;
  return { server: new Server(control, { kind: 'master' } as Role, {} as NodeEndpoint, true), replies };
}

describe('the pings of a test case', () => {
  it('report the longest wait for any server, also after its reply', async () => {
    const [crashed, late] = [slowServer(), slowServer()];
    await crashed.server.crash();
    const stop = watchReplies([crashed.server, late.server]);
    await expect.poll(() => late.replies, { interval: 5 }).toHaveLength(1);
    await delay(60);
    expect(late.replies).toHaveLength(1);
    late.replies[0](true);
    await Promise.resolve();
    expect(stop()).toBeGreaterThan(30);
    expect([late.replies.length, crashed.replies.length]).toEqual([2, 0]);
  });

  it('do not count the time in which the test case has frozen the server', async () => {
    const { server, replies } = slowServer();
    server.ping();
    await server.freeze();
    await delay(5);
    expect([server.ping(), server.ping(), replies.length]).toEqual([0, 0, 1]);
    server.thaw();
    expect([server.ping(), replies.length]).toEqual([0, 2]);
    await delay(5);
    expect(server.ping()).toBeGreaterThan(0);
  });

  it('end with the test case', async () => {
    const { server, replies } = slowServer();
    watchReplies([server])();
    for (const reply of replies.splice(0)) reply(true);
    await delay(40);
    expect(replies).toEqual([]);
  });
});

it('a correct lock passes if three of its five servers stall once, so that a release times out', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lockbench-stall-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const file = join(folder, 'pauses.mjs');
  writeFileSync(
    file,
    `import redlock from '${new URL('../../../strategies/redlock.js', import.meta.url)}';
    import { call } from '${new URL('../../../strategies/shared/send.js', import.meta.url)}';
    let releases = 0;
    export default { ...redlock, name: 'pauses', async open(nodes, ...more) {
      const session = await redlock.open(nodes, ...more);
      const release = session.release.bind(session);
      const pause = (node) => call(node.shared, { name: 'CLIENT', args: ['PAUSE', 300] }, 1000);
      return Object.assign(session, { async release(grant) {
        if ((releases += 1) === 1) await Promise.all(nodes.slice(2).map(pause));
        return release(grant);
      } });
    } };`,
  );
  const found = await findings(new Map([['pauses', [firstCase]]]), () => file);
  expect(found.get('pauses')?.get(firstCase)).toMatchObject({ verdict: 'pass' });
});
