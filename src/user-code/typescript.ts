/** The ways to load TypeScript: the project's `tsc`, its tsx, and the type stripping of Node.js. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { compileErrorCode } from './compiled-folder.js';
import { tsconfigInRevision } from './revision-folder.js';

/** Registers a loader, and returns a function that removes it. */
export type Loader = () => Promise<() => unknown>;

/** Looks for tsx in the folder of the file, and in the current folder. */
export function tsxFor(file: string): Loader | null {
  for (const from of [file, join(process.cwd(), 'index.js')]) {
    try {
      const manifest = createRequire(from).resolve('tsx/package.json');
      return () => registerTsx(manifest, file);
    } catch {
      // tsx is not installed there.
    }
  }
  return null;
}

async function registerTsx(manifest: string, file: string): ReturnType<Loader> {
  // For a file from an older git revision, uses the tsconfig.json of that revision. The path aliases in the current
  // tsconfig.json would point to the current code.
  const tsconfig = tsconfigInRevision(file);
  if (tsconfig !== null) process.env['TSX_TSCONFIG_PATH'] = tsconfig;
  const removals: (() => unknown)[] = [];
  // tsx has one loader for `import`, and one for `require`.
  for (const path of ['dist/esm/api/index.mjs', 'dist/cjs/api/index.mjs']) {
    const { register } = (await import(new URL(path, pathToFileURL(manifest)).href)) as {
      register(options?: { tsconfig: string }): () => unknown;
    };
    removals.unshift(register(tsconfig === null ? undefined : { tsconfig }));
  }
  return () => Promise.all(removals.map(async (remove) => remove()));
}

/** Returns the loaders that the project of a file offers, the best one first. */
export async function loadersFor(file: string): Promise<Loader[]> {
  const { compilerFor } = await import('./compiler-hooks.js');
  const stripping: Loader = async () => () => {};
  return [compilerFor(file), tsxFor(file), stripping].filter((one) => one !== null);
}

/** Returns whether an import has failed before the code ran, so that another loader may succeed. */
export function isLoaderError(error: unknown): boolean {
  const { code = '', name, message = '' } = Object(error) as Partial<NodeJS.ErrnoException>;
  return (
    /MODULE|IMPORT|PACKAGE|REQUIRE|FILE_EXTENSION|TYPESCRIPT|TYPE_STRIPPING/.test(code) ||
    code === compileErrorCode ||
    name === 'TransformError' ||
    (name === 'SyntaxError' && !message.includes('JSON')) ||
    /^Transform failed| in ES module scope/.test(message)
  );
}
