// node plain-loop.mjs ADAPTER URL CLIENTS: measures an adapter without lockbench, and prints the result as JSON.
import { createHistogram } from 'node:perf_hooks';
import { pathToFileURL } from 'node:url';

const [file, url, clients] = process.argv.slice(2);
const lock = (await import(pathToFileURL(file))).default({ urls: [url] });

async function measure(ms) {
  const waits = createHistogram();
  const [cpu, endMs] = [process.cpuUsage(), performance.now() + ms];
  const client = async (_, at) => {
    for (let startMs = performance.now(); startMs < endMs; startMs = performance.now()) {
      const held = await lock.acquire(`plain:${at}`, 2000);
      waits.record(Math.ceil((performance.now() - startMs) * 1000));
      await lock.release(held);
    }
  };
  await Promise.all(Array.from({ length: Number(clients) }, client));
  const { user, system } = process.cpuUsage(cpu);
  return { rateHz: (1000 * waits.count) / ms, waitUs: waits.percentile(50), cpuUs: (user + system) / waits.count };
}

await measure(2000);
console.log(JSON.stringify(await measure(1500)));
lock.close();
