import type { ResolveFnOutput, ResolveHookContext } from 'node:module';
import { beforeEach, expect, it } from 'vitest';
import { resolve, resolved } from './resolve-hook.js';
import { load, sourceQuery } from './source-hook.js';
import { unshare } from './unshared-packages.js';

const index = new URL('../index.js', import.meta.url).href;
const parentURL = 'file:///app/lock.mjs?copy=3';
const context: ResolveHookContext = { parentURL, conditions: ['import'], importAttributes: {} };

/** Resolves like Node.js in a project that has every package but `lent` and `missing`. lockbench has `lent`. */
function resolveInProject(name: string, { parentURL: parent }: ResolveHookContext): ResolveFnOutput {
  if (name === 'lent' && parent === index) return { url: 'file:///lockbench/node_modules/lent/a.js' };
  if (name === 'lent' || name === 'missing')
    throw Object.assign(new Error(`not found from ${parent}`), { code: 'ERR_MODULE_NOT_FOUND' });
  return { url: name.startsWith('./') ? `file:///app/${name.slice(2)}` : `file:///app/node_modules/${name}/a.js` };
}

const urlOf = (name: string, shared = context): string =>
  resolve(name, shared, (_, given) => resolveInProject(name, Object.assign(shared, given))).url;

// Other test files run in this process too, and read what the hook has seen.
beforeEach(() => {
  const before = { ...resolved };
  Object.assign(resolved, { hasTypeScript: false, standIns: new Set() });
  return () => void Object.assign(resolved, before);
});

it("copies the user's files and the unshared packages, and notices TypeScript", () => {
  unshare(['made-up-metrics']);
  expect(urlOf('./keys.js')).toBe('file:///app/keys.js?copy=3');
  expect(urlOf('made-up-metrics')).toBe('file:///app/node_modules/made-up-metrics/a.js?copy=3');
  expect(urlOf('pg')).toBe('file:///app/node_modules/pg/a.js');
  expect(resolved.hasTypeScript).toBe(false);
  urlOf('./keys.mts');
  expect(resolved.hasTypeScript).toBe(true);
});

it("takes a missing package from lockbench, or else throws the project's error", () => {
  expect(urlOf('lent')).toBe('file:///lockbench/node_modules/lent/a.js');
  expect(() => urlOf('missing')).toThrow(`not found from ${parentURL}`);
  expect([...resolved.standIns]).toEqual(['lent']);
  expect(context.parentURL).toBe(parentURL);
});

it('gives `require` only lockbench itself', () => {
  const ofRequire = { ...context, conditions: ['require'] };
  expect(urlOf('lockbench', ofRequire)).toBe(index);
  expect(urlOf('./keys.js', ofRequire)).toBe('file:///app/keys.js');
  expect(() => urlOf('lent', ofRequire)).toThrow('not found');
});

it('exports the source of a module only on request', () => {
  const loading = { conditions: ['import'], format: 'module', importAttributes: {} } as Parameters<typeof load>[1];
  const next = () => ({ format: 'module' as const, source: 'run()' });
  expect(load('file:///a.js', loading, next).source).toBe('run()');
  expect(load(`file:///a.js${sourceQuery}`, loading, next).source).toContain('text = "run()"');
});
