import { expect, it } from 'vitest';
import { hidePasswords, hideSecrets } from './passwords.js';

it.each([
  ['postgres://user:secret@host:5432/db', 'postgres://user:***@host:5432/db'],
  ['user:sec/ret@host', 'user:***@host'],
  ['redis://:secret@host', 'redis://:***@host'],
  ['postgres://user@host:5432/db', 'postgres://user@host:5432/db'],
  ['host:5432', 'host:5432'],
])('turns %s into %s', (address, shown) => expect(hidePasswords(address)).toBe(shown));

it.each([
  ['cannot reach redis://:hunter2@host:6379', {}, 'cannot reach redis://:***@host:6379'],
  ['options {"password":"a b","db":1}', {}, 'options {"password":"***","db":1}'],
  [
    "{ password: 'abc' } and host=db PGPASSWORD=abc port=1",
    {},
    "{ password: '***' } and host=db PGPASSWORD=*** port=1",
  ],
  ['AUTH hunter2 failed', { REDIS_PASSWORD: 'hunter2' }, 'AUTH *** failed'],
  ['AUTH hunter/2 failed', { CACHE: 'redis://:hunter%2F2@host' }, 'AUTH *** failed'],
  ['WRONGPASS invalid username-password pair: 1', { USE_AUTH: '1' }, 'WRONGPASS invalid username-password pair: 1'],
])('hides the secrets in %s', (text, env, shown) => expect(hideSecrets(text, env)).toBe(shown));
