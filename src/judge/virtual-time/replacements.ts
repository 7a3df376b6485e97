import { createRequire, syncBuiltinESMExports } from 'node:module';

export type Functions = Record<string | symbol, unknown>;

/** Returns a module of Node.js as an object whose functions can be replaced. */
export const builtin: (name: `node:${string}`) => Functions = createRequire(import.meta.url);

/** Replaces functions of Node.js, and remembers the original ones. */
export class Replacements {
  readonly #undo: (() => void)[] = [];

  replace(target: object, parts: Functions): void {
    for (const name of Reflect.ownKeys(parts)) {
      const original = Object.getOwnPropertyDescriptor(target, name);
      Object.defineProperty(target, name, Object.getOwnPropertyDescriptor(parts, name)!);
      this.#undo.push(() => {
        if (original === undefined) Reflect.deleteProperty(target, name);
        else Object.defineProperty(target, name, original);
      });
    }
  }

  /** Makes the replacements visible to ES modules. */
  publish(): void {
    syncBuiltinESMExports();
  }

  undo(): void {
    for (const undo of this.#undo.splice(0).toReversed()) undo();
    this.publish();
  }
}
