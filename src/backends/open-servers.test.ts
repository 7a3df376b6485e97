import { expect, it, onTestFinished, vi } from 'vitest';
import { openServers, type ServerSettings } from './open-servers.js';

it('does not offer containers to a command that needs the server program itself', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const name of ['PATH', 'XDG_CACHE_HOME']) vi.stubEnv(name, import.meta.dirname);
  vi.stubEnv('BENCH_REDIS_SERVER', undefined);
  await expect(openServers('redis', { kind: 'process' } as ServerSettings)).rejects.toMatchObject({
    code: 'NO_REDIS',
    hint: expect.stringContaining('Docker is no alternative here'),
  });
});
