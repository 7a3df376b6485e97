/**
 * Fails if Node.js has a module, a global, or an export of a wrapped module that nobody has classified. It is not part
 * of `npm test`, which must pass on a newer Node.js too. Add each new name to test-data/node-built-ins.json as one of:
 * - `guarded`: a guard replaces it, because it can change a file, reach a server, or start or stop other code.
 * - `simulated`: the simulated clock replaces it, because it waits, or reads the time or random numbers.
 * - `indirect`: it does such work only through functions that are replaced.
 * - `limit`: it is not covered, and docs/guards.md or a README says so.
 * - `harmless`: it needs neither a guard nor the simulated clock.
 * - `listed`: a module whose exports are classified one by one.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { Project } from './guard.testing.js';

type Classes = Partial<Record<'guarded' | 'simulated' | 'indirect' | 'limit' | 'harmless' | 'listed', string>>;

const table = new URL('../../../../test-data/node-built-ins.json', import.meta.url);
const known = JSON.parse(readFileSync(table, 'utf8')) as Record<string, Classes>;
const words = (text = ''): string[] => text.split(' ').filter((word) => word !== '');
const isPublic = (name: string): boolean => !/^_|^[A-Z\d]+_|^[A-Z\d]+$/.test(name);

/** Asks a fresh process, because the test runner and other tests add to `process` and to the globals. */
function namesIn(owner: string): string[] {
  const lists: Record<string, string> = {
    modules: "builtinModules.map((name) => name.replace('node:', ''))",
    globals: 'Object.getOwnPropertyNames(globalThis).filter((name) => !builtinModules.includes(name))',
  };
  const list = lists[owner] ?? `Object.keys(process.getBuiltinModule('node:${owner}'))`;
  const code = `import { builtinModules } from 'node:module'; console.log(${list}.join(' '))`;
  const printed = execFileSync(process.execPath, ['--no-warnings', '--input-type=module', '-e', code]);
  return words(String(printed).trim()).filter(isPublic);
}

it.each(['modules', 'globals', ...words(known['modules']!.listed)])('has classified all of %s', (owner) => {
  const [found, classified] = [namesIn(owner), Object.values(known[owner]!).flatMap(words)];
  expect(found).not.toEqual([]);
  expect(found.filter((name) => !classified.includes(name))).toEqual([]);
});

const urlOf = (file: string): string =>
  JSON.stringify(new URL(`../../verify/virtual-time/${file}.js`, import.meta.url));

it.each([
  [
    'guarded',
    `(await import(${JSON.stringify(new URL('./lock-network.js', import.meta.url))})).guardLockNetwork({}); guardUserCode();`,
  ],
  [
    'simulated',
    `const [{ installVirtualGlobals }, { Replacements }, { VirtualTime }] = await Promise.all(
      [${['virtual-globals', 'replacements', 'virtual-time'].map(urlOf).join()}].map((url) => import(url)));
    installVirtualGlobals(new Replacements(), { time: new VirtualTime(), random: Math.random });`,
  ],
] as const)('replaces everything that is classified as %s', async (kind, install) => {
  const paths = Object.entries(known).flatMap(([owner, classes]) => words(classes[kind]).map((name) => [owner, name]));
  const before = `const paths = ${JSON.stringify(paths)};
    const read = ([owner, name]) => (owner === 'globals' ? globalThis : process.getBuiltinModule('node:' + owner))[name];
    const originals = paths.map(read);
    ${install}
    say(paths.filter((path, at) => read(path) === originals[at]).map(String));
    process.exit();`;
  const { said } = await new Project().run('', { before });
  // native-code.ts wraps these when it is imported, and has its own test.
  expect(said).toEqual([kind === 'guarded' ? ['ffi,DynamicLibrary', 'ffi,dlopen'] : []]);
});
