/**
 * Makes `import` and `require` load TypeScript through `project-compiler.ts`. Node.js can run `initialize`, `resolve` and
 * `load` in its thread for module hooks.
 */
import { mkdirSync } from 'node:fs';
import Module, { createRequire, type ResolveFnOutput } from 'node:module';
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
import { compiledFolder } from './compiled-folder.js';
import { addHooks, runSteps, type LoadHook, type ResolveHook, type Steps } from './module-hooks.js';

interface CommonJsModule {
  readonly filename: string | null;
  _compile(code: string, file: string): void;
}

/** Node.js cannot remove a hook, so both threads share a switch. */
let project: Project & { readonly isOn: Int32Array };

export function initialize(given: typeof project): void {
  project = given;
}

/** For a name in `imports` or `exports` of a package.json, the error of Node.js has the missing JavaScript file. */
function sourceOf(name: string, parent: string, error: unknown): string | undefined {
  if (project.isOn[0] === 0) return undefined;
  const [, target] = /^(?:Cannot find module|Directory import) '(\/.*?)'(?: |$)/m.exec((error as Error).message) ?? [];
  return resolveImport(project, name, parent) ?? (target && resolveImport(project, target, parent));
}

function* find(...[name, context, next]: Parameters<ResolveHook>): Steps<ResolveFnOutput> {
  const { parentURL = '' } = context;
  try {
    return yield next(name, context);
  } catch (error) {
    const found = parentURL.startsWith('file:') ? sourceOf(name, fileURLToPath(parentURL), error) : undefined;
    if (found === undefined) throw error;
    return { url: pathToFileURL(found).href + new URL(parentURL).search, shortCircuit: true };
  }
}

export const resolve: ResolveHook = (name, context, next) => runSteps(find(name, context, next));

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
  if (!isTypeScript(file) || project.isOn[0] === 0) return next(url, context);
  const code = compiledText(project, file);
  return { format: 'module', source: isEsModule(file) ? code : wrapperOf(file, code), shortCircuit: true };
};

/** Returns a loader if the project of a file needs decorator metadata, and has a compiler. */
export function compilerFor(file: string): (() => Promise<() => void>) | null {
  const tsconfig = tsconfigWithMetadata(file);
  const compiler = tsconfig && compilerOf(tsconfig);
  return tsconfig === null || compiler === null
    ? null
    : async () => registerHooks(file, { tsconfig, compiler, folder: compiledFolder() });
}

function registerHooks(file: string, given: Project): () => void {
  mkdirSync(given.folder, { recursive: true });
  initialize({ ...given, isOn: new Int32Array(new SharedArrayBuffer(4)).fill(1) });
  process.setSourceMapsEnabled(true);
  addHooks(import.meta.url, { initialize, resolve, load }, project);
  const [{ extensions }, endings] = [createRequire(file), ['.ts', '.cts', '.tsx']];
  for (const ending of endings)
    extensions[ending] = (module, path) =>
      (module as unknown as CommonJsModule)._compile(compiledText(project, path), path);
  const original = Reflect.get(Module, '_resolveFilename') as (...args: unknown[]) => string;
  Reflect.set(Module, '_resolveFilename', (name: string, parent?: CommonJsModule, ...rest: unknown[]) => {
    try {
      return original.call(Module, name, parent, ...rest);
    } catch (error) {
      const found = sourceOf(name, parent?.filename ?? file, error);
      if (found === undefined) throw error;
      return found;
    }
  });
  return () => {
    project.isOn[0] = 0;
    for (const ending of endings) delete extensions[ending];
  };
}
