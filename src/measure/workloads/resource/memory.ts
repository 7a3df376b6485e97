/**
 * The data that the lock protects, as one number for each key in shared memory. A separate process would be slower, but
 * could refuse writes of a previous lock holder.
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
