/** Runs functions at the end of a turn of Node's event loop, after Node has read all data that has arrived. */

/** Functions to run at the end of the current event loop turn. For speed, they share one `setImmediate` call. */
let waiting: (() => void)[] = [];
let ending: (() => void)[] = [];
let count = 0;

const nothing = (): void => {};

export function atTurnEnd(fn: () => void): void {
  waiting[count] = fn;
  count += 1;
  if (count === 1) setImmediate(endTurn);
}

function endTurn(): void {
  [waiting, ending] = [ending, waiting];
  const last = count;
  count = 0;
  let next = 0;
  try {
    while (next < last) {
      const fn = ending[next];
      ending[next] = nothing;
      next += 1;
      fn();
    }
  } finally {
    // If a function throws an error, the remaining functions run at the end of the next event loop turn.
    for (; next < last; next += 1) atTurnEnd(ending[next]);
  }
}

/** Runs `fn` after all functions that were passed to `atTurnEnd` in the same event loop turn. */
export function afterTurnEnd(fn: () => void): void {
  queueMicrotask(() => process.nextTick(() => setImmediate(fn)));
}

/** Maximum number of callers that share one promise. Larger batches are slower, because they overflow the CPU cache. */
const maxSharers = 16;

let turn: Promise<void> | null = null;
let sharing = 0;

/**
 * Resolves in the next turn of the event loop. Faster than `yieldTurn`, because several callers get the same promise.
 */
export function nextTurn(): Promise<void> {
  if (turn === null || sharing === maxSharers) {
    sharing = 0;
    const ownTurn: Promise<void> = new Promise((resolve) => {
      setImmediate(() => {
        if (turn === ownTurn) turn = null;
        resolve();
      });
    });
    turn = ownTurn;
  }
  sharing += 1;
  return turn;
}
