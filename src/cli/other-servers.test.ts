import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { countingServer } from '../user-code/guard/guard.testing.js';
import { makeTempFolder, removeTempFolders } from './testing.js';
import { permissionFor } from './other-servers.js';
import type { StrategyPlan } from '../contract/index.js';

afterAll(removeTempFolders);

it('gives no permission for another server without a terminal, unless --allow-other-servers is set', async () => {
  const other = await countingServer();
  const file = join(makeTempFolder(), 'lock.mjs');
  writeFileSync(
    file,
    `import net from 'node:net';
    net.connect(${other.port}, '127.0.0.1');
    export const withLock = (name, ttlMs, job) => job();`,
  );
  const topology = { kind: 'single', nodes: 1, replicas: 0 };
  const locks = [{ label: 'lock', file, backend: 'redis', env: [], topology } as unknown as StrategyPlan];
  const progress = { note() {} };

  await expect(permissionFor({ locks }, {}, progress)).rejects.toMatchObject({ code: 'OTHER_SERVER' });
  expect(await permissionFor({ locks }, { 'allow-other-servers': true }, progress)).toEqual({
    allowsAll: true,
    known: [other.address],
  });
  expect(other.connections).toBe(0);
});

it.each([
  ['redis', 1],
  ['postgres', 0],
])('says if the function setup of an adapter for %s is not called', async (backend, count) => {
  const file = join(makeTempFolder(), 'lock.mjs');
  writeFileSync(file, 'export const setup = () => {}; export const withLock = (name, ttlMs, job) => job();');
  const topology = { kind: 'single', nodes: 1, replicas: 0 };
  const locks = [{ label: 'lock', file, backend, env: [], topology } as unknown as StrategyPlan];
  const notes: string[] = [];
  await permissionFor({ locks }, {}, { note: (text) => void notes.push(text) });
  expect(notes.filter((text) => text.includes('setup is not called'))).toHaveLength(count);
});
