/**
 * Gives each process of a story its own variables on `globalThis`. What a package puts there stays shared, because the
 * processes also share the package, which is loaded only once.
 */
import { isUserCode } from '../../base/user-code/user-code.js';
import type { VirtualTime } from './virtual-time.js';

export class ProcessGlobals {
  /** The variables by the number of the process. They live as long as its copy of the lock file. */
  readonly #variables = new Map<number, Map<string | symbol, unknown>>();
  readonly #original = Object.getPrototypeOf(globalThis) as object;

  /** Only names that `globalThis` does not have reach its prototype. */
  constructor(time: VirtualTime) {
    const own = (): Map<string | symbol, unknown> | undefined => this.#variables.get(time.current?.number ?? -1);
    const prototype = new Proxy(this.#original, {
      has: (target, name) => own()?.has(name) === true || Reflect.has(target, name),
      get: (target, name, receiver) =>
        own()?.has(name) ? own()!.get(name) : (Reflect.get(target, name, receiver) as unknown),
      set(target, name, value, receiver) {
        const variables = receiver === globalThis ? own() : undefined;
        if (variables === undefined || !(variables.has(name) || isUserCode(new Error())))
          return Reflect.set(target, name, value, receiver);
        variables.set(name, value);
        return true;
      },
    });
    Object.setPrototypeOf(globalThis, prototype);
  }

  /** Call this method before a process loads the lock file. */
  begin(process: number): void {
    this.#variables.set(process, new Map());
  }

  close(): void {
    Object.setPrototypeOf(globalThis, this.#original);
  }
}
