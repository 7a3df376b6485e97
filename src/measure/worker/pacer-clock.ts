/**
 * Memory that a worker shares with its timer thread (the pacer). This thread wakes the worker when an operation is due.
 */

export const wordAt = {
  /** Index of a counter that the timer thread waits on. The worker increments it to wake that thread. */
  alarm: 0,
  /** Indexes of the ring buffer's read counter (`taken`) and write counter (`put`). */
  taken: 1,
  put: 2,
  /**
   * Index of a duration in ns. The worker is woken up this long before an operation must start, because waking up takes
   * time.
   */
  leadNs: 3,
  /** Index of a flag that is 1 while the timer thread sleeps because no operation is scheduled. */
  asleep: 4,
  /**
   * Index of a flag, which is 1 while a wake-up message is on its way to the worker. During this time, no second
   * message is sent.
   */
  called: 5,
  stopped: 6,
} as const;

export interface PacerMemory {
  readonly words: Int32Array;
  /**
   * Ring buffer with the planned start times of operations, in ns on the monotonic clock. Its length is a power of two.
   */
  readonly dueNs: Float64Array;
}

export function pacerMemory(entries: number): PacerMemory {
  const length = 2 ** Math.ceil(Math.log2(Math.max(2, entries)));
  return {
    words: new Int32Array(new SharedArrayBuffer(Object.keys(wordAt).length * 4)),
    dueNs: new Float64Array(new SharedArrayBuffer(length * 8)),
  };
}

/**
 * Returns the difference between two values of a 32-bit counter. The result is correct even if the counter has
 * overflowed.
 */
export function entriesBetween(from: number, to: number): number {
  return (to - from) | 0;
}
