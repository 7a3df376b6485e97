/**
 * Makes `createClient` of node-redis 5 and 6 about 15 times faster, because a simulation creates thousands of clients.
 * For each client, node-redis adds about 1,000 commands to a new class, and V8 copies the layout of the prototype for
 * each command. This file only switches the prototype to a hash table first. node-redis still builds every class and
 * method itself, so simulated processes share nothing that they would otherwise not share.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';

type Class = new () => object;

/** The function `attachConfig` of node-redis. It returns a new subclass of `BaseClass` with a method for each command. */
export type BuildClass = (options: { readonly BaseClass: Class; readonly commands: object }) => Class;

const require = createRequire(import.meta.url);
/** Version 1, which belongs to node-redis 4, adds its commands only once. */
const knownVersions = /^[56]\./;
const patched = new WeakSet<object>();

/** Patches each known version of node-redis among the folders of loaded clients, and ignores all other clients. */
export function speedUpNodeRedis(folders: readonly string[]): void {
  for (const folder of folders) {
    const { name, version } = require(`${folder}/package.json`) as { name: string; version: string };
    if (name !== '@redis/client' || !knownVersions.test(version)) continue;
    const commander = loadedCommander(folder);
    if (commander?.attachConfig === undefined || patched.has(commander)) continue;
    patched.add(commander);
    // Unlike an assignment, this does not throw if the export is read-only.
    Reflect.set(commander, 'attachConfig', withHashTable(commander.attachConfig));
  }
}

function loadedCommander(folder: string): { readonly attachConfig?: BuildClass } | undefined {
  return require.cache[join(folder, 'dist', 'lib', 'commander.js')]?.exports as
    { attachConfig?: BuildClass } | undefined;
}

/**
 * Wraps `build`, which creates and fills its class in one call. To reach the prototype between these steps, the class
 * gets a temporary parent with a setter for the first command.
 */
export function withHashTable(build: BuildClass): BuildClass {
  return (options) => {
    const { BaseClass, commands } = options;
    const [first] = Object.keys(commands);
    if (first === undefined) return build(options);
    class TemporaryParent extends BaseClass {}
    Object.defineProperty(TemporaryParent.prototype, first, {
      set(this: object, method: unknown) {
        Object.setPrototypeOf(this, BaseClass.prototype as object);
        switchToHashTable(this);
        Reflect.set(this, first, method);
      },
    });
    return Object.setPrototypeOf(build({ ...options, BaseClass: TemporaryParent }), BaseClass) as Class;
  };
}

/** Deletes a property that is not the newest one, after which V8 stores the object's properties in a hash table. */
function switchToHashTable(object: object): void {
  const keys = [Symbol(), Symbol()];
  for (const key of keys) Reflect.set(object, key, null);
  for (const key of keys) Reflect.deleteProperty(object, key);
}
