/** Makes `import` and `require` load TypeScript through `project-compiler.ts`. */
import { mkdirSync } from 'node:fs';
import { createRequire, registerHooks, type LoadHookSync, type ResolveHookSync } from 'node:module';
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

interface CommonJsModule {
  _compile(code: string, file: string): void;
}

/** For a name in `imports` or `exports` of a package.json, the error of Node.js has the missing JavaScript file. */
function sourceOf({ tsconfig }: Project, name: string, parent: string, error: unknown): string | undefined {
  const [, target] = /^(?:Cannot find module|Directory import) '(\/.*?)'(?: |$)/m.exec((error as Error).message) ?? [];
  return resolveImport(tsconfig, name, parent) ?? (target && resolveImport(tsconfig, target, parent));
}

function resolveHook(project: Project): ResolveHookSync {
  return (name, context, next) => {
    const { parentURL = '' } = context;
    try {
      return next(name, context);
    } catch (error) {
      const isOfFile = parentURL.startsWith('file:');
      const found = isOfFile ? sourceOf(project, name, fileURLToPath(parentURL), error) : undefined;
      if (found === undefined) throw error;
      return { url: pathToFileURL(found).href + new URL(parentURL).search, shortCircuit: true };
    }
  };
}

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

function importHook(project: Project): LoadHookSync {
  return (url, context, next) => {
    const file = url.startsWith('file:') ? fileURLToPath(url) : '';
    if (!isTypeScript(file) || !context.conditions.includes('import')) return next(url, context);
    const code = compiledText(project, file);
    return { format: 'module', source: isEsModule(file) ? code : wrapperOf(file, code), shortCircuit: true };
  };
}

/** Returns a loader if the project of a file needs decorator metadata, and has a compiler. */
export function compilerFor(file: string): (() => Promise<() => void>) | null {
  const tsconfig = tsconfigWithMetadata(file);
  const compiler = tsconfig && compilerOf(tsconfig);
  return tsconfig === null || compiler === null
    ? null
    : async () => useCompiler(file, { tsconfig, compiler, folder: compiledFolder() });
}

function useCompiler(file: string, project: Project): () => void {
  mkdirSync(project.folder, { recursive: true });
  process.setSourceMapsEnabled(true);
  const hooks = registerHooks({ resolve: resolveHook(project), load: importHook(project) });
  const [{ extensions }, endings] = [createRequire(file), ['.ts', '.cts', '.tsx']];
  for (const ending of endings)
    extensions[ending] = (module, path) =>
      (module as unknown as CommonJsModule)._compile(compiledText(project, path), path);
  return () => {
    hooks.deregister();
    for (const ending of endings) delete extensions[ending];
  };
}
