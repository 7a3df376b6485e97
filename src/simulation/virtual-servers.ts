/** Starts Redis servers whose clocks belong to the simulation. */
import { ServerHosts } from '../backends/servers.js';
import type { ClockFile } from '../backends/shared/preload/clock.js';
import { LockbenchError } from '../contract/index.js';

export interface VirtualServer {
  readonly host: string;
  readonly port: number;
  /** File that sets the clock of the server. */
  readonly clockFile: ClockFile;
}

export interface VirtualServers {
  readonly servers: readonly VirtualServer[];
  readonly pids: readonly number[];
  readonly redisVersion: string;
  close(): Promise<void>;
}

export async function startVirtualServers(nodes: number): Promise<VirtualServers> {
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
    const running = await (await hosts.hostFor('redis')).provision(independent, { clockShim: true });
    const servers = running.controls.map(({ endpoint: { host, port }, clockFile }) => {
      if (clockFile !== null) return { host, port, clockFile };
      throw new LockbenchError('SERVER_FAILED', 'lockbench cannot change the clock of this server');
    });
    return {
      servers,
      pids: running.pids.filter((pid) => pid !== null),
      redisVersion: running.servers[0]?.version ?? 'unknown',
      close: () => hosts.close(),
    };
  } catch (error) {
    await hosts.close();
    throw error;
  }
}
