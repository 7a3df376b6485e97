import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

let collect: (() => void) | undefined;

/** Runs a full garbage collection of this thread, which blocks it for about 1 ms for each MB of live objects. */
export function collectGarbage(): void {
  if (collect === undefined) setFlagsFromString('--expose-gc');
  (collect ??= runInNewContext('gc') as () => void)();
}
