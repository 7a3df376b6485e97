/**
 * Makes `import` and `require` load TypeScript through `project-compiler.ts`. Node.js runs `initialize`, `resolve` and
 * `load` in its thread for module hooks.
 */
import { mkdirSync } from 'node:fs';
import Module, { createRequire, register, type LoadHook, type ResolveHook } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import {
  compiledText,
  compilerOf,
  isEsModule,
  isTypeScript,
  resolveImport,
  tsconfigWithMetadata,
  type Project,
} from './project-compiler.js';

interface CommonJsModule {
  readonly filename: string | null;
  _compile(code: string, file: string): void;
}

let project: Project;

export function initialize(given: Project): void {
  project = given;
}

export const resolve: ResolveHook = async (name, context, next) => {
  const { parentURL = '' } = context;
  try {
    return await next(name, context);
  } catch (error) {
    const found = parentURL.startsWith('file:') ? resolveImport(project, name, fileURLToPath(parentURL)) : undefined;
    if (found === undefined) throw error;
    return { url: pathToFileURL(found).href, shortCircuit: true };
  }
};

/** Returns an ES module that has the exports of a compiled CommonJS file. */
function wrapperOf(file: string, code: string): string {
  const names = new Set([...code.matchAll(/\bexports(?:\.([\w$]+) =|, "([\w$]+)")/g)].map(([, a, b]) => a ?? b!));
  names.delete('default');
  return [
    "import { createRequire } from 'node:module';",
    `const all = createRequire(import.meta.url)(${JSON.stringify(file)});`,
    "export default all?.__esModule && 'default' in all ? all.default : all;",
    ...[...names].map((name, at) => `const _${at} = all.${name}; export { _${at} as ${name} };`),
    ...[...code.matchAll(/__exportStar\(require\(("[^"]+")\)/g)].map(([, from]) => `export * from ${from};`),
  ].join('\n');
}

export const load: LoadHook = (url, context, next) => {
  const file = url.startsWith('file:') ? fileURLToPath(url) : '';
  if (!isTypeScript(file)) return next(url, context);
  const code = compiledText(project, file);
  return { format: 'module', source: isEsModule(file) ? code : wrapperOf(file, code), shortCircuit: true };
};

/**
 * Registers the hooks if the project of a file needs decorator metadata, and has a compiler. Returns true if it did.
 * @param folder A temporary folder for the output.
 */
export function useProjectCompiler(file: string, folder: string): boolean {
  const tsconfig = tsconfigWithMetadata(file);
  const compiler = tsconfig && compilerOf(tsconfig);
  if (tsconfig === null || compiler === null) return false;
  mkdirSync(folder, { recursive: true });
  initialize({ tsconfig, compiler, folder });
  process.setSourceMapsEnabled(true);
  register(import.meta.url, { data: project });
  for (const ending of ['.ts', '.cts', '.tsx'])
    createRequire(file).extensions[ending] = (module, path) =>
      (module as unknown as CommonJsModule)._compile(compiledText(project, path), path);
  const original = Reflect.get(Module, '_resolveFilename') as (...args: unknown[]) => string;
  Reflect.set(Module, '_resolveFilename', (name: string, parent?: CommonJsModule, ...rest: unknown[]) => {
    try {
      return original.call(Module, name, parent, ...rest);
    } catch (error) {
      const found = resolveImport(project, name, parent?.filename ?? file);
      if (found === undefined) throw error;
      return found;
    }
  });
  return true;
}
