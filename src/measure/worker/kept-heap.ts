/** Follows the size of a worker's heap after full garbage collections. At any other time, most of it can be garbage. */
import { constants, PerformanceObserver, type PerformanceEntry } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { collectGarbage } from '../../base/collect-garbage.js';
import { sum } from '../../base/sum.js';

type GcEntry = PerformanceEntry & { readonly detail?: { readonly kind: number } };

/** If buffers seem to have grown by this many bytes, that may be garbage which V8 is still freeing in the background. */
const suspectBufferBytes = 10e6;

/** Leaves out the new objects, which the worker has allocated since the collection. */
function oldObjectBytes(): number {
  const spaces = getHeapSpaceStatistics().filter(({ space_name: name }) => !name.startsWith('new_'));
  return sum(spaces, (space) => space.space_used_size);
}

/**
 * Forces a full collection, and reports the size after it and after each one that V8 runs by itself. Call it only
 * outside the measurement.
 * @returns A function that forces the last collection. `ownBytes` are records that lockbench keeps in buffers.
 */
export function watchKeptHeap(report: (bytes: number) => void): (ownBytes: number) => void {
  let bufferBytes = 0;
  const force = (ownBytes: number): void => {
    collectGarbage();
    if (getHeapStatistics().external_memory > bufferBytes + suspectBufferBytes) collectGarbage();
    const { used_heap_size: objectBytes, external_memory: externalBytes } = getHeapStatistics();
    bufferBytes = externalBytes - ownBytes;
    report(objectBytes + bufferBytes);
  };
  force(0);
  const observer = new PerformanceObserver((list) => {
    const kinds = list.getEntries().map((entry) => (entry as GcEntry).detail?.kind);
    if (kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) report(oldObjectBytes() + bufferBytes);
  });
  observer.observe({ entryTypes: ['gc'] });
  return (ownBytes) => {
    observer.disconnect();
    force(ownBytes);
  };
}
