/** Gives the guards one function to wrap for the ways to load native code besides `process.dlopen`. */
import { around } from './around.js';

/** `load` runs before a library loads through `node:ffi` or as an extension of SQLite. */
export const nativeLibraries = { load(_file: string): void {} };

/** Returns `node:ffi`, if this Node.js has it. Its warning about experimental features is not meant for our users. */
function loadFfi(): object | undefined {
  const emitWarning: unknown = Reflect.get(process, 'emitWarning');
  process.emitWarning = () => {};
  try {
    return process.getBuiltinModule('node:ffi');
  } finally {
    Reflect.set(process, 'emitWarning', emitWarning);
  }
}

// An `import` of these modules keeps the functions that it sees first, so they are wrapped early and permanently.
const ffi = loadFfi();
for (const [target, name] of [
  [ffi, 'dlopen'],
  [ffi, 'DynamicLibrary'],
  [process.getBuiltinModule('node:sqlite')?.DatabaseSync.prototype, 'loadExtension'],
] as const)
  if (target !== undefined) around(target, name, (args, go) => (nativeLibraries.load(String(args[0])), go(args)));
