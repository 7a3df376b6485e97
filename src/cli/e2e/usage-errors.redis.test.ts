/** What lockbench does with command lines that people often get slightly wrong. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import { splitReport } from '../report-files.js';
import { bench, makeTempFolder, removeTempFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);

const room = makeTempFolder();
const run = (...words: string[]): Promise<Ended> => bench(words, { room }).ended;

it.each(['lockbench', 'bench'])('begins errors with the name %s if that was typed', (name) => {
  symlinkSync(fileURLToPath(new URL('../../../../src/bin.mjs', import.meta.url)), join(room, name));
  const start = (word: string) => spawnSync(process.execPath, [join(room, name), word], { encoding: 'utf8' });
  expect(start('nothing').stderr).toMatch(new RegExp(`^${name}: there is no command`));
  expect(start('completion').stdout).toContain(`###-begin-${name}-completions-###`);
});

describe('a forgotten --env', { tags: ['long'] }, async () => {
  /** Stands for the server at the default address of an app. */
  const other = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => void other.listen(0, '127.0.0.1', resolve));
  afterAll(() => void other.close());
  const { port } = other.address() as AddressInfo;
  const withRedis = (start: string, client = 'redis'): string => `import Redis from 'ioredis';
const { env } = process;
${start};
export default { acquire: (name, ms) => ${client}.set(name, 1, 'PX', ms, 'NX'), release: () => {} };`;
  const withPostgres = (options: string): string => `import pg from 'pg';
const { env } = process;
const pool = new pg.Pool(${options});
export default { acquire: () => pool.query('SELECT 1'), release: () => {} };`;
  const parsesUrl = withRedis('env.SENTRY_DSN; const redis = new Redis(new URL(env.LOCKS_URL).href)');
  const parsesLater = withRedis('', 'new Redis(new URL(env.LOCKS_URL).href)');
  let files = 0;

  eachCase(
    [
      ['fails while it loads', 'Add --env LOCKS_URL,', parsesUrl],
      ['has another variable', 'Add --env LOCKS_URL,', parsesUrl, '--env', 'LOCKS_ULR'],
      ['fails later', 'Add --env LOCKS_URL,', parsesLater],
      long(['fails later in real time', 'Add --env LOCKS_URL,', parsesLater, '--real-time']),
      [
        'exits',
        'Add --env LOCKS_HOST,LOCKS_PORT,',
        withRedis('if (!env.LOCKS_HOST) process.exit(1); const redis = new Redis(env.LOCKS_PORT, env.LOCKS_HOST)'),
      ],
      [
        'uses its default PostgreSQL',
        'PostgreSQL from APP_DB_HOST. Add --env APP_DB_HOST,APP_DB_PORT,APP_DB_USER,',
        withPostgres(
          `{ host: env.APP_DB_HOST ?? '127.0.0.1', port: env.APP_DB_PORT ?? ${port}, user: env.APP_DB_USER ?? 'a' }`,
        ),
      ],
      [
        'reads no variable',
        'such as --env DATABASE_URL.',
        withPostgres(`{ host: '127.0.0.1', port: ${port}, user: 'a' }`),
      ],
      ['has another error', 'threw this error while loading', withRedis("env.LOCKS_URL; throw new Error('other')")],
    ],
    'if the lock %s, the hint is: %s',
    async (_, hint, source, ...options) => {
      const file = `./lock-${(files += 1)}.mjs`;
      writeFileSync(join(room, file), source);
      const { code, err } = await run('simulate', file, ...options);
      expect([code, err]).toEqual([2, expect.stringContaining(hint)]);
      expect(err.includes('Add --env')).toBe(hint.includes('Add --env'));
    },
  );
});

describe('--report', () => {
  it.each([
    ['story.html', 'html', 'story.html'],
    ['out/a=b/My Story.HTM', 'html', 'out/a=b/My Story.HTM'],
    ['tests.xml', 'junit', 'tests.xml'],
    ['html:story.html', 'html', 'story.html'],
    ['MD=a=b.txt', 'markdown', 'a=b.txt'],
    ['github-action-benchmark=a.json', 'github-action-benchmark', 'a.json'],
  ])('reads %s', (text, format, path) => expect(splitReport(text)).toMatchObject({ format, path }));

  it('writes the format that the name of the file shows', { tags: ['long'] }, async () => {
    const { code, err } = await run('simulate', 'single', '--story', 'ttl=1000,p1@0+50', '--report', 'story.html');
    expect(code, err).toBe(0);
    expect(readFileSync(join(room, 'story.html'), 'utf8')).toMatch(/^<!doctype html>/i);
  });

  mkdirSync(join(room, 'stored'));
  writeFileSync(join(room, 'old.html'), 'an earlier report');
  for (const name of ['plan', 'summary']) writeFileSync(join(room, 'stored', `${name}.json`), '{}');
  eachCase(
    [
      ['--report html old.html', 'Did you mean --report html=old-2.html?'],
      ['--format old.html', 'use --report old-2.html'],
      ['--out old.html', 'use --report old-2.html'],
      ['--output old.html', 'use --report old-2.html'],
      ['--report story.pdf', 'does not show its format'],
      ['--report a.html,b.json', 'expected one file'],
      ['--report stored/summary.json', 'report stored/summary.json'],
    ],
    'has a hint for %s',
    async (words, hint) => {
      const { code, err } = await run('simulate', 'single', ...words.split(' '));
      expect([code, err]).toEqual([2, expect.stringContaining(hint)]);
    },
  );
});
