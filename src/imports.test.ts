/** Rules for the source code: which folder may import which, and which functions only some files may use. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../../', import.meta.url));

/** Every folder may import these. */
const foundation = ['src/contract', 'src/base', 'src/rules', 'src/user-code'];

/** The folders of src/. Each one may import only folders that come after it, also if it needs only a type. */
const order = [
  'api',
  'cli',
  'apps',
  'stored',
  'reports',
  'scorecard',
  'plan',
  'measure',
  'verify',
  'faults',
  'backends',
  'servers',
  'user-code',
  'rules',
  'base',
  'contract',
].map((name) => `src/${name}`);

/** Each folder may import itself, the foundation, and the places named here. Subfolders count as their folder. */
const mayImport: Readonly<Record<string, readonly string[]>> = {
  'src/contract': [],
  'src/base': [],
  'src/rules': [],
  'src/user-code': [],
  'src/servers': [],
  'src/backends': ['src/servers'],
  strategies: ['src/backends/registry.ts'],
  'src/faults': ['src/servers', 'src/backends'],
  // The guardian deletes a checkout after `kill -9`.
  'src/plan/revisions': ['src/servers/guardian.ts'],
  'src/plan': [
    'src/backends/registry.ts',
    'src/plan/revisions',
    'src/faults',
    'src/measure/metrics',
    'src/verify/own-lock',
    'src/verify/test-cases/faults.ts',
  ],
  'src/measure/record': [],
  'src/measure/workloads': ['src/measure/record'],
  'src/measure/metrics': ['src/faults/shared/completed-fault.ts', 'src/measure/record', 'src/verify/checks'],
  'src/measure/worker': [
    'src/servers',
    'src/backends',
    'src/measure/record',
    'src/measure/workloads',
    'src/measure/machines',
  ],
  'src/measure/machines': ['src/servers', 'src/backends', 'src/measure/record', 'src/measure/worker'],
  'src/measure/run': ['src/servers', 'src/backends', 'src/faults', 'src/measure', 'src/verify'],
  'src/measure/sweeps': ['src/servers', 'src/measure'],
  'src/measure/compare': ['src/servers', 'src/backends', 'src/measure', 'src/verify'],
  'src/verify/checks': [],
  'src/verify/test-cases': [],
  // A trace words commands and replies as a benchmark does.
  'src/verify/findings': ['src/backends/shared', 'src/backends/redis/redis-conversation.ts', 'src/verify/test-cases'],
  'src/verify/virtual-time': ['src/servers', 'src/backends', 'src/verify/test-cases', 'src/verify/findings'],
  'src/verify/real-time': [
    'src/servers',
    'src/backends',
    'src/verify/test-cases',
    'src/verify/findings',
    'src/verify/virtual-time',
    'src/verify/own-lock/named-servers.ts',
  ],
  'src/verify/own-lock': [
    'src/servers',
    'src/backends',
    'src/verify/test-cases',
    'src/verify/findings',
    'src/verify/virtual-time',
    'src/verify/real-time',
  ],
  'src/verify/conform': ['src/servers', 'src/backends', 'src/faults', 'src/verify/own-lock'],
  'src/scorecard': ['src/backends', 'src/faults', 'src/measure', 'src/verify'],
  'src/reports/player': [],
  'src/reports': [
    'src/backends/registry.ts',
    'src/backends/describe-servers.ts',
    'src/measure',
    'src/verify',
    'src/scorecard',
  ],
  'src/stored': ['src/measure', 'src/plan', 'src/reports/shared/lock-findings.ts', 'src/scorecard'],
  'src/apps/simulation': [
    'src/servers',
    'src/backends',
    'src/verify/findings/words.ts',
    'src/verify/findings/explanation.ts',
    'src/verify/test-cases/test-case.ts',
    'src/verify/virtual-time',
    'src/apps/load-calls.ts',
  ],
  'src/apps/load': ['src/servers', 'src/backends', 'src/measure', 'src/apps/simulation', 'src/apps/load-calls.ts'],
  'src/apps': ['src'],
  'src/api': ['src', 'strategies'],
  'src/cli': ['src'],
  'bench/scenarios': ['src/cli'],
};

/** The only places that may import each package. */
const packages: Readonly<Record<string, readonly string[]>> = {
  ioredis: ['src/backends/redis', 'src/measure/machines/coordinator.ts'],
  redis: ['src/backends/redis'],
  '@redis/client': ['src/backends/redis'],
  pg: ['src/backends/postgres', 'src/apps/simulation/snapshot'],
  testcontainers: ['src/servers'],
  'libpg-query': ['src/base/sql'],
  papaparse: ['src/user-code/traffic'],
  yargs: ['src/cli'],
  'hdr-histogram-js': ['src/measure/record'],
};

/** Functions that only some files and folders may use. */
const restricted: readonly { readonly use: RegExp; readonly allowed: readonly string[] }[] = [
  {
    use: /\bMath\.random\b|\bDate\.now\b|\bnew Date\b|\bperformance\.now\b|\bprocess\.hrtime\b/,
    allowed: ['src/base', 'src/user-code', 'src/verify/virtual-time/virtual-globals.ts', 'src/apps/simulation/app'],
  },
  {
    use: /\bset(Timeout|Interval|Immediate)\(/,
    allowed: ['src/base', 'src/user-code', 'src/verify/virtual-time', 'src/apps/simulation/app'],
  },
  { use: /\btmpdir\(/, allowed: ['src/base/temp-folder.ts'] },
  { use: /\bconsole\./, allowed: ['src/cli', 'src/measure/worker/client-warnings.ts'] },
  {
    use: /\bprocess\.exit\(/,
    allowed: [
      'src/cli',
      'src/user-code/user-code.ts',
      'src/user-code/guard/background-work.ts',
      'src/measure/worker/thread-entry.ts',
      'src/measure/worker/process-entry.ts',
      'src/servers/guardian-main.ts',
    ],
  },
];

interface Source {
  readonly path: string;
  readonly text: string;
  /** Names of packages, and paths of files from the root of the repository. */
  readonly imports: readonly string[];
}

function sourcesBelow(folder: string): Source[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return sourcesBelow(path);
    if (!/\.(ts|mjs)$/.test(path)) return [];
    const text = readFileSync(join(root, path), 'utf8');
    const imports = [...text.matchAll(/(?:from|import)\s*\(?\s*'([^']+)'/g)].map(([, target]) =>
      target.startsWith('.') ? relative(root, resolve(root, dirname(path), target)).replace(/\.js$/, '.ts') : target,
    );
    return [{ path, text, imports }];
  });
}

const everything = ['src', 'strategies', 'bench'].flatMap(sourcesBelow);
/** Tests may import anything. */
const sources = everything.filter(
  ({ path }) =>
    /^(src|strategies|bench\/scenarios)\/.*(?<![./](test|testing))\.ts$/.test(path) && path !== 'src/index.ts',
);
const code = (text: string): string => text.replace(/\/\*[\s\S]*?\*\//g, '').replace(/\/\/.*$/gm, '');
const isIn = (path: string, place: string): boolean => path === place || path.startsWith(`${place}/`);
const folderOf = (path: string): string => Object.keys(mayImport).find((folder) => isIn(path, folder)) ?? dirname(path);
const placesFor = (folder: string): readonly string[] =>
  folder === 'src/contract' ? [] : [...foundation, ...(mayImport[folder] ?? [])];

/** Returns each circular import once, as a list of files that begins and ends with the same file. */
function circles(): string[][] {
  const importsOf = new Map(everything.map(({ path, imports }) => [path, imports]));
  const done = new Set<string>();
  const found: string[][] = [];
  const visit = (path: string, chain: readonly string[]): void => {
    if (chain.includes(path)) found.push([...chain.slice(chain.indexOf(path)), path]);
    if (done.has(path) || chain.includes(path)) return;
    for (const target of importsOf.get(path) ?? []) if (importsOf.has(target)) visit(target, [...chain, path]);
    done.add(path);
  };
  for (const { path } of everything) visit(path, []);
  return found;
}

it('vitest repeats no test, because a second attempt can hide a wrong verdict', () => {
  const config = { path: 'vitest.config.ts', text: readFileSync(join(root, 'vitest.config.ts'), 'utf8') };
  const repeating = [config, ...everything].filter(({ text }) => /\bretry: (\d|\{ count)/.test(text));
  expect(repeating.map(({ path }) => path)).toEqual([]);
});

describe('imports', () => {
  it('finds the sources', () => expect(sources.length).toBeGreaterThan(50));

  it('go only where the table allows', () => {
    const wrong = sources.flatMap(({ path, imports }) => {
      const folder = folderOf(path);
      return imports
        .filter((target) => target.endsWith('.ts') && folderOf(target) !== folder)
        .filter((target) => !placesFor(folder).some((place) => isIn(target, place)))
        .map((target) => `${path} imports ${target}`);
    });
    expect(wrong).toEqual([]);
  });

  it('have a place in the order for every folder of src/', () => {
    const folders = readdirSync(join(root, 'src'), { withFileTypes: true }).filter((entry) => entry.isDirectory());
    // src/bin has only links to the entry point.
    expect(folders.map(({ name }) => `src/${name}`).sort()).toEqual([...order, 'src/bin'].sort());
  });

  it('follow the order of the folders, so that the folders form no circle', () => {
    // A path outside these folders, such as src/index.ts or strategies/, has the rank -1.
    const rank = (path: string): number => order.findIndex((folder) => isIn(path, folder));
    const wrong = sources.flatMap(({ path, imports }) =>
      imports
        .filter((target) => isIn(target, 'src') && rank(target) < rank(path))
        .map((target) => `${path} imports ${target}`),
    );
    expect(wrong).toEqual([]);
  });

  it('are never circular', () => expect(circles()).toEqual([]));

  it('use each package only where the table allows', () => {
    const wrong = sources.flatMap(({ path, imports }) =>
      imports
        .filter((target) => packages[target] !== undefined && !packages[target].some((place) => isIn(path, place)))
        .map((target) => `${path} imports ${target}`),
    );
    expect(wrong).toEqual([]);
  });
});

describe('sources', () => {
  it('use clocks, timers, random numbers, the console and process.exit only in a few places', () => {
    const wrong = sources.flatMap(({ path, text }) =>
      restricted
        .filter(({ use, allowed }) => use.test(code(text)) && !allowed.some((place) => isIn(path, place)))
        .map(({ use }) => `${path} uses ${use.source}`),
    );
    expect(wrong).toEqual([]);
  });

  it('never write `sum += await ...`, because other changes of the sum during the wait would be lost', () => {
    const addsAwaited = /[-+*/%&|^]=\s*\(*\s*await\b/;
    expect(addsAwaited.test('total += (await next()).count;')).toBe(true);
    const wrong = everything.filter(({ path, text }) => path !== 'src/imports.test.ts' && addsAwaited.test(code(text)));
    expect(wrong.map(({ path }) => path)).toEqual([]);
  });
});
