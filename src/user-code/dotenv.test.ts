import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it } from 'vitest';
import { hideSecrets } from '../base/passwords.js';
import { makeTempFolder, removeTempFolders } from '../cli/testing.js';
import { codeHash } from './code-hash.js';
import { dotenvNotes, useDotenv, withDotenv } from './dotenv.js';
import { serverVariables } from './server-variables.js';
import { shownError, shownName } from '../base/outside-data.js';
import { threadOptionsOf } from '../measure/worker/start-workers.js';

afterAll(removeTempFolders);
afterEach(() => useDotenv(undefined));

function fileOf(content: string | Buffer, name = 'settings'): string {
  const path = join(makeTempFolder(), name);
  writeFileSync(path, content);
  return path;
}

const text = '# The lock\r\n\r\n  # OLD=1\r\nexport TTL_MS = 5 # ms\r\nLABEL="a b"\rLAST=1';

it.each([text, `\ufeff${text}`, Buffer.from(`\ufeff${text}`, 'utf16le')])(
  'reads a file as it is saved: %#',
  (content) => {
    useDotenv(fileOf(content));
    expect(withDotenv({ LAST: 'real' })).toEqual({ TTL_MS: '5', LABEL: 'a b', LAST: 'real' });
    expect([process.env['TTL_MS'], dotenvNotes()]).toEqual([undefined, []]);
  },
);

it('ignores and names what configures lockbench or starts programs, until another file is chosen', () => {
  useDotenv(fileOf('NODE_OPTIONS=--require x\nPATH=/x\nBENCH_STORIES=1\nLOCKBENCH_PERMISSION={}\nNODE_ENV=test'));
  expect(withDotenv({})).toEqual({ NODE_ENV: 'test' });
  expect(dotenvNotes()).toEqual([expect.stringContaining('NODE_OPTIONS')]);
  useDotenv(undefined);
  expect([withDotenv({}), dotenvNotes()]).toEqual([{}, []]);
});

it('names a value that refers to another variable', () => {
  useDotenv(fileOf('BASE=5\nTTL_MS=${BASE}'));
  expect(dotenvNotes()).toEqual(['--dotenv does not expand the ${...} in TTL_MS']);
});

it('keeps TLS of the file from a temporary PostgreSQL', () => {
  useDotenv(fileOf('PGSSLMODE=require'));
  const variables = serverVariables(['DATABASE_URL'], { kind: 'single' }, { urls: ['postgres://127.0.0.1:1/a'] });
  expect(variables['PGSSLMODE']).toBe('disable');
});

it('masks the secrets of the file in this process too', () => {
  useDotenv(fileOf('PAYMENT_TOKEN=made-up-in-a-file'));
  expect(hideSecrets('got made-up-in-a-file')).toBe('got ***');
});

it('makes a lock with other settings another version', () => {
  const lock = { file: fileOf('process.env.TTL_MS', 'lock.mjs') };
  const hashes = ['5', '6'].map((ms) => (useDotenv(fileOf(`TTL_MS=${ms}`)), codeHash([lock])));
  expect(hashes[0]).not.toBe(hashes[1]);
});

it.each([
  [() => 'no-such-file', /^--dotenv no-such-file: the file does not exist$/],
  [() => fileOf('{ "ttl": 5 }'), /sets no variable$/],
])('refuses the file %#', (path, message) => expect(() => useDotenv(path())).toThrow(message));

it('reads a file as the package dotenv does', () => {
  useDotenv(fileOf('NOTE= \nRETRIES=50\nJSON="{"a":"b"}"\nLINES="one\n# two\n\nthree"'));
  expect(withDotenv({})).toEqual({ NOTE: '', RETRIES: '50', JSON: '{"a":"b"}', LINES: 'one\n# two\n\nthree' });
});

it('masks each long value in errors and output, except durations and the names of the run', () => {
  const values = {
    SIGNING: 'madeupphrase',
    SHORT: 'mine',
    LOCK_TTL: '86400000',
    WAIT: '30 seconds',
    HOST: 'localhost',
    PIN: '12345678',
    SERVER: 'cache-one',
  };
  useDotenv(
    fileOf(
      Object.entries(values)
        .map(([name, value]) => `${name}=${value}`)
        .join('\n'),
    ),
    { redis: 'cache-one:6379' },
  );
  expect(hideSecrets(Object.values(values).join())).toBe('***,mine,86400000,30 seconds,localhost,***,cache-one');
  expect([shownError('got madeupphrase'), shownName('madeupphrase:1')]).toEqual(['got ***', 'madeupphrase:1']);
  const inherited = Object.values(threadOptionsOf({ strategy: { dotenv: '.env' } } as never).env ?? {});
  expect(inherited.filter((value) => /^\[\[.*"madeupphrase"/.test(String(value)))).toHaveLength(1);
});
