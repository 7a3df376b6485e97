/**
 * Gives each simulated process its own variables on `globalThis`. This applies only to the user's code. All simulated
 * processes share the npm packages and their global variables.
 */
import { isUserCode } from '../../user-code/user-code.js';
import type { VirtualTime } from './virtual-time.js';

export class ProcessGlobals {
  /**
   * The global variables of each simulated process, by process number. They are reset when the process reloads the
   * lock's module.
   */
  readonly #variables = new Map<number, Map<string | symbol, unknown>>();
  readonly #original = Object.getPrototypeOf(globalThis) as object;

  /** Intercepts access to new global variables by installing a proxy as the prototype of `globalThis`. */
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

  /** Resets the global variables of a simulated process. Call this before the process loads the lock's module. */
  begin(process: number): void {
    this.#variables.set(process, new Map());
  }

  close(): void {
    Object.setPrototypeOf(globalThis, this.#original);
  }
}
