import type { BackendName, Topology } from '../contract/index.js';
import type { BackendServers, Processes } from './backend-servers.js';
import { ProcessHost } from './process-host.js';
import type { ServerProgram } from './server-process.js';
import { ServerHosts, type ServerSettings, type RunningServers } from '../backends/open-servers.js';

export const keyPrefix = 'lockbench:test:';

export interface PrivateServers {
  readonly servers: RunningServers;
  close(): Promise<void>;
}

/** Starts servers with custom settings. `change` gets the default start settings of a server, and returns new ones. */
export async function changedServers(
  backend: BackendServers,
  topology: Topology,
  change: (program: ServerProgram) => ServerProgram,
): Promise<PrivateServers> {
  const persistence = 'none';
  const found = backend.findProcesses(persistence) as Processes;
  const programs: Processes['programs'] = async (roles, folder) => (await found.programs(roles, folder)).map(change);
  const host = new ProcessHost(backend, { ...found, programs }, { kind: 'process', image: '', persistence, keyPrefix });
  try {
    return { servers: await host.provision(topology), close: () => host.close() };
  } catch (error) {
    await host.close();
    throw error;
  }
}

export async function privateServers(
  backend: BackendName,
  topology: Topology,
  settings: Partial<ServerSettings> = {},
): Promise<PrivateServers> {
  const defaults = { kind: 'auto', image: '', persistence: 'none', keyPrefix } as const;
  const hosts = new ServerHosts({ ...defaults, ...settings });
  try {
    const servers = await (await hosts.hostFor(backend)).provision(topology);
    return { servers, close: () => hosts.close() };
  } catch (error) {
    await hosts.close();
    throw error;
  }
}
