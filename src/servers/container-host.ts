/** Starts servers in Docker containers. The library testcontainers removes the containers even if lockbench crashes. */
import type { StartedNetwork, StartedTestContainer, GenericContainer } from 'testcontainers';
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
    if (topology.kind === 'sentinel') throw notInContainers('Redis Sentinel');
    if (topology.kind === 'redis-cluster') throw notInContainers('a Redis Cluster');
    const { adminCommands, port: containerPort, login } = this.containers;
    rememberPassword(login?.password);
    const roles = rolesOf(topology);
    const started: StartedTestContainer[] = [];
    try {
      const network = roles.length > 1 ? await this.#pool.network() : null;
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
      return await runningServersOf(fleet, () => this.#pool.stop(started));
    } catch (error) {
      await this.#pool.stop(started);
      throw error;
    }
  }

  close(): Promise<void> {
    return this.#pool.close();
  }

  async #start(role: Role, roles: readonly Role[], network: StartedNetwork | null): Promise<StartedTestContainer> {
    const { GenericContainer, Wait } = await importPackage<typeof import('testcontainers')>('testcontainers');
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

/**
 * Creates the error that Redis Sentinel and Redis Cluster are not supported in containers. They would announce
 * container-internal addresses, which clients cannot reach.
 */
function notInContainers(what: string): LockbenchError {
  return new LockbenchError(
    'BAD_PLAN',
    `lockbench cannot start ${what} in containers`,
    'Use --servers process. Or start the servers yourself, and list them in --redis. docker-compose.yml has an ' +
      'example.',
  );
}

class ContainerPool {
  readonly #running = new Set<StartedTestContainer>();
  readonly #networks = new Set<StartedNetwork>();
  #closed = false;

  async network(): Promise<StartedNetwork> {
    const { Network } = await importPackage<typeof import('testcontainers')>('testcontainers');
    const network = await new Network().start();
    this.#networks.add(network);
    return network;
  }

  async start(
    container: GenericContainer,
    { name, image, another }: { readonly name: string; readonly image: string; readonly another: string },
  ): Promise<StartedTestContainer> {
    try {
      const started = await container.start();
      this.#running.add(started);
      if (this.#closed) await this.stop([started]);
      return started;
    } catch (error) {
      throw new LockbenchError(
        'SERVER_FAILED',
        `cannot start a container for ${name} from the image ${image}: ${(error as Error).message}`,
        `To see the problem, run: docker run --rm ${image}\n${another}. If Docker cannot download the image ` +
          'testcontainers/ryuk, set TESTCONTAINERS_RYUK_DISABLED=true.',
        { cause: error },
      );
    }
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
    for (const network of this.#networks) await network.stop().catch(() => {});
    this.#networks.clear();
  }
}
