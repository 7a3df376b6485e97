/** Notices a call that holds one connection of a `pg` pool while it asks the same pool for another. */
import { around } from '../../../user-code/guard/around.js';
import { onLoad } from '../../../user-code/on-load.js';
import { placeIn, stackHere, type Place } from '../../../user-code/user-code.js';

export function watchPools(currentCall: () => number, onSecond: (place: Place | null) => void): void {
  /** The call that has each connection, by pool. */
  const pools = new WeakMap<object, Map<object, number>>();
  onLoad(/\/node_modules\/pg-pool\/index\.js$/, (Pool) => {
    around(Pool['prototype'] ?? {}, 'connect', (args, go, pool: object) => {
      const holders = pools.getOrInsertComputed(pool, () => new Map());
      const call = currentCall();
      if ([...holders.values()].includes(call)) onSecond(placeIn(stackHere()));
      // `pool.query` passes a callback. It gives its connection back without waiting for anything else.
      if (args.length > 0) return go(args);
      return (go(args) as Promise<object>).then((client) => {
        holders.set(client, call);
        around(client, 'release', (given, release) => {
          holders.delete(client);
          return release(given);
        });
        return client;
      });
    });
  });
}
