/** Measures the memory that survives a garbage collection, and finds the function of the user that has allocated it. */
import type { HeapProfiler, Session } from 'node:inspector';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { getHeapCodeStatistics, getHeapStatistics } from 'node:v8';
import { collectGarbage } from '../../../base/collect-garbage.js';
import type { GrowthCause } from '../../../contract/growth.js';

const ownFolder = new URL('../../../../', import.meta.url).href;
/** One sample for this many bytes. A leak of 3 MB then has about 200 samples. */
const samplingInterval = 16_384;

/** Returns the size of the heap after a collection, without the code that V8 compiles and drops at any time. */
export function heapBytes(): number {
  collectGarbage();
  const usedBytes = getHeapStatistics().used_heap_size;
  const code = getHeapCodeStatistics();
  return usedBytes - code.code_and_metadata_size - code.bytecode_and_metadata_size;
}

export class HeapWatch {
  private constructor(private readonly session: Session | null) {}

  /** Starts to sample the allocations, which makes them slower. */
  static async start(): Promise<HeapWatch> {
    if (!process.features.inspector) return new HeapWatch(null);
    const session = new (await import('node:inspector')).Session();
    session.connect();
    session.post('HeapProfiler.startSampling', { samplingInterval });
    return new HeapWatch(session);
  }

  /** Ends the sampling. Returns a function only if most of the surviving memory was allocated in it or by its calls. */
  cause(): GrowthCause | undefined {
    const bytesAt = new Map<string, number>();
    const visit = (
      { callFrame: { url, lineNumber }, selfSize, children }: HeapProfiler.SamplingHeapProfileNode,
      caller: string,
    ): void => {
      const isUsers = /^(file:)?\//.test(url) && !url.includes('/node_modules/') && !url.startsWith(ownFolder);
      const place = isUsers ? `${lineNumber + 1} ${url}` : caller;
      bytesAt.set(place, (bytesAt.get(place) ?? 0) + selfSize);
      for (const child of children) visit(child, place);
    };
    // A session in the same thread answers at once.
    this.session?.post('HeapProfiler.stopSampling', (error, result) => error ?? visit(result.profile.head, ''));
    this.session?.disconnect();
    bytesAt.delete('');
    const [[place, bytes] = ['', 0], ...others] = [...bytesAt].sort(([, a], [, b]) => b - a);
    // The profiler knows no source maps, so the lines of compiled files would be wrong.
    const [, line, url] = /^(\d+) ([^?]*\.[cm]?js)(\?|$)/.exec(place) ?? [];
    if (url === undefined || bytes < others.reduce((sum, [, size]) => sum + size, 50_000)) return undefined;
    const file = relative('', url.startsWith('file:') ? fileURLToPath(url) : url);
    return { how: 'allocates', origin: { file, line: Number(line), packages: [] } };
  }
}
