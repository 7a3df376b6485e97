import { expect, it } from 'vitest';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { serverUrl } from '../registry.js';
import { readPostgresUrl } from './postgres-url.js';

it.each([
  ['localhost', { host: 'localhost', port: 5432, tls: false }],
  ['db.example:6000', { host: 'db.example', port: 6000, tls: false }],
  ['postgres://u@h/d', { host: 'h', port: 5432, tls: false, username: 'u', database: 'd' }],
  ['postgresql://u:p%40ss@[::1]:1/', { host: '::1', port: 1, tls: false, username: 'u', password: 'p@ss' }],
  ['postgres://h/?sslmode=disable', { host: 'h', port: 5432, tls: false, sslMode: 'disable' }],
  ['postgres://h/?sslmode=require', { host: 'h', port: 5432, tls: true, sslMode: 'require' }],
])('parses %s', (text, endpoint) =>
  expect(readPostgresUrl(text, {})).toEqual({ endpoints: [{ sslMode: 'prefer', ...endpoint }] }),
);

it('reads user and password from the environment if the text has none', () => {
  const env = { PGUSER: 'eve', PGPASSWORD: 'secret' };
  expect(readPostgresUrl('h', env)).toMatchObject({ endpoints: [{ username: 'eve', password: 'secret' }] });
  expect(readPostgresUrl('h', { PGPASSWORD: '' })).toEqual(readPostgresUrl('h', {}));
  expect(readPostgresUrl('postgres://u:own@h', env)).toMatchObject({
    endpoints: [{ username: 'u', password: 'own' }],
  });
});

it.each([
  ['h', 'verify-full', { tls: true, sslMode: 'verify-full' }],
  ['h', 'no-verify', { tls: true, sslMode: 'no-verify' }],
  ['h', '', { tls: false, sslMode: 'prefer' }],
  ['h?sslmode=disable', 'verify-full', { tls: false, sslMode: 'disable' }],
  ['h?sslmode=no-verify', 'maybe', { tls: true, sslMode: 'no-verify' }],
])('parses %s with PGSSLMODE=%s', (text, PGSSLMODE, endpoint) =>
  expect(readPostgresUrl(text, { PGSSLMODE })).toMatchObject({ endpoints: [endpoint] }),
);

it('names PGSSLMODE if its value is invalid', () =>
  expect(readPostgresUrl('h', { PGSSLMODE: 'on' })).toEqual({ problem: expect.stringContaining('PGSSLMODE is "on"') }));

it.each([
  ['redis://u:topsecret@h', /begins with redis:/],
  ['postgres://u:topsecret@h?sslmode=maybe', /sslmode is "maybe"/],
  ['postgres://u:topsecret@h?options=x', /remove options from the address/],
  ['postgres://u:Pa@topsecret#x@h/db', /an @ after its host/],
  ['postgres://', /no host/],
  ['postgres://u:topsecret%@h', /write %25/],
])('refuses %s without printing the password', (text, words) => {
  const read = readPostgresUrl(text, {});
  expect(read).toHaveProperty('problem', expect.stringMatching(words));
  expect(JSON.stringify(read)).not.toContain('topsecret');
});

it.each([
  ['require', import.meta.filename, { sslMode: 'verify-ca', sslRootCert: import.meta.filename }],
  ['verify-full', import.meta.filename, { sslMode: 'verify-full', sslRootCert: import.meta.filename }],
  ['no-verify', 'missing.pem', { sslMode: 'no-verify' }],
  ['', 'system', { sslMode: 'verify-full' }],
])('reads PGSSLROOTCERT with the mode %j', (PGSSLMODE, PGSSLROOTCERT, expected) => {
  const endpoint = { host: 'h', port: 5432, tls: true, ...expected };
  expect(readPostgresUrl('h', { PGSSLMODE, PGSSLROOTCERT })).toEqual({ endpoints: [endpoint] });
  // The user's lock gets the same settings in its address.
  expect(readPostgresUrl(serverUrl(endpoint as NodeEndpoint, 'postgres'), {})).toMatchObject({ endpoints: [endpoint] });
});

it('refuses an authority whose file is missing', () => {
  expect(readPostgresUrl('h/?sslmode=require&sslrootcert=missing.pem', {})).toEqual({
    problem: expect.stringContaining('missing.pem, which does not exist'),
  });
});
