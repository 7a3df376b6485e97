// node plain-loop.mjs CLIENTS: prints the acquires per second of same-library.mjs without lockbench.
import { acquire, close, release } from './same-library.mjs';

async function rateFor(ms) {
  const startMs = performance.now();
  let count = 0;
  const client = async (_, at) => {
    for (; performance.now() - startMs < ms; count += 1) await release(await acquire(`key-${at}`, 2000));
  };
  await Promise.all(Array.from({ length: Number(process.argv[2]) }, client));
  return (1000 * count) / (performance.now() - startMs);
}

await rateFor(2000);
console.log(await rateFor(1500));
close();
