/** Lists the timers of the app that have not fired yet, whichever library has set them. */
import { isAppTimer } from '../../../../user-code/guard/actor.js';
import { packagesIn, placeIn, placeText, stackHere } from '../../../../user-code/user-code.js';
import type { WatchedTimer } from '../../../../verify/virtual-time/virtual-time.js';
import type { AppTime } from '../app-time.js';
import type { Owner, PendingTimer } from '../protocol.js';

/** Returns a function that lists the timers, without those of the given handlers. */
export function watchPendingTimers(time: AppTime): (known: readonly unknown[]) => readonly PendingTimer[] {
  let timers: { timer: WatchedTimer; owner: Owner; stack: Error }[] = [];
  let limit = 1000;
  const prune = (): void => {
    timers = timers.filter(({ timer }) => !Reflect.get(timer, '_destroyed'));
    limit = 2 * timers.length + 1000;
  };
  time.onTimer = (timer) => {
    if (timer.delayMs > 1 && timers.push({ timer, owner: time.current.number, stack: stackHere(24) }) > limit) prune();
  };
  return (known) => {
    prune();
    return timers.flatMap(({ timer, owner, stack }) => {
      const [library, place] = [packagesIn(stack).at(-1), placeIn(stack)];
      // The timers of BullMQ only look after its connections and locks.
      if (known.includes(timer) || !isAppTimer(stack) || packagesIn(stack)[0]?.startsWith('bullmq')) return [];
      // `AbortSignal.timeout` does no work of its own.
      if (/\.timeout .*virtual-timers/.test(stack.stack!)) return [];
      return {
        owner,
        name: `${library === undefined ? 'the timer' : `a timer of ${library}`}${place === null ? '' : ` at ${placeText(place)}`}`,
      };
    });
  };
}
