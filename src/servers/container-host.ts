/** Starts servers in Docker containers. The library testcontainers removes the containers even if lockbench crashes. */
import type { StartedNetwork, StartedTestContainer, GenericContainer } from 'testcontainers';
import { errorText } from '../base/error-text.js';
import { importPackage } from '../base/packages.js';
import { LockbenchError, type Topology } from '../contract/index.js';
import { allOrNone, runningServersOf, type RunningServers, type ServerHost } from './host.js';
import {
  hostNameOf,
  type BackendServers,
  type Containers,
  prefixesOf,
  type ServerSettings,
} from './backend-servers.js';
import { Fleet, type Member } from './fleet.js';
import { withAlternatives } from './program-binary.js';
import { rolesOf, startOrder, type Role } from './roles.js';
import { rememberPassword } from '../base/passwords.js';

const startLimitMs = 120_000;

export class ContainerHost implements ServerHost {
  readonly kind = 'container';
  readonly #pool = new ContainerPool();

  constructor(
    private readonly backend: BackendServers,
    private readonly containers: Containers,
    private readonly settings: ServerSettings,
  ) {}

  async provision(topology: Topology): Promise<RunningServers> {
    this.#refuseUnsupported(topology);
    const { adminCommands, port: containerPort, login } = this.containers;
    rememberPassword(login?.password);
    const roles = rolesOf(topology);
    const started: StartedTestContainer[] = [];
    await this.#pool.open();
    const network = roles.length > 1 ? await this.#pool.network() : null;
    const stop = async (): Promise<void> => {
      await this.#pool.stop(started);
      if (network !== null) await this.#pool.remove(network);
    };
    try {
      for (const group of startOrder(roles)) {
        const starting = group.map((role) => this.#start(role, roles, network));
        started.push(...(await allOrNone(starting, (up) => this.#pool.stop(up))));
      }
      const members = started.map((container, i): Member => {
        const [host, port] = [container.getHost(), container.getMappedPort(containerPort)];
        return { ...roles[i]!, endpoint: { host, port, tls: false, ...login }, pid: null };
      });
      const fleet = new Fleet(members, prefixesOf(this.settings), adminCommands);
      await this.backend.settle?.(fleet, true);
      const running = await runningServersOf(fleet, stop);
      return { ...running, servers: running.servers.map((server) => ({ ...server, isInContainer: true })) };
    } catch (error) {
      await stop();
      throw error;
    }
  }

  close(): Promise<void> {
    return this.#pool.close();
  }

  /** Sentinel and Redis Cluster would announce container-internal addresses, which clients cannot reach. */
  #refuseUnsupported({ kind, replicas }: Topology): void {
    const names: Partial<Record<Topology['kind'], string>> = {
      sentinel: 'Redis Sentinel',
      'redis-cluster': 'a Redis Cluster',
      ...(replicas > 0 && this.containers.lacksReplicas === true && { [kind]: 'replicas of this server' }),
    };
    if (names[kind] === undefined) return;
    const reason = `lockbench cannot start ${names[kind]} in containers`;
    const found = this.backend.findProcesses(this.settings.persistence);
    if ('missing' in found)
      throw withAlternatives(this.backend.unavailable(found.missing), `Docker is no alternative here: ${reason}.`);
    throw new LockbenchError('BAD_PLAN', reason, 'Remove --servers container, to run the servers as local processes.');
  }

  async #start(role: Role, roles: readonly Role[], network: StartedNetwork | null): Promise<StartedTestContainer> {
    const { GenericContainer, Wait } = await testcontainers();
    const { image, otherImage, port, container: optionsOf } = this.containers;
    const { command, environment, readyLine } = optionsOf(role, roles);
    const container = new GenericContainer(image)
      .withExposedPorts(port)
      .withWaitStrategy(readyLine === undefined ? Wait.forListeningPorts() : Wait.forLogMessage(...readyLine))
      .withStartupTimeout(startLimitMs);
    if (command !== undefined) container.withCommand([...command]);
    if (environment !== undefined) container.withEnvironment({ ...environment });
    if (network !== null) container.withNetwork(network).withNetworkAliases(hostNameOf(role));
    return this.#pool.start(container, { name: role.name, image, another: otherImage });
  }
}

const testcontainers = (): Promise<typeof import('testcontainers')> => importPackage('testcontainers');

/** Runs a request to Docker. Its failure is a problem of this machine, and not a bug in lockbench. */
async function askDocker<T>(action: string, hint: string, request: () => Promise<T>): Promise<T> {
  try {
    return await request();
  } catch (cause) {
    throw new LockbenchError('SERVER_FAILED', `cannot ${action}: ${errorText(cause).trim()}`, hint, { cause });
  }
}

class ContainerPool {
  readonly #running = new Set<StartedTestContainer>();
  readonly #networks = new Set<StartedNetwork>();
  #closed = false;

  /** Connects to Docker, and starts the reaper. testcontainers would do both later, but not say which one failed. */
  async open(): Promise<void> {
    const { getContainerRuntimeClient, getReaper } = await testcontainers();
    const client = await askDocker('use Docker', 'To see the problem, run: docker info', getContainerRuntimeClient);
    await askDocker(
      'start the container testcontainers/ryuk, which removes the other containers after a crash',
      'To run without it, set TESTCONTAINERS_RYUK_DISABLED=true. Containers then stay behind if lockbench is killed.',
      () => getReaper(client),
    );
  }

  async network(): Promise<StartedNetwork> {
    const { Network } = await testcontainers();
    const hint = 'To list the existing networks, run: docker network ls';
    const network = await askDocker('create a Docker network', hint, () => new Network().start());
    this.#networks.add(network);
    return network;
  }

  /** Removes a network as soon as its servers have stopped, because Docker has addresses for only about 30 networks. */
  async remove(network: StartedNetwork): Promise<void> {
    if (this.#networks.delete(network)) await network.stop().catch(() => {});
  }

  async start(
    container: GenericContainer,
    { name, image, another }: { readonly name: string; readonly image: string; readonly another: string },
  ): Promise<StartedTestContainer> {
    const started = await askDocker(
      `start a container for ${name} from the image ${image}`,
      `To see the problem, run: docker run --rm ${image}\n${another}.`,
      () => container.start(),
    );
    this.#running.add(started);
    if (this.#closed) await this.stop([started]);
    return started;
  }

  async stop(containers: readonly StartedTestContainer[]): Promise<void> {
    await Promise.all(
      containers.map(async (container) => {
        if (this.#running.delete(container)) await container.stop({ remove: true, removeVolumes: true });
      }),
    );
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.stop([...this.#running]);
    for (const network of this.#networks) await this.remove(network);
  }
}
