import { execFileSync } from 'node:child_process';
import { inspect } from 'node:util';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  hidePasswords,
  hideSecrets,
  rememberPassword,
  rememberSetting,
  secretMasker,
  secretsForChild,
  streamMasker,
} from './passwords.js';

it.each([
  ['postgres://user:secret@host:5432/db', 'postgres://user:***@host:5432/db'],
  ['user:sec/ret@host', 'user:***@host'],
  ['redis://:secret@host', 'redis://:***@host'],
  ['postgres://user@host:5432/db', 'postgres://user@host:5432/db'],
  ['host:5432', 'host:5432'],
  ['at redis://:p@ss@host and a:b@c', 'at redis://:***@host and a:b@c'],
])('turns %s into %s', (address, shown) => expect(hidePasswords(address)).toBe(shown));

it.each([
  ['cannot reach redis://:hunter2@host:6379', {}, 'cannot reach redis://:***@host:6379'],
  ['options {"password":"a b","db":1}', {}, 'options {"password":"***","db":1}'],
  [
    "{ password: 'abc' } and host=db PGPASSWORD=abc port=1",
    {},
    "{ password: '***' } and host=db PGPASSWORD=*** port=1",
  ],
  ['{ host: db, password: abc, port: 1 }', {}, '{ host: db, password: ***, port: 1 }'],
  ['the line password=... If so, password=...x', {}, 'the line password=... If so, password=***'],
  ['the lines password=..., each once', {}, 'the lines password=..., each once'],
  ['the check did not pass: twice', {}, 'the check did not pass: twice'],
  ['--postgres postgres://db as postgres', { PGPASSWORD: 'postgres' }, '--postgres postgres://db as ***'],
  ['AUTH hunter2 failed', { REDIS_PASSWORD: 'hunter2' }, 'AUTH *** failed'],
  ['AUTH hunter/2 failed', { CACHE: 'redis://:hunter%2F2@host' }, 'AUTH *** failed'],
  ['WRONGPASS invalid username-password pair: 1', { USE_AUTH: '1' }, 'WRONGPASS invalid username-password pair: 1'],
])('hides the secrets in %s', (text, env, shown) => expect(hideSecrets(text, env)).toBe(shown));

describe('a password that lockbench has read', () => {
  const password = 'Qz7-0123456789-abcdefghij"k/w-Q';
  rememberPassword(password);
  rememberPassword('Qz7');

  it.each([
    ['as it is', password],
    ['encoded for a URL', encodeURIComponent(password)],
    ['escaped for JSON', JSON.stringify(password).slice(1, -1)],
    ['cut by the server', password.slice(0, 20)],
    ['if it is short', 'Qz7'],
  ])('is masked %s', (_, spelling) => {
    expect(hideSecrets(`args: 'AUTH' '${spelling}' '${spelling}'`, {})).toBe("args: 'AUTH' '***' '***'");
  });

  it('is masked wherever the chunks of a stream end', () => {
    const line = `login with ${password} failed\n`;
    for (let cut = 0; cut <= line.length; cut += 1) {
      const masked = streamMasker();
      expect(masked(line.slice(0, cut)) + masked(line.slice(cut)), `cut at ${cut}`).not.toMatch(/Qz|k\/w|abc|0123/);
    }
  });
});

describe.each(['Jv8\\"Rq5', 'Jv8\\"\'`Rq5', "Jv8 é/'\tRq5", 'Jv8-0123456789abcdef\nRq5-0123456789abcdef'.repeat(3)])(
  'the secret %j',
  (secret) => {
    it.each<readonly [string, (text: string) => string]>([
      ['console.log', (text) => inspect(['AUTH', text])],
      ['console.log of JSON', (text) => inspect([JSON.stringify(text)])],
      ['JSON in JSON', (text) => JSON.stringify(JSON.stringify(text))],
      ['a query string', (text) => new URLSearchParams({ q: text }).toString()],
      ['an SQL string', (text) => `'${text.replaceAll("'", "''")}'`],
      ['a logged Buffer', (text) => inspect(Buffer.from(text))],
    ])('is masked in %s', (_, write) => {
      expect(hideSecrets(write(secret), { APP_SECRET: secret })).not.toMatch(/Jv8|Rq5|4a 76/);
    });
  },
);

it('masks the secret of a variable that is split between two chunks', () => {
  vi.stubEnv('STRIPE_KEY', 'sk_live_4eC39Hq');
  onTestFinished(() => void vi.unstubAllEnvs());
  const masked = streamMasker();
  expect(masked('using sk_live_4e') + masked('C39Hq\n')).toBe('using ***\n');
});

// Quadratic masking would take hours for each of these texts, so the test would run into its timeout.
it.each(['{"u":"http://api.example:8080/v1/a"},', '//a:', 'password', "pwd:'\n", 'secret   '])(
  'masks 10 MB of %j',
  (part) => {
    const text = `@ ${part.repeat(1e7 / part.length)}`;
    expect(hideSecrets(`${text}\npassword=x`, {}).slice(-13)).toBe('\npassword=***');
  },
);

it.each([
  ['contains a shorter one', 'key-9f3a7c-live-81d2', '9f3a7c', 'key-9f3a7c-live-81d2'],
  ['is cut, and contains a shorter one', 'key-9f3a7c41-live-81d2-e5b0', '9f3a7c41', 'key-9f3a7c41-live-81d'],
  ['overlaps another', 'key-9f3a7c-live', '7c-live-81d2', 'key-9f3a7c-live-81d2'],
  ['starts like a longer one', 'key-9f3a7c-live-81d2', 'key-9f3a7c-live-e5b0-77', 'key-9f3a7c-live-81d2'],
  ['follows its own start', `${'7a'.repeat(8)}-81d2`, '', `${'7a'.repeat(9)}-81d2`],
])('masks the whole of a secret that %s', (_, secret, other, text) => {
  expect(hideSecrets(`sent ${text} again`, { A_TOKEN: other, B_TOKEN: secret })).toBe('sent *** again');
});

it.each([
  ['six characters inside a word', ['Ub3Xy9'], 'xUb3Xy9y', 'x***y'],
  ['a long password that starts with a short one', ['wq4', 'wq4.Xy81a7'], 'got wq4.Xy81a7', 'got ***'],
  ['a short password that starts with a shorter one', ['zq', 'zq.c7'], 'got zq.c7', 'got ***'],
  ['a short password with the signs of a pattern', ['z+(q'], 'got z+(q', 'got ***'],
])('masks %s', (_, passwords, text, shown) => {
  passwords.forEach(rememberPassword);
  expect(hideSecrets(text, {})).toBe(shown);
});

it('masks a setting in a stream', () => {
  rememberSetting('tenant-birch-live');
  expect(streamMasker()('no tenant-birch-live\n')).toBe('no ***\n');
});

it('collects the secrets of a masker once, at its first call', () => {
  const hide = secretMasker('errors');
  rememberPassword('Early-5d1c');
  hide('');
  rememberPassword('Late-5d1c');
  expect(hide('Early-5d1c Late-5d1c')).toBe('*** Late-5d1c');
});

it('tells a child to mask a setting in errors, but not in commands', () => {
  rememberSetting('tenant-acme-live');
  const code = `const { secretMasker } = await import(${JSON.stringify(import.meta.resolve('./passwords.js'))});
    console.log(secretMasker('errors')('no tenant-acme-live'), secretMasker('commands')('GET tenant-acme-live'));`;
  const out = execFileSync(process.execPath, ['--input-type=module', '-e', code], { env: secretsForChild() });
  expect(String(out)).toBe('no *** GET tenant-acme-live\n');
});
