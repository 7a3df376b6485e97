/** Node.js 26 calls the hooks synchronously, and earlier versions asynchronously. Both ways run here on every version. */
import type { ResolveFnOutput, ResolveHookContext } from 'node:module';
import { describe, expect, it } from 'vitest';
import { initialize, namesIn, resolve } from './resolve-hook.js';
import { load, sourceQuery } from './source-hook.js';
import { packagePattern } from './unshared-packages.js';

const index = new URL('../index.js', import.meta.url).href;
const parentURL = 'file:///app/lock.mjs?copy=3';

/** Resolves like Node.js in a project that has every package but `ioredis` and `missing`. lockbench has `ioredis`. */
function resolveInProject(name: string, context: ResolveHookContext): ResolveFnOutput {
  if (name === 'ioredis' && context.parentURL === index) return { url: 'file:///lockbench/node_modules/ioredis/a.js' };
  if (name === 'ioredis' || name === 'missing')
    throw Object.assign(new Error(`not found from ${context.parentURL}`), { code: 'ERR_MODULE_NOT_FOUND' });
  return { url: name.startsWith('./') ? `file:///app/${name.slice(2)}` : `file:///app/node_modules/${name}/a.js` };
}

describe.each([
  ['synchronous', false],
  ['asynchronous', true],
])('%s hooks', (_, isAsync) => {
  const chained = <T>(run: () => T): T | Promise<T> => (isAsync ? Promise.resolve().then(run) : run());

  function start() {
    const state = {
      standIns: new SharedArrayBuffer(64),
      sawTypeScript: new Int32Array(1),
      unsharedNames: new SharedArrayBuffer(64),
      packagePattern,
    };
    Buffer.from(state.unsharedNames).write('metrics other');
    initialize(state);
    const context = { parentURL, conditions: ['import'], importAttributes: {} } as ResolveHookContext;
    const urlOf = async (name: string): Promise<string> => {
      const found = resolve(name, context, (__, given) =>
        chained(() => resolveInProject(name, Object.assign(context, given))),
      );
      expect(found instanceof Promise).toBe(isAsync);
      return (await found).url;
    };
    return { state, context, urlOf };
  }

  it("copy the user's files and the unshared packages, and notice TypeScript", async () => {
    const { state, urlOf } = start();
    expect(await urlOf('./keys.js')).toBe('file:///app/keys.js?copy=3');
    expect(await urlOf('metrics')).toBe('file:///app/node_modules/metrics/a.js?copy=3');
    expect(await urlOf('pg')).toBe('file:///app/node_modules/pg/a.js');
    expect(state.sawTypeScript[0]).toBe(0);
    await urlOf('./keys.mts');
    expect(state.sawTypeScript[0]).toBe(1);
  });

  it("take a missing package from lockbench, or else throw the project's error", async () => {
    const { state, context, urlOf } = start();
    expect([await urlOf('ioredis'), await urlOf('ioredis')]).toContain('file:///lockbench/node_modules/ioredis/a.js');
    await expect(urlOf('missing')).rejects.toThrow(`not found from ${parentURL}`);
    expect(namesIn(state.standIns)).toEqual(['ioredis']);
    expect(context.parentURL).toBe(parentURL);
  });

  it('export the source of a module only on request', async () => {
    const context = { conditions: ['import'], format: 'module', importAttributes: {} } as Parameters<typeof load>[1];
    const next = () => chained(() => ({ format: 'module' as const, source: 'run()' }));
    expect((await load('file:///a.js', context, next)).source).toBe('run()');
    expect((await load(`file:///a.js${sourceQuery}`, context, next)).source).toContain('text = "run()"');
  });
});
