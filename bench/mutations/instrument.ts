/** Lets Stryker's instrumenter write all its mutants into the compiled core. An environment variable turns on one of them. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Scope } from './core.js';

export const strykerVersion = '9.6.1';
const packageName = '@stryker-mutator/instrumenter';

export interface Mutant {
  readonly id: string;
  /** A file of the scope. */
  readonly file: string;
  readonly right: string;
  readonly wrong: string;
}

interface SourceFile {
  readonly name: string;
  readonly content: string;
}

interface StrykerMutant {
  readonly id: string;
  readonly fileName: string;
  readonly replacement: string;
  /** Lines and columns count from 0. */
  readonly location: Readonly<Record<'start' | 'end', { readonly line: number; readonly column: number }>>;
}

interface Instrumenter {
  instrument(files: readonly SourceFile[], options: object): Promise<{ files: SourceFile[]; mutants: StrykerMutant[] }>;
}

/** Stryker is no dependency of the project, because every new clone would have to install it, with all of Babel. */
async function installInstrumenter(folder: string): Promise<Instrumenter> {
  execFileSync('npm', [
    'install',
    '--prefix',
    folder,
    '--ignore-scripts',
    '--no-audit',
    `${packageName}@${strykerVersion}`,
  ]);
  const entry = createRequire(join(folder, 'package.json')).resolve(packageName);
  const stryker = (await import(pathToFileURL(entry).href)) as { Instrumenter: new (log: object) => Instrumenter };
  return new stryker.Instrumenter({ debug() {}, info() {}, warn() {}, isDebugEnabled: () => false });
}

function replacedText(code: string, { location: { start, end } }: StrykerMutant): string {
  const lines = code.split('\n').slice(start.line, end.line + 1);
  lines[lines.length - 1] = lines[lines.length - 1].slice(0, end.column);
  return lines.join('\n').slice(start.column);
}

/** @param name The path of the importing file below `dist`. */
export function hookImport(name: string): string {
  const hook = relative(dirname(name), 'bench/mutations/coverage-hook.js');
  return `import { activeMutant, beginTestFile, reachMutant, setLoading } from './${hook}';`;
}

/** Replaces the calls of Stryker's own helpers, which make the loops over long histories many times slower. */
function withHooks(name: string, instrumented: string): string {
  const code = instrumented
    .replace(/stryMutAct_\w+\("(\d+)"\)/g, '(activeMutant === $1)')
    .replace(/stryCov_\w+\(("[^)]+)\)/g, (_, ids: string) => ids.replace(/"(\d+)"/g, 'reachMutant($1)'));
  return `${hookImport(name)} setLoading(true);\n${code}\nsetLoading(false);`;
}

export async function instrumentCore(copy: string, { parts }: Scope): Promise<readonly Mutant[]> {
  const instrumenter = await installInstrumenter(join(copy, '..', 'stryker'));
  const read = (name: string): string => readFileSync(join(copy, 'dist', name), 'utf8');
  const names = Object.values(parts).flatMap((files) => files.map((file) => `${file}.js`));
  const sources = names.map((name) => ({ name, content: read(name), mutate: true }));
  const result = await instrumenter.instrument(sources, { plugins: null, excludedMutations: [], ignorers: [] });
  const mutants = result.mutants.map((mutant) => ({
    id: mutant.id,
    file: mutant.fileName.replace(/\.js$/, ''),
    right: replacedText(read(mutant.fileName), mutant),
    wrong: mutant.replacement,
  }));
  for (const { name, content } of result.files) writeFileSync(join(copy, 'dist', name), withHooks(name, content));
  return mutants;
}
