/**
 * Chooses the servers of a run. If the user gives server addresses, lockbench uses these servers. Otherwise, it starts
 * servers as local processes, or in Docker containers if no server program is installed.
 */
import { LockbenchError, type BackendName, type StrategyPlan, type Topology } from '../contract/index.js';
import type { ServerSettings } from '../servers/backend-servers.js';
import type { ServerHost } from '../servers/host.js';
import { withAlternatives } from '../servers/program-binary.js';
import { backends } from './registry.js';

export type { ServerControl } from '../servers/host.js';
export type { Disturbances } from '../servers/admin-commands.js';
export type { RunningServers, ServerHost, ServerNeeds } from '../servers/host.js';
export type { Callers, Peers, ServerSettings } from '../servers/backend-servers.js';
export type { ShimNeeds } from '../servers/preload/preload.js';

/**
 * Prepares the servers of one backend, but does not start them yet. Rejects with NO_REDIS or NO_SERVER if there is
 * neither a server program nor Docker.
 */
export async function openServers(name: BackendName, settings: ServerSettings): Promise<ServerHost> {
  const { kind, persistence } = settings;
  if (settings.keyPrefix === '')
    throw new LockbenchError(
      'BAD_ARGUMENT',
      '--key-prefix must not be empty, because an empty prefix matches every key on the server',
    );
  const backend = await backends[name].servers();
  const { external = {} } = settings;
  const endpoints = external[name] ?? [];
  if (endpoints.length > 0) {
    const { ExternalHost } = await import('../servers/external-host.js');
    return new ExternalHost(backend, endpoints, settings);
  }
  if (kind === 'external' && Object.values(external).every((given) => given.length === 0))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--servers external also needs the option ${backend.option}`,
      `List the addresses of your servers: ${backend.option} host:port,host:port,...`,
    );
  if (kind === 'container') await requireContainers();
  else {
    const found = backend.findProcesses(persistence);
    if (!('missing' in found)) {
      const { ProcessHost } = await import('../servers/process-host.js');
      return new ProcessHost(backend, found, settings);
    }
    const advice = kind === 'process' ? onlyProcesses : await alternativesAdvice(backend.option);
    if (advice !== null) throw withAlternatives(backend.unavailable(found.missing), advice);
  }
  const { ContainerHost } = await import('../servers/container-host.js');
  return new ContainerHost(backend, backend.containers(settings), settings);
}

const onlyProcesses =
  'Docker is no alternative here: simulations, scorecards, faults that stop a server, --zones and --servers process need the program itself.';

/** Says how else a benchmark can get servers. Returns null if containers are available. */
async function alternativesAdvice(addressOption: string): Promise<string | null> {
  const obstacle = await (await import('../servers/docker-engine.js')).containerObstacle();
  if (obstacle === null) return null;
  return (
    `A benchmark can also use servers that are already running: pass their addresses to ${addressOption}.\n` +
    `It could use containers too, but ${obstacle.reason}. ${obstacle.remedy}`
  );
}

async function requireContainers(): Promise<void> {
  const obstacle = await (await import('../servers/docker-engine.js')).containerObstacle();
  if (obstacle === null) return;
  throw new LockbenchError(
    'NO_SERVER',
    `--servers container is set, but lockbench cannot start containers: ${obstacle.reason}`,
    `${obstacle.remedy}\nOr remove --servers container, to run the servers as local processes.`,
  );
}

/** Returns how lockbench would start its own servers of a backend, and starts none. Rejects if it cannot start them. */
export async function hostKindOf(name: BackendName, kind: ServerSettings['kind']): Promise<ServerHost['kind']> {
  const own = kind === 'external' ? 'auto' : kind;
  const host = await openServers(name, { kind: own, image: '', persistence: 'none', keyPrefix: 'lockbench:' });
  await host.close();
  return host.kind;
}

export function persistenceFor(
  name: BackendName,
  { persistence, postgresPersistence = persistence }: Pick<ServerSettings, 'persistence' | 'postgresPersistence'>,
): ServerSettings['persistence'] {
  return name === 'postgres' ? postgresPersistence : persistence;
}

type DesignWithServers = Pick<StrategyPlan, 'backend'> & { readonly topology: Topology };

/** Provides the servers for a benchmark run. Each backend, such as Redis or etcd, is set up on first use. */
export class ServerHosts {
  readonly #open = new Map<BackendName, Promise<ServerHost>>();

  constructor(private readonly settings: ServerSettings) {}

  /** Returns the `ServerHost` that provides the servers of a backend, such as Redis. Creates it on the first call. */
  hostFor(name: BackendName): Promise<ServerHost> {
    const settings = { ...this.settings, persistence: persistenceFor(name, this.settings) };
    return this.#open.getOrInsertComputed(name, () => openServers(name, settings));
  }

  /** Returns whether the user has given addresses of running servers for this backend. */
  isExternal(name: BackendName): boolean {
    return (this.settings.external?.[name] ?? []).length > 0;
  }

  /**
   * Sets up the backends that the given locks need, so that a missing server program is reported before the benchmark
   * starts.
   */
  async all(designs: readonly DesignWithServers[]): Promise<readonly ServerHost[]> {
    const names = designs.filter(({ topology }) => topology.kind !== 'none').map(({ backend }) => backend);
    return Promise.all([...new Set(names)].map((backend) => this.hostFor(backend)));
  }

  /** Stops all servers that lockbench has started, and removes their temporary files. May be called twice. */
  async close(): Promise<void> {
    await Promise.all(
      [...this.#open.values()].map((opening) =>
        opening.then(
          (host) => host.close(),
          () => {},
        ),
      ),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
