import dns from 'node:dns';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { Endpoint } from '../contract/index.js';
import { freeAddress } from '../servers/free-port.js';
import { openConnection } from './postgres/postgres-connection.js';
import { openAdmin } from './redis/admin.js';
import { sendAdminCommand } from './zookeeper/zookeeper-four-letter-words.js';

beforeAll(() => {
  const addresses = [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ];
  const lookup = (_: string, __: unknown, done: (error: null, found: unknown) => void): void =>
    queueMicrotask(() => done(null, addresses));
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as never);
});
afterAll(() => vi.restoreAllMocks());

const closed = await freeAddress();

test.each([
  ['PostgreSQL', (endpoint: Endpoint) => openConnection(endpoint, 5000, 'test')],
  ['ZooKeeper', (endpoint: Endpoint) => sendAdminCommand('srvr', endpoint, 5000)],
  ['Redis', (endpoint: Endpoint) => openAdmin(endpoint, 5000)],
])('a failed connection to %s gives the reason for each address of localhost', async (_, connect) => {
  await expect(connect({ ...closed, host: 'localhost' })).rejects.toThrow(
    /ECONNREFUSED 127\.0\.0\.1:\d+, connect \w+ ::1/,
  );
});
