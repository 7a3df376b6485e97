import { Worker } from 'node:worker_threads';
import { expect, it } from 'vitest';

/** Runs in its own thread, so that no other test changes the heap. Returns the growth in tens of MB. */
async function growthOf(code: string, ownBytes = 0): Promise<number> {
  const source = `
    import(${JSON.stringify(new URL('./kept-heap.js', import.meta.url).href)}).then(({ watchKeptHeap }) => {
      const sizes = [];
      const end = watchKeptHeap((bytes) => sizes.push(bytes));
      const numbers = () => new Array(5e6).fill(0.5);
      const buffer = () => Buffer.alloc(30e6);
      (() => { ${code} })();
      end(${ownBytes});
      require('node:worker_threads').parentPort.postMessage(sizes.at(-1) - sizes[0]);
    });`;
  const worker = new Worker(source, { eval: true });
  const bytes = await new Promise<number>((resolve, reject) => worker.on('message', resolve).on('error', reject));
  return Math.abs(Math.round(bytes / 1e7));
}

it('counts the objects and buffers that stay, but neither garbage nor the records of lockbench', async () => {
  const growths = await Promise.all([
    growthOf('globalThis.kept = numbers()'),
    growthOf('globalThis.kept = buffer()'),
    growthOf('numbers(); buffer()'),
    growthOf('globalThis.kept = buffer()', 30e6),
  ]);
  expect(growths).toEqual([4, 3, 0, 0]);
});
