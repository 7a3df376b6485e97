/**
 * The function `effect` that users import. Its handler is stored on `globalThis`, because the app may load another copy
 * of lockbench.
 */
import type { Effect } from '../contract/index.js';

type Handler = (name: string) => Promise<void> | void;

const handlerName = Symbol.for('lockbench.effect');

/**
 * Replaces an action outside the app, such as sending an email, so that a test can record it. Resolves with `reply`.
 * Outside a test, it does nothing else.
 */
export const effect: Effect = async <Reply>(name: string, reply?: Reply) => {
  await (Reflect.get(globalThis, handlerName) as Handler | undefined)?.(String(name));
  return reply as Reply;
};

export function handleEffects(handler: Handler): void {
  Reflect.set(globalThis, handlerName, handler);
}
