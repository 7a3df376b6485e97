import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import { strategyOf } from '../../measure/run/evaluated.testing.js';
import { privateServers } from '../../servers/private.testing.js';
import { ClientProcess } from './client-process.js';

const own = await privateServers('redis', { kind: 'single', nodes: 1, replicas: 0 });
afterAll(() => own.close());
afterAll(removeTempFolders);

it("counts the connections of a lock's pool", { timeout: 60_000 }, async () => {
  const file = join(makeTempFolder(), 'pool.mjs');
  writeFileSync(
    file,
    `import { connect } from 'node:net';
    export default ({ urls }) => {
      for (let count = 0; count < 3; count += 1) connect(new URL(urls[0]).port, '127.0.0.1');
      return { withLock: (name, ttlMs, job) => job() };
    };`,
  );
  const strategy = { ...strategyOf('pool', {}), file, env: [] };
  const setup = { strategy, endpoints: own.servers.endpoints, namePrefix: 'test:', hasProxies: false, onRefusal() {} };
  const client = new ClientProcess(setup, 'test:first', 1);
  onTestFinished(() => client.kill());
  expect((await client.opened).connections).toBe(3);
});
