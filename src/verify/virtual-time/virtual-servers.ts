/** Starts the Redis servers of a simulation. */
import { ServerHosts } from '../../backends/open-servers.js';
import type { ClockFile } from '../../servers/preload/clock.js';
import { clockShimAvailable } from '../../servers/preload/clock.js';
import { LockbenchError } from '../../contract/index.js';

export interface VirtualServer {
  readonly host: string;
  readonly port: number;
  readonly pid: number;
  /**
   * The file through which lockbench sets the server's clock. Null if the server runs without a preloaded clock
   * library.
   */
  readonly clockFile: ClockFile | null;
}

export interface VirtualServers {
  readonly servers: readonly VirtualServer[];
  readonly pids: readonly number[];
  readonly redisVersion: string;
  close(): Promise<void>;
}

/**
 * @param hasPreloadedClock If true, starts the servers with a preloaded library that lets lockbench set their clock.
 */
export async function startVirtualServers(nodes: number, hasPreloadedClock = false): Promise<VirtualServers> {
  const hosts = new ServerHosts({
    kind: 'process',
    image: '',
    persistence: 'none',
    keyPrefix: 'simulation:',
    note: () => {},
    otherKeyPrefixes: [],
    sharedKeyPrefixes: [],
  });
  try {
    const independent = { kind: nodes === 1 ? 'single' : 'quorum', nodes, replicas: 0 } as const;
    const running = await (await hosts.hostFor('redis')).provision(independent, { clockShim: hasPreloadedClock });
    const servers = running.controls.map(({ endpoint: { host, port }, pid, clockFile }) => {
      if (pid === null) throw new LockbenchError('INTERNAL', 'a server of the simulation has no process');
      return { host, port, pid, clockFile };
    });
    const redisVersion = running.servers[0]?.version ?? 'unknown';
    const version = Number(/\d+\.\d+/.exec(redisVersion)?.[0]);
    if (version < 7 && !hasPreloadedClock) {
      if (version < 6.2 || !clockShimAvailable().available) throw tooOld(redisVersion);
      await hosts.close();
      return await startVirtualServers(nodes, true);
    }
    return {
      servers,
      pids: servers.map(({ pid }) => pid),
      redisVersion,
      close: () => hosts.close(),
    };
  } catch (error) {
    await hosts.close();
    throw error;
  }
}

function tooOld(version: string): LockbenchError {
  return new LockbenchError(
    'SERVER_FAILED',
    `the simulated clock needs Redis 7 or newer, or Valkey, but this server is ${version}`,
    'Install a newer one, and set BENCH_REDIS_SERVER=/path/to/redis-server if it is not the first one on your PATH.',
  );
}
