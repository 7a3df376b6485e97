/** `postgres-tls.postgres.test.ts` has the whole handshake with a real server. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { expect, it, vi } from 'vitest';
import { countingServer } from '../../user-code/guard/guard.testing.js';
import { openConnection } from './postgres-connection.js';

it('starts TLS with the authority that sslrootcert names', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'lockbench-test-'));
  const [sslRootCert, ca] = [join(folder.path, 'ca.pem'), Buffer.from(tls.rootCertificates[0]!)];
  writeFileSync(sslRootCert, ca);
  // The server agrees to TLS, and then hangs up.
  const { port } = await countingServer('S');
  using connect = vi.spyOn(tls, 'connect');
  const endpoint = { host: '127.0.0.1', port, tls: true, sslMode: 'verify-ca', sslRootCert } as const;
  await expect(openConnection(endpoint, 10_000, 'test')).rejects.toMatchObject({ code: 'UNREACHABLE' });
  expect(connect).toHaveBeenCalledExactlyOnceWith(
    expect.objectContaining({ ca, checkServerIdentity: expect.any(Function) }),
  );
});
