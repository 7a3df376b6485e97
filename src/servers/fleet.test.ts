import { expect, it, onTestFinished } from 'vitest';
import { keyPrefix, privateServers } from './private.testing.js';

it("finds only the keys whose name continues the run's prefix with the given text", async () => {
  const own = await privateServers('redis', { kind: 'single', nodes: 1, replicas: 0 });
  onTestFinished(() => own.close());
  const [admin] = own.servers.controls;
  for (const key of [`${keyPrefix}round1:a`, `${keyPrefix}round2:a`, 'round1:a']) await admin.call('SET', key, '1');
  expect(await own.servers.keysLeft('round1:')).toEqual([`${keyPrefix}round1:a`]);
});
