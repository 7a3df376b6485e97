import { expect, it, onTestFinished, vi } from 'vitest';
import { serverVariables } from './server-variables.js';
import { serverUrl } from '../backends/registry.js';

const urls = ['redis://10.0.0.1:7001', 'redis://[::1]:7002', 'redis://c:7003'];

it.each([
  [
    'URL, host and port',
    'single',
    1,
    { REDIS_URL: 'redis://10.0.0.1:7001', REDIS_HOST: '10.0.0.1', redisPort: '7001' },
  ],
  ['all servers in one variable', 'quorum', 3, { REDIS_URLS: urls.join(','), REDIS_HOST: '10.0.0.1,::1,c' }],
  ['a list next to one address', 'quorum', 2, { REDIS_URL: urls[0], REDIS_URLS: urls.slice(0, 2).join() }],
  ['one variable for each server', 'quorum', 3, { A: urls[0], B: urls[1], C: urls[2], PORT: '7001,7002,7003' }],
  ['the settings of Redis', 'quorum', 2, { A: urls[0], B: urls[1], REDIS_DB: '0', REDIS_PASSWORD: '', REDIS_USER: '' }],
  ['the address in its only variable', 'single', 1, { LOCK_DB: urls[0] }],
  ['only the primary', 'replicated', 3, { REDIS_URL: 'redis://10.0.0.1:7001' }],
] as const)('an app gets %s', (_, kind, count, expected) => {
  expect(serverVariables(Object.keys(expected), { kind }, { urls: urls.slice(0, count) })).toEqual(expected);
});

it('an app gets the sentinels and the name of the primary', () => {
  const sentinels = [26379, 26380].map((port) => ({ host: 's', port }));
  const expected = {
    REDIS_SENTINELS: 's:26379,s:26380',
    REDIS_MASTER_NAME: 'shop',
    SENTINEL_HOST: 's',
    SENTINEL_PORT: '26379',
    REDIS_URL: urls[0],
    REDIS_DB: '0',
  };
  const servers = { urls, sentinels, masterName: 'shop' };
  expect(serverVariables(Object.keys(expected), { kind: 'sentinel' }, servers)).toEqual(expected);
});

it('an app on PostgreSQL gets its login, and all variables of libpq if it names one', () => {
  const url = serverUrl(
    { host: '::1', port: 5433, tls: false, username: 'a b', password: 'p@/:', database: 'shop' },
    'postgres',
  );
  expect(serverVariables(['DATABASE_URL', 'DB_NAME', 'PGHOST'], { kind: 'single' }, { urls: [url] })).toEqual({
    DATABASE_URL: 'postgres://a%20b:p%40%2F%3A@[::1]:5433/shop',
    DB_NAME: 'shop',
    PGHOST: '::1',
    PGPORT: '5433',
    PGUSER: 'a b',
    PGPASSWORD: 'p@/:',
    PGDATABASE: 'shop',
    PGSSLMODE: 'disable',
  });
});

it.each([
  [undefined, 'postgres://h:1/d', undefined],
  ['verify-full', 'postgres://h:1/d', 'disable'],
  ['verify-full', 'postgres://h:1/d?sslmode=no-verify', 'no-verify'],
  ['verify-full', 'redis://h:1', undefined],
])('with PGSSLMODE=%s in the shell, the lock for %s gets %s', (inherited, url, PGSSLMODE) => {
  vi.stubEnv('PGSSLMODE', inherited);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(serverVariables(['LOCK_URL'], { kind: 'single' }, { urls: [url] })).toEqual({ LOCK_URL: url, PGSSLMODE });
});
