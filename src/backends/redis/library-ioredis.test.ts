import { expect, it, onTestFinished } from 'vitest';
import type { LibraryClientOptions } from '../../contract/index.js';
import { privateServers } from '../../servers/private.testing.js';
import { createCountedClient } from './library-ioredis.js';
import { LibraryMeter } from './library-meter.js';

it('reports that the server has refused the credentials', { timeout: 30_000 }, async () => {
  const own = await privateServers('redis', { kind: 'single', nodes: 1, replicas: 0 });
  onTestFinished(() => own.close());
  const endpoint = { ...own.servers.endpoints[0], username: 'nobody', password: 'wrong' };
  const meter = new LibraryMeter();
  meter.addNode();
  const { promise, resolve } = Promise.withResolvers<string>();
  const options = { reconnectMs: null } as LibraryClientOptions;
  const client = createCountedClient(0, endpoint, options, meter, { up: () => resolve('up'), refused: resolve });
  expect(await promise.finally(() => client.destroy())).toContain('WRONGPASS');
});
