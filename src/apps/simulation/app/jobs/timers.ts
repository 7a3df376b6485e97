/**
 * Finds the timers that the app starts while it loads. In other test cases they fire by themselves, because a call can
 * depend on one.
 */
import { types } from 'node:util';
import { around } from '../../../../user-code/guard/around.js';
import { packagesIn, placeIn, placeText } from '../../../../user-code/user-code.js';
import type { Handler, Watcher } from './handler.js';

export const watchTimers: Watcher = (isStarting) => {
  const found = new Map<unknown, Handler & { timer: NodeJS.Timeout }>();
  for (const name of ['setInterval', 'setTimeout'])
    around(globalThis, name, (args, go) => {
      const [callback, ms, ...rest] = args as [(...given: unknown[]) => unknown, number, ...unknown[]];
      const known = found.get(callback);
      if (typeof callback !== 'function' || (!isStarting() && known === undefined)) return go(args);
      const timer: NodeJS.Timeout = go([
        () => found.get(callback)?.isMuted || callback.apply(timer, rest),
        ms,
      ]) as NodeJS.Timeout;
      // A callback that sets its own next timer would get one more chain with each job.
      if (known !== undefined && name === 'setTimeout') {
        clearTimeout(known.timer);
        known.timer = timer;
      }
      // Most other timeouts end a wait, and must not fire early.
      if (known !== undefined || (name === 'setTimeout' && !types.isAsyncFunction(callback))) return timer;
      const here = new Error();
      const [place, [library]] = [placeIn(here), packagesIn(here)];
      if (library === '@nestjs/schedule' || (library === undefined && place !== null))
        found.set(callback, {
          timer,
          facts: {
            kind: 'timer',
            name: `the timer ${library === undefined ? `at ${placeText(place!)}` : `of ${ms} ms`}`,
            everyMs: Number(ms) || 1,
          },
          async run() {
            const result = callback(...rest);
            await result;
            return typeof Object(result).then === 'function';
          },
        });
      return timer;
    });
  return () => [...found.values()].filter(({ timer }) => !Reflect.get(timer, '_destroyed'));
};
