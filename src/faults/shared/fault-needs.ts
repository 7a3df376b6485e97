import { LockbenchError, type Fault, type Plan, type BackendName, type Persistence } from '../../contract/index.js';
import { commandLine } from '../../base/command-line.js';
import { choosePlugins } from '../../user-code/plugins.js';
import type { RunningServers, ServerHost, ShimNeeds } from '../../backends/open-servers.js';
import { backends } from '../../backends/registry.js';

export async function faultsOf({ faults }: Plan): Promise<readonly Fault[]> {
  const names = faults.map(({ name }) => name);
  const found = await choosePlugins<Fault>('fault', names);
  return found.filter(({ name }) => names.includes(name));
}

export function shimsFor(faults: readonly Fault[]): ShimNeeds {
  return {
    clockShim: faults.some(({ needs }) => needs.clockShim === true),
    fsyncShim: faults.some(({ needs }) => needs.fsyncShim === true),
  };
}

/**
 * Throws if zones or a fault need local server processes, but the run uses containers or external servers. With `--servers
 * auto`, the kind of server is chosen late, so call this function after that choice.
 */
export function refuseForeignServers(hosts: readonly ServerHost[], faults: readonly Fault[], hasZones = false): void {
  const fault = faults.find(({ needs }) => needs.ownServers === true);
  const host = hosts.find(({ kind }) => kind !== 'process');
  if ((fault === undefined && !hasZones) || host === undefined) return;
  throw new LockbenchError(
    'BAD_PLAN',
    `${fault === undefined ? '--zones' : `the fault ${fault.name}`} works only with servers that lockbench starts as local processes, but this run uses ${host.kind === 'container' ? 'containers' : 'external servers'}`,
    `Install the server on this machine, for example redis-server. To see which servers lockbench finds: ${commandLine('doctor')}`,
  );
}

/**
 * Returns an error if a fault ends PostgreSQL sessions and a connection pooler shares these sessions among clients.
 * Call this after connecting, because lockbench cannot detect a pooler from its address.
 */
export function sharedSessionsError(
  servers: readonly Pick<RunningServers, 'endpoints'>[],
  faults: readonly Fault[],
): LockbenchError | null {
  const fault = faults.find(({ needs }) => needs.ownSessions === true);
  const pooler = servers.flatMap(({ endpoints }) => endpoints).find(({ sharesSessions }) => sharesSessions === true);
  if (fault === undefined || pooler === undefined) return null;
  return new LockbenchError(
    'BAD_PLAN',
    `the fault ${fault.name} ends the PostgreSQL sessions of one client, but behind the connection pooler ${pooler.host}:${pooler.port} other clients use the same sessions`,
    'Connect to PostgreSQL directly, or use session pooling. Or use the fault pause-before-write, which only stalls the client.',
  );
}

/**
 * Returns how a server saves its data to disk. The option `--persistence` applies only to Redis and compatible servers,
 * because etcd and ZooKeeper always write all data to disk.
 */
export function persistenceOf(backend: BackendName, planned: Persistence): Persistence {
  return backends[backend].alwaysWritesToDisk === true ? 'always' : planned;
}
