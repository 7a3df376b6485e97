/** Each kind of user file in TypeScript. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import { makeTempFolder, program, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

const root = join(import.meta.dirname, '../../../..');
const [, strategy] = /```(?:ts|js)\n([^]*?export default[^]*?)```/.exec(
  readFileSync(join(root, 'docs/full-strategy.md'), 'utf8'),
)!;
/** Node's type stripping can load neither a type without `type`, nor a folder, nor an enum. */
const head = `import { Redis as Client, RedisOptions } from 'ioredis'; import { Size } from './sizes';
const settings: RedisOptions = { db: Size.None };\n`;
const calls = `import { effect } from 'lockbench'; const redis = new Client(process.env.REDIS_URL!, settings);
export default { calls: { add: async () => redis.set('n', Number(await redis.get('n')) + 1).then(() => effect('mail')) } };`;
const measure = '--keys 1 --duration 200ms --warmup 0 --workers 1 --strategy';
const search = 'simulate --env REDIS_URL --story add:1,add:1,switch@A.1';
const lockFile = readFileSync(join(root, 'docs/our-lock.mjs'), 'utf8');
const kinds = [
  ['a full strategy', measure, strategy!, 0],
  ['a lock file', 'simulate --stories 11', lockFile, 0],
  // The last two tests of this file run a benchmark too.
  long(['a lock file in a benchmark', measure, lockFile, 0]),
  ['a file of calls', search, calls, 5],
] as const;

async function expectExit(words: string, files: Record<string, string>, exitCode: number): Promise<void> {
  const cwd = makeTempFolder();
  mkdirSync(join(cwd, 'sizes'));
  symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'));
  for (const [name, text] of Object.entries({ 'sizes/index.ts': 'export enum Size { None }', ...files }))
    writeFileSync(join(cwd, name), text);
  const entry = Object.keys(files).find((name) => name.startsWith('our.'));
  const env = { ...process.env, BENCH_STORIES: '11' };
  const [code, output] = await new Promise<[unknown, string]>((resolve) =>
    execFile(process.execPath, [program, ...words.split(' '), `./${entry}`], { cwd, env }, (error, out, err) =>
      resolve([error?.code ?? 0, out + err]),
    ),
  );
  expect(code, output).toBe(exitCode);
}

describe.each(['module', 'commonjs'])('loads in a project of the type %s', { tags: ['long'] }, (type) => {
  eachCase(kinds, '%s', (_, words, code, exitCode) =>
    expectExit(words, { 'package.json': JSON.stringify({ type }), 'our.ts': head + code }, exitCode),
  );
});

it('leaves to Node what tsx cannot load', { tags: ['long'] }, () => {
  const code = `import { Redis as Client } from 'ioredis'; const settings: object = await {}; ${calls}`;
  return expectExit(search, { 'package.json': '{}', 'our.ts': code }, 5);
});

it('a lock file in JavaScript imports TypeScript when it opens the lock', { tags: ['long'] }, () => {
  const files = {
    'our.mjs': "export default async (servers) => (await import('./impl.mts')).default(servers);",
    'impl.mts': `type Key = string;\n${lockFile}`,
  };
  return expectExit(measure, files, 0);
});

it('gives a lock file decorator metadata, and follows the imports of package.json', () => {
  const compilerOptions = { module: 'nodenext', experimentalDecorators: true, emitDecoratorMetadata: true };
  const files = {
    'package.json': JSON.stringify({ type: 'module', imports: { '#sizes/*': './sizes/*.js' } }),
    'tsconfig.json': JSON.stringify({ compilerOptions }),
    'our.ts': `import 'reflect-metadata'; import { Size } from '#sizes/index';
      @((_: unknown) => {}) class Service { constructor(_: Date) {} }
      Reflect.getMetadata('design:paramtypes', Service)[Size.None].now();\n${lockFile}`,
  };
  return expectExit(measure, files, 0);
});
