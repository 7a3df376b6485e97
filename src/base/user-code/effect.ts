/** The function `effect` that users import. It works through a global, because an app may load its own lockbench. */
import type { Effect } from '../../contract/index.js';

type Handler = (name: string) => Promise<void> | void;

const handlerName = Symbol.for('lockbench.effect');

/** Stands for something outside the app, such as a mail. Resolves with `reply`. Outside a test, it does nothing else. */
export const effect: Effect = async <Reply>(name: string, reply?: Reply) => {
  await (Reflect.get(globalThis, handlerName) as Handler | undefined)?.(String(name));
  return reply as Reply;
};

export function handleEffects(handler: Handler): void {
  Reflect.set(globalThis, handlerName, handler);
}
