/**
 * Stores the test data in shared memory, as one number per lock key. Shared memory is faster than a separate storage
 * process, but does not support fencing tokens.
 */
import type { Resource } from '../../../contract/index.js';

export class MemoryResource implements Resource {
  key = 0;

  constructor(private readonly cells: Int32Array) {}

  read(): number {
    return Atomics.load(this.cells, this.key);
  }

  write(_item: number, value: number): boolean {
    Atomics.store(this.cells, this.key, value);
    return true;
  }
}
