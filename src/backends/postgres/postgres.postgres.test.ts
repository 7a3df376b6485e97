import { existsSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { delay } from '../../base/clock.js';
import { openSession } from './postgres-session.js';
import { noPostgres } from './postgres-binary.js';
import { findPostgres } from './postgres-binary.js';
import { runsPostgres, postgres, skipped } from './postgres.testing.js';
import { keyPrefix } from '../../servers/private.testing.js';
import { startTimeOf } from '../../base/process-identity.js';
import { workingFolders } from '../../base/processes.testing.js';
import { adviceHere } from '../../servers/advice.testing.js';

const lock = `SELECT pg_advisory_lock(hashtextextended('a', 0))`;

describe.skipIf(!runsPostgres)(`a private PostgreSQL${skipped}`, () => {
  let own: Awaited<ReturnType<typeof postgres>>;
  beforeAll(async () => void (own = await postgres()));
  afterAll(() => own.close());

  it('reports its version, and that nothing is synced to disk', () => {
    expect(own.servers.servers).toMatchObject([
      { name: 'primary', mode: 'primary', settings: { fsync: 'off', durability: 'none' } },
    ]);
    expect(own.servers.servers[0].version).toMatch(/^PostgreSQL \d+/);
  });

  it('has child processes, which are frozen and resumed together with it', async () => {
    const [control] = own.servers.controls;
    expect(control.family().length).toBeGreaterThan(3);
    await control.freeze();
    expect(await control.isAlive()).toBe(false);
    await control.thaw();
    expect(await control.call('SELECT 1 + 1')).toEqual([[2]]);
  });

  it('restarts on the same port after a kill, with or without its data', async () => {
    const [control] = own.servers.controls;
    const family = control.family();
    await control.call('CREATE TABLE kept (id int)');
    await control.kill();
    expect(family.map(startTimeOf)).toEqual(family.map(() => null));
    expect(await own.servers.unreachable()).toEqual(['primary']);
    await control.start('kept');
    expect(await control.call('SELECT count(*)::int FROM kept')).toEqual([[0]]);
    await control.kill();
    await control.start('empty');
    await expect(control.call('SELECT count(*) FROM kept')).rejects.toThrow(/42P01/);
    expect(await own.servers.unreachable()).toEqual([]);
  });

  it('lists locks that this run has left, and ends only the sessions of this run', async () => {
    const tally = { meter: { commands: 0, roundTrips: 0 }, failed: () => {} };
    const open = (name: string): ReturnType<typeof openSession> =>
      openSession(own.servers.endpoints[0], 2_000, name, tally);
    const another = await open('lockbench:other:w0');
    await another.query(`SELECT pg_advisory_lock(7)`, [], 2_000);
    const holder = await open(`${keyPrefix}w0`);
    await holder.query(lock, [], 2_000);
    expect(await own.servers.keysLeft()).toEqual([
      expect.stringMatching(/^advisory lock -?\d+ \(still held by the PostgreSQL process \d+\)$/),
    ]);
    const [control] = own.servers.controls;
    expect(await control.storesLock('a', null)).toBe(true);
    await own.servers.removeKeys();
    expect(await own.servers.keysLeft()).toEqual([]);
    expect(await control.storesLock('a', null)).toBe(false);
    expect((await another.query('SELECT 1', [], 2_000)).rows).toEqual([[1]]);
    another.end();
  });

  it('reports an unexpected exit', async () => {
    const other = await postgres();
    try {
      const incidents: string[] = [];
      other.servers.onIncident((text) => incidents.push(text));
      process.kill(other.servers.pids[0]!, 'SIGKILL');
      while (incidents.length === 0) await delay(5);
      expect(incidents).toEqual(['primary exited (SIGKILL)']);
    } finally {
      await other.close();
    }
  });

  it('leaves no process and no folder behind', async () => {
    const other = await postgres({ persistence: 'always' });
    const [family, folder] = [other.servers.controls[0].family(), workingFolders().get(other.servers.pids[0]!)!];
    expect(other.servers.servers[0].settings).toMatchObject({ fsync: 'on', durability: 'fsync' });
    await other.close();
    await expect.poll(() => family.map(startTimeOf), { timeout: 10_000 }).toEqual(family.map(() => null));
    expect(existsSync(folder)).toBe(false);
  });

  it('is used without changes if it is external, and cannot be killed', async () => {
    const given = await postgres({ external: { postgres: own.servers.endpoints } });
    try {
      expect(given.servers.pids).toEqual([null]);
      await expect(given.servers.controls[0].kill()).rejects.toThrow(/did not start this server as a process/);
      expect(await given.servers.keysLeft()).toEqual([]);
    } finally {
      await given.close();
    }
    expect(await own.servers.controls[0].isAlive()).toBe(true);
  });

  it('is reported with its address, but without its password, if it does not answer', async () => {
    const nobody = { host: '127.0.0.1', port: 1, tls: false, password: 'topsecret' };
    const error = await postgres({ external: { postgres: [nobody] } }).then(
      () => null,
      (reason: unknown) => reason as Error,
    );
    expect(error).toMatchObject({ code: 'UNREACHABLE', message: expect.stringContaining('127.0.0.1:1') });
    expect(String(error)).not.toContain('topsecret');
  });
});

describe('without PostgreSQL', () => {
  it('the error contains a command that installs it', () => {
    expect(noPostgres('nothing was found')).toMatchObject({
      code: 'NO_SERVER',
      message: expect.stringContaining('no PostgreSQL'),
      hint: expect.stringMatching(adviceHere(/apt-get install postgresql/)),
    });
  });

  it('a BENCH_POSTGRES_BIN folder without the programs is refused', () => {
    process.env.BENCH_POSTGRES_BIN = '/nowhere';
    try {
      expect(() => findPostgres()).toThrow(/does not contain the programs postgres and initdb/);
    } finally {
      delete process.env.BENCH_POSTGRES_BIN;
    }
  });
});
