/** Simulates a small lock that needs a majority of its servers. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempFolder } from '../../../cli/testing.js';
import { catalogueFor } from '../../../plan/catalogue.js';
import { resolvePlan } from '../../../plan/resolve.js';
import { VirtualRunner } from '../virtual-runner.js';

/** @param delay Source code for the shortest retry delay in ms. The lock waits up to twice as long. */
export async function withQuorumLock<T>(
  { delay = '100', cleansUp = true, attempts = 500, nodes = 3 },
  use: (runner: VirtualRunner) => Promise<T>,
): Promise<T> {
  const file = join(makeTempFolder(), 'lock.mjs');
  writeFileSync(
    file,
    `import Redis from 'ioredis';
    export default ({ urls }) => {
      const servers = urls.map((url) => new Redis(url));
      const script = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
      const release = ({ key, token }) => Promise.all(servers.map((one) => one.eval(script, 1, key, token)));
      async function acquire(key, ttlMs) {
        const lock = { key, token: crypto.randomUUID() };
        for (let attempt = 0; attempt < ${attempts}; attempt += 1) {
          const votes = await Promise.all(servers.map((one) => one.set(key, lock.token, 'PX', ttlMs, 'NX')));
          if (votes.filter(Boolean).length > servers.length / 2) return lock;
          if (${cleansUp}) await release(lock);
          await new Promise((resolve) => setTimeout(resolve, (${delay}) * (1 + Math.random())));
        }
      }
      return { acquire, release };
    };`,
  );
  const options = { strategy: file, nodes: String(nodes) };
  const [strategy] = resolvePlan(options, await catalogueFor(options), 1).strategies;
  const runner = await VirtualRunner.open({ strategy, signal: new AbortController().signal });
  return use(runner).finally(() => runner.close());
}
