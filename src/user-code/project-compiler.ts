/**
 * Compiles TypeScript with the `tsc` of the user's project. Frameworks such as Nest need decorator metadata, which only a
 * compiler that knows the types can write. The output goes to a temporary folder, and all processes of a test share it.
 */
import childProcesses from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createPathsMatcher, getTsconfig, type TsConfigResult } from 'get-tsconfig';
import { compileErrorCode } from './compiled-folder.js';

export interface Project {
  readonly tsconfig: TsConfigResult;
  /** The path of `tsc`. */
  readonly compiler: string;
  /** The folder for the output. */
  readonly folder: string;
}

export const isTypeScript = (path: string): boolean => /\.([cm]?ts|tsx)$/.test(path);

/** Returns the tsconfig.json of a folder, or else of the current folder. */
export function tsconfigOf(folder: string): TsConfigResult | null {
  try {
    return getTsconfig(folder) ?? getTsconfig();
  } catch {
    // An app in JavaScript must load even if a tsconfig.json above it is broken.
    return null;
  }
}

export function tsconfigWithMetadata(file: string): TsConfigResult | null {
  const found = tsconfigOf(dirname(file));
  return found?.config.compilerOptions?.emitDecoratorMetadata === true ? found : null;
}

export function compilerOf({ path }: TsConfigResult): string | null {
  const folders = createRequire(path).resolve.paths('typescript') ?? [];
  return folders.map((folder) => join(folder, 'typescript', 'bin', 'tsc')).find(existsSync) ?? null;
}

export function isEsModule(path: string): boolean {
  if (/\.[cm]ts$/.test(path)) return path.endsWith('.mts');
  const manifest = join(dirname(path), 'package.json');
  if (existsSync(manifest)) return /"type"\s*:\s*"module"/.test(readFileSync(manifest, 'utf8'));
  return dirname(path) !== path && isEsModule(dirname(path));
}

/** Returns the file that TypeScript means by an import that Node cannot resolve, such as `./app.js` or `src/app`. */
export function resolveImport(tsconfig: TsConfigResult | null, name: string, parent: string): string | undefined {
  if (parent.includes('/node_modules/') && !name.startsWith('/')) return undefined;
  const aliases = tsconfig && createPathsMatcher(tsconfig);
  const bases = /^[./]/.test(name) ? [resolve(dirname(parent), name)] : (aliases?.(name) ?? []);
  const endings = ['', '.ts', '.tsx', '.js', '/index.ts', '/index.js'];
  return bases
    .flatMap((base) => [base.replace(/\.([cm]?)js$/, '.$1ts'), ...endings.map((ending) => base + ending)])
    .find((path) => existsSync(path) && statSync(path).isFile());
}

/** Compiles the project and one further file into `out`. Returns the messages of the compiler. */
function runCompiler({ tsconfig, compiler }: Project, file: string, out: string): string {
  const root = dirname(tsconfig.path);
  const { files, include = files === undefined ? ['**/*'] : [], exclude = [], compilerOptions = {} } = tsconfig.config;
  const inRoot = (paths: readonly string[]): string[] => paths.map((path) => resolve(root, path));
  const { version } = JSON.parse(readFileSync(join(compiler, '../../package.json'), 'utf8')) as { version: string };
  const off =
    'noEmit noEmitOnError emitDeclarationOnly declaration declarationMap composite incremental inlineSourceMap';
  const config = {
    extends: tsconfig.path,
    files: [file, ...inRoot(files ?? [])],
    include: inRoot(include),
    exclude: inRoot(exclude),
    compilerOptions: {
      ...Object.fromEntries(off.split(' ').map((name) => [name, false])),
      ...(!/^node/i.test(compilerOptions.module ?? '') && { module: isEsModule(file) ? 'esnext' : 'commonjs' }),
      // Type errors do not stop a test. Since version 5.6, the compiler can skip the search for them.
      ...(Number.parseFloat(version) >= 5.6 && { noCheck: true }),
      typeRoots: inRoot(compilerOptions.typeRoots ?? ['node_modules/@types']),
      rootDir: '/',
      outDir: out,
      outFile: null,
      tsBuildInfoFile: null,
      sourceMap: true,
      skipLibCheck: true,
    },
  };
  writeFileSync(join(out, 'tsconfig.json'), JSON.stringify(config));
  const options = { encoding: 'utf8', maxBuffer: 1 << 28 } as const;
  const { stdout, stderr } = childProcesses.spawnSync(
    process.execPath,
    [compiler, '-p', out, '--pretty', 'false'],
    options,
  );
  return `${stdout}${stderr}`;
}

const messagesIn = (out: string): string => join(out, 'messages');
const outputOf = (out: string, file: string): string => join(out, file.replace(/\.([cm]?)tsx?$/, '.$1js'));

/** Returns the folder that has the output for a file. Runs the compiler, unless another process does that already. */
function outputFolder(project: Project, file: string): string {
  const known = readdirSync(project.folder)
    .map((name) => join(project.folder, name))
    .find((out) => existsSync(messagesIn(out)) && existsSync(outputOf(out, file)));
  if (known !== undefined) return known;
  const out = join(project.folder, createHash('sha256').update(file).digest('hex').slice(0, 16));
  const isFirst = mkdirSync(out, { recursive: true }) !== undefined;
  if (isFirst) writeFileSync(messagesIn(out), runCompiler(project, file, out));
  while (!existsSync(messagesIn(out))) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  return out;
}

/** Returns the JavaScript for a file, with an inline source map. */
export function compiledText(project: Project, file: string): string {
  const out = outputFolder(project, file);
  const messages = readFileSync(messagesIn(out), 'utf8').split('\n');
  // The compiler also writes output for a file with a syntax error. The codes of these errors are below 1200.
  const wrong = messages.filter((line) => line.startsWith(`${relative('', file)}(`) && / TS1[01]\d\d:/.test(line));
  if (wrong.length > 0 || !existsSync(outputOf(out, file))) {
    const details = (wrong.length > 0 ? wrong : messages).slice(0, 5).join('\n');
    throw Object.assign(new Error(`tsc cannot compile it: ${details}`), { code: compileErrorCode });
  }
  const map = JSON.parse(readFileSync(`${outputOf(out, file)}.map`, 'utf8')) as object;
  const inline = Buffer.from(JSON.stringify({ ...map, sourceRoot: '', sources: [pathToFileURL(file).href] }));
  const code = readFileSync(outputOf(out, file), 'utf8');
  return code.replace(/(?<=sourceMappingURL=)\S+\s*$/, `data:application/json;base64,${inline.toString('base64')}`);
}
