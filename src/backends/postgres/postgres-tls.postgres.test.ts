import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { delay } from '../../base/clock.js';
import type { SslMode } from '../../servers/endpoint.js';
import { giveToServerUser } from '../../servers/server-user.js';
import { addressesOf } from '../addresses.js';
import { serverUrl } from '../registry.js';
import { loadOn } from '../startup-writes.testing.js';
import { closeConnection, openConnection, query, usesTls } from './postgres-connection.js';
import { inspectPostgres } from './postgres-external.js';
import { postgres, runsPostgres, skipped } from './postgres.testing.js';

const longMs = 5_000;
const openssl = 'openssl';
const hasOpenssl = spawnSync(openssl, ['version']).status === 0;

describe.skipIf(!runsPostgres || !hasOpenssl)(`sslmode${skipped || ' (skipped without openssl)'}`, () => {
  const dir = mkdtempSync(join(tmpdir(), 'lockbench-tls-'));
  const [key, certificate] = [join(dir, 'tls.key'), join(dir, 'tls.crt')];
  let own: Awaited<ReturnType<typeof postgres>>;

  /** Returns whether the connection uses TLS. */
  const connect = async (sslMode: SslMode): Promise<boolean> => {
    const client = await openConnection({ ...own.servers.endpoints[0], sslMode }, longMs, 'test');
    const text = 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()';
    const { rows } = await query<readonly [boolean]>(client, text, [], longMs);
    closeConnection(client);
    return rows[0]![0];
  };

  /** Returns the mode that a run uses for an address without `sslmode`. */
  const chosenMode = async (): Promise<SslMode> => {
    const { postgres: [given] = [] } = addressesOf({ postgres: serverUrl(own.servers.endpoints[0], 'postgres') });
    const settings = { kind: 'external', image: '', persistence: 'none', keyPrefix: 'test:' } as const;
    return (await inspectPostgres(given, settings)).sslMode!;
  };

  beforeAll(async () => {
    own = await postgres();
    expect(await connect('prefer')).toBe(false);
    expect(await chosenMode()).toBe('disable');
    const subject = ['-subj', '/CN=db.example', '-addext', 'subjectAltName=DNS:db.example'];
    const files = ['-keyout', key, '-out', certificate];
    execFileSync(openssl, ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', ...files, ...subject], {
      stdio: 'ignore',
    });
    chmodSync(dir, 0o755);
    for (const file of [key, certificate]) giveToServerUser(file);
    const [control] = own.servers.controls;
    await control.call(`ALTER SYSTEM SET ssl_key_file = '${key}'`);
    await control.call(`ALTER SYSTEM SET ssl_cert_file = '${certificate}'`);
    await control.call(`ALTER SYSTEM SET ssl = on`);
    await control.call('SELECT pg_reload_conf()');
    while (!(await connect('prefer'))) await delay(20);
  });
  afterAll(async () => {
    await own.close();
    rmSync(dir, { recursive: true });
  });

  it('chooses a connection with or without TLS as psql does', async () => {
    const modes = ['disable', 'allow', 'prefer', 'require', 'no-verify'] as const;
    expect(await Promise.all(modes.map(connect))).toEqual([false, false, true, true, true]);
  });

  it('uses TLS for an endpoint of the API that has tls, but no sslMode', async () => {
    const client = await openConnection({ ...own.servers.endpoints[0], tls: true }, longMs, 'test');
    expect(usesTls(client)).toBe(true);
    closeConnection(client);
  });

  it('uses TLS for an address without sslmode, if the server offers it', async () => {
    expect(await connect(await chosenMode())).toBe(true);
  });

  it('verify-full refuses an unknown certificate, with advice how to trust it', async () => {
    await expect(connect('verify-full')).rejects.toMatchObject({ hint: expect.stringMatching(/PGSSLROOTCERT/) });
  });

  it('checks the authority that sslrootcert names, even with require', async () => {
    const other = join(dir, 'other.crt');
    writeFileSync(other, rootCertificates[0]!);
    const open = async (file: string): Promise<void> => {
      const url = `${serverUrl(own.servers.endpoints[0], 'postgres')}?sslmode=require&sslrootcert=${file}`;
      closeConnection(await openConnection(addressesOf({ postgres: url }).postgres![0]!, longMs, 'test'));
    };
    await open(certificate);
    await expect(open(other)).rejects.toThrow('self-signed certificate');
  });

  it('verify-ca accepts any host name, and an IP address causes no warning', () => {
    const url = JSON.stringify(new URL('./postgres-connection.js', import.meta.url).href);
    const endpoint = JSON.stringify({ ...own.servers.endpoints[0], sslMode: 'verify-ca' });
    const program = `(await (await import(${url})).openConnection(${endpoint}, ${longMs}, 'test')).end()`;
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: certificate };
    const run = spawnSync(process.execPath, ['--input-type=module', '-e', program], { env, encoding: 'utf8' });
    expect(run).toMatchObject({ status: 0, stderr: '' });
  });

  it('does not hide startup code from its guard', async () => {
    // The connection's own method bypasses the client, so only the socket shows the statement.
    const app = `import pg from 'pg'; const client = new pg.Client(url).on('error', () => {}); await client.connect();
      say((await client.query('SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()')).rows);
      client.connection.query('DROP SCHEMA public'); await sleep(20_000);`;
    const { said } = await loadOn('postgres', { ...own.servers.endpoints[0], tls: true, sslMode: 'no-verify' }, app);
    expect(said).toEqual([[{ ssl: true }], expect.stringContaining('`DROP SCHEMA public` could change or drop')]);
  });
});
