import { expect, it } from 'vitest';
import { secretsIn } from './secret-variables.js';

it.each([
  ['STRIPE_KEY', 'sk_live_abcdefgh', ['sk_live_abcdefgh']],
  ['ENCRYPTION_KEY_V2', '0a1b2c3d', ['0a1b2c3d']],
  ['SIGNING_KEY', '/q7Zr2Lm9Xw4Tb8Nc1Vd5Hs', ['/q7Zr2Lm9Xw4Tb8Nc1Vd5Hs']],
  ['MYSQL_PWD', 'hunterhunter', ['hunterhunter']],
  ['SENTRY_DSN', 'https://0a1b2c3d@o1.sentry.example/42', ['0a1b2c3d']],
  ['SLACK_WEBHOOK_URL', 'https://hooks.example/services/T01/B02/xyz', ['services/T01/B02/xyz']],
  ['MAPS_URL', 'https://maps.example/?region=europe&key=0a1b2c3d', ['0a1b2c3d']],
  ['MAILER', 'SG.q7Zr2Lm9Xw4Tb8Nc1Vd5Hs', ['SG.q7Zr2Lm9Xw4Tb8Nc1Vd5Hs']],
])('finds the secret in %s', (name, value, secrets) => expect(secretsIn({ [name]: value })).toEqual(secrets));

it.each([
  ['LOCK_KEY', 'orders:2026'],
  ['KEY_PREFIX', 'shop-eu-1:'],
  ['REDIS_KEY', 'locks:orders:nightly'],
  ['SSH_KEY', '/home/me/.ssh/id_ed25519'],
  ['PWD', '/home/me/shop'],
  ['KEYBOARD', 'de_CH-latin1'],
  ['DB_DSN', 'postgres://lockbench@127.0.0.1:5432/postgres'],
  ['GITHUB_SHA', '58288c00a1b2c3d4e5f60718293a4b5c6d7e8f90'],
  ['GITHUB_REF_NAME', 'FixTheCheckoutLockOnRedis7'],
])('finds none in %s', (name, value) => expect(secretsIn({ [name]: value })).toEqual([]));

it('counts the host that a client would take from a password as a secret, but no other host', () => {
  const found = secretsIn({ A: 'postgres://u:Pa@Rt#x@db/app', B: 'redis://:p@ss/w@cache', C: 'redis://cache:7000' });
  expect(found.filter((one) => /:\d+$/.test(one))).toEqual(['rt:5432', 'ss:6379']);
});
