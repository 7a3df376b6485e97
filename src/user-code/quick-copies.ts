/**
 * Makes new copies of a user's ES modules from their cached source. This is many times faster than an import, which
 * asks the module hooks for each file. Stack traces of these copies ignore source maps. Node.js needs the
 * flag `--experimental-vm-modules`.
 */
import { createRequire } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import vm from 'node:vm';
import { forgetOwnCommonJs, type UserModule } from './import-file.js';
import { runAs } from './guard/actor.js';
import { addSourceHook, sourceQuery, type Source } from './source-hook.js';
import { isShared } from './unshared-packages.js';

interface OwnModule extends Source {
  /** The imports of the module: another copied file by its URL, a shared package, or a function that copies a package. */
  readonly imports: Map<string, string | vm.Module | (() => vm.Module)>;
}

/**
 * Returns a function that makes a new copy of a file that was imported before. Returns null if this file, or a file of
 * the user that it imports, is not a plain ES module or uses `import()`.
 */
export async function quickCopiesOf(file: string): Promise<(() => Promise<UserModule>) | null> {
  if (typeof vm.SourceTextModule !== 'function') return null;
  addSourceHook();
  const modules = new Map<string, OwnModule>();
  const { href } = pathToFileURL(file);
  try {
    await collect(href, modules);
  } catch {
    return null;
  }
  return () => copy(href, modules);
}

async function collect(url: string, modules: Map<string, OwnModule>): Promise<void> {
  const source = (await import(url + sourceQuery)) as Source;
  if (source.format !== 'module' || /\bimport\s*\(/.test(source.text)) throw new Error(`${url} needs a real import`);
  const imports: OwnModule['imports'] = new Map();
  // An inline source map is longer than its code, and would be scanned for each copy.
  const text = source.text.replace(/\n\/\/# sourceMappingURL=data:[\w/;,=+-]+\s*$/, '');
  modules.set(url, { ...source, text, imports });
  for (const name of new vm.SourceTextModule(source.text).dependencySpecifiers) {
    const target = source.meta.resolve(name);
    const isOwn = name !== 'lockbench' && /^file:[^?]*$/.test(target) && !isShared(target);
    if (
      isOwn &&
      target.includes('/node_modules/') &&
      ((await import(target + sourceQuery)) as Source).format === 'commonjs'
    ) {
      imports.set(name, await commonJsCopies(target));
      continue;
    }
    if (isOwn && !modules.has(target)) await collect(target, modules);
    imports.set(name, isOwn ? target : await sharedModule(target));
  }
}

/** Returns a function that wraps a CommonJS file as a module. The file runs again after `forgetOwnCommonJs`. */
async function commonJsCopies(url: string): Promise<() => vm.Module> {
  const names = Object.keys((await import(url)) as UserModule);
  return () => {
    const module = new vm.SyntheticModule(names, () => {
      const exported = createRequire(url)(fileURLToPath(url)) as UserModule;
      for (const name of names) module.setExport(name, name === 'default' ? exported : exported[name]);
    });
    return module;
  };
}

async function sharedModule(url: string): Promise<vm.Module> {
  const exported = (await import(url)) as UserModule;
  const module = new vm.SyntheticModule(Object.keys(exported), () => {
    for (const [name, value] of Object.entries(exported)) module.setExport(name, value);
  });
  await module.link(() => module);
  await module.evaluate();
  return module;
}

async function copy(main: string, modules: ReadonlyMap<string, OwnModule>): Promise<UserModule> {
  forgetOwnCommonJs();
  const copies = new Map(
    [...modules].map(([url, { text, meta }]) => {
      const initializeImportMeta = (own: ImportMeta): void => void Object.assign(own, meta, { url });
      return [url, new vm.SourceTextModule(text, { identifier: url, initializeImportMeta })];
    }),
  );
  const module = copies.get(main)!;
  await module.link((name, { identifier }) => {
    const target = modules.get(identifier)!.imports.get(name)!;
    if (typeof target === 'function') return target();
    return typeof target === 'string' ? copies.get(target)! : target;
  });
  await runAs('load', () => module.evaluate());
  return module.namespace as UserModule;
}
