import { createRequire, syncBuiltinESMExports } from 'node:module';

export type Functions = Record<string | symbol, unknown>;

/** Returns the mutable exports of a built-in Node.js module, so that its functions can be patched. */
export const builtin: (name: `node:${string}`) => Functions = createRequire(import.meta.url);

/** Patches functions of Node.js, and keeps the originals so that `undo` can restore them. */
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

  /** Makes the patched functions visible to ES modules that import built-in modules. */
  publish(): void {
    syncBuiltinESMExports();
  }

  undo(): void {
    for (const undo of this.#undo.splice(0).toReversed()) undo();
    this.publish();
  }
}
