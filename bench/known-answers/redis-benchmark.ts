import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { privateServers } from '../../src/servers/private.testing.js';

/** Starts a Redis, and returns the rate of SET NX PX that `redis-benchmark` reaches there. */
export async function plainRateHz(clients: number, requests: number): Promise<number> {
  const own = await privateServers('redis', { kind: 'single', nodes: 1, replicas: 0 });
  try {
    const [{ port }] = own.servers.endpoints;
    const load = `-h 127.0.0.1 -p ${port} -c ${clients} -n ${requests} -r 100000000`;
    const words = `${load} --csv SET lock:__rand_int__ token NX PX 100`.split(' ');
    const { stdout } = await promisify(execFile)('redis-benchmark', words);
    const [, hz] = JSON.parse(`[${stdout.trim().split('\n').at(-1)}]`) as string[];
    return Number(hz);
  } finally {
    await own.close();
  }
}
