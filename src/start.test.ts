/**
 * Tests which packages are loaded when the program starts, by following the static imports of the compiled modules.
 * Every additional package would make each start slower.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { choosePlugins, listPlugins } from './user-code/plugins.js';

const here = new URL('./', import.meta.url);

/**
 * Returns all modules and packages that a module loads. Modules are paths below `src/`. Modules of Node are left out.
 */
function loadedWith(entry: string): { readonly modules: readonly string[]; readonly packages: readonly string[] } {
  const modules = new Set<string>();
  const packages = new Set<string>();
  const visit = (url: URL): void => {
    const path = url.href.slice(here.href.length);
    if (modules.has(path)) return;
    modules.add(path);
    const code = readFileSync(fileURLToPath(url), 'utf8');
    for (const [, target] of code.matchAll(/^(?:import|export)\s(?:[^;'"]*?\sfrom\s*)?['"]([^'"]+)['"]/gm)) {
      if (target.startsWith('.')) visit(new URL(target, url));
      else if (!target.startsWith('node:')) packages.add(target);
    }
  };
  visit(new URL(entry, here));
  return { modules: [...modules], packages: [...packages].sort() };
}

describe('the start', () => {
  it.each<[string, string, readonly string[]]>([
    ['the program', 'cli/main.js', []],
    ['its help', 'cli/help.js', []],
    ['the parser of its options', 'cli/parse.js', ['yargs']],
    ['a run, until its servers are started', 'cli/run.js', []],
    ['servers of Redis', 'backends/redis/redis-servers.js', []],
    ['servers as processes', 'servers/process-host.js', []],
    ['what a round takes', 'measure/run/run-round.js', []],
    ['the guardian', 'servers/guardian-main.js', []],
    ['a worker thread', 'measure/worker/thread-entry.js', []],
    ['a worker process', 'measure/worker/process-entry.js', []],
    ['Redis as a backend, without a client', 'backends/redis/client/open.js', []],
    ['its client ioredis', 'backends/redis/client/ioredis-connection.js', ['ioredis']],
    ['its client of our own', 'backends/redis/client/pipelined-connection.js', []],
  ])('of %s loads no other packages', (_, entry, own) => {
    expect(loadedWith(entry).packages).toEqual(own);
  });

  it('is tested with all imports of a module', () => {
    const { modules, packages } = loadedWith('measure/record/hdr.js');
    expect(packages).toEqual(['hdr-histogram-js']);
    expect(modules).toContain('measure/record/histogram.js');
  });

  it.each(['cli/run.js', 'measure/run/conclude.js', 'measure/worker/thread-entry.js', 'reports/sweep/page.js'])(
    'of %s loads nothing of the application tests',
    (entry) => expect(loadedWith(entry).modules.filter((path) => path.startsWith('apps/'))).toEqual([]),
  );

  it('of a run loads neither checks nor reports', () => {
    const { modules } = loadedWith('measure/run/benchmark.js');
    expect(modules.filter((path) => /^(reports|judge\/checks|measure\/metrics)\//.test(path))).toEqual([]);
  });
});

describe('plug-ins', () => {
  it('are loaded by name, or all of them if a name is unknown', async () => {
    const names = async (...wanted: string[]): Promise<readonly string[]> =>
      (await choosePlugins('fault', wanted)).map(({ name }) => name);
    expect(await names()).toEqual([]);
    expect(await names('kill', 'cut')).toEqual(['cut', 'kill']);
    const all = (await listPlugins('fault')).map(({ name }) => name);
    expect(await names('kill', 'nobody')).toEqual(all);
    // A file with this name exists, but it is not a plug-in.
    expect(await names('targets')).toEqual(all);
  });
});
