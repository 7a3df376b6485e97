/**
 * Patches `EventEmitter` and `EventTarget` to report each listener that is added. Install the patch before the lock is
 * loaded, because ioredis copies the methods of `EventEmitter`.
 */
import { EventEmitter } from 'node:events';
import type { Replacements } from './replacements.js';

export type OnListener = (target: EventEmitter | EventTarget, event: string | symbol) => void;

export function watchListeners(replaced: Replacements, onListener: OnListener): void {
  const watch = (prototype: object, name: string): void => {
    const add = Reflect.get(prototype, name) as (...args: unknown[]) => unknown;
    replaced.replace(prototype, {
      [name](this: EventEmitter, ...args: unknown[]) {
        onListener(this, args[0] as string);
        return add.apply(this, args);
      },
    });
  };
  for (const name of ['on', 'addListener', 'prependListener']) watch(EventEmitter.prototype, name);
  watch(EventTarget.prototype, 'addEventListener');
}
