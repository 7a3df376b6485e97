import { expect, it } from 'vitest';
import { Project } from './guard.testing.js';

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);
const loading = `import { dlopen, DynamicLibrary } from 'node:ffi'; import { DatabaseSync } from 'node:sqlite';
  export const loads = [() => dlopen('a.so'), () => new DynamicLibrary('b.so'), () => new DatabaseSync('').loadExtension('c.so')];`;
const tryAll = 'for (const load of app.loads) try { load(); } catch {}';

it('counts node:ffi and extensions of SQLite as native add-ons, without a warning of its own', async () => {
  const before = `(await import(${urlOf('./started-code.js')})).watchUnseenCode(say);`;
  const { said, err } = await new Project().run(loading, { before, after: tryAll });
  expect(said).toEqual(['a', 'b', 'c'].map((name) => `loads the native add-on ${name}.so`));
  expect(err).not.toContain('Warning');
});

it('refuses a library that may find another server in the environment', async () => {
  const before = `process.env.DATABASE_URL = 'postgres://127.0.0.1:1/app';
    guardLockNetwork({ allowed: () => [], variables: [], onOther() {}, refuse: ({ code }) => say(code) });`;
  expect((await new Project().run(loading, { before, after: tryAll })).said).toEqual(Array(3).fill('OTHER_SERVER'));
});
