import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type Topology, LockbenchError } from '../contract/index.js';
import { allOrNone, runningServersOf, type RunningServers, type ServerHost, type ServerNeeds } from './host.js';
import { type BackendServers, type Processes, prefixesOf, type ServerSettings } from './backend-servers.js';
import type { NodeEndpoint } from './endpoint.js';
import { Fleet, type Member } from './fleet.js';
import { explainFailure, Preloads, verifyLoaded, type ShimNeeds } from './preload/preload.js';
import { ProcessControl, type ServerSlot } from './process-control.js';
import { rolesOf, sentinelRolesOf, startOrder, type Role } from './roles.js';
import { startServer, type ServerProcess, type ServerProgram, type ServerOptions } from './server-process.js';
import { openGuardian, type Guardian, makeRunFolder } from './guardian.js';

interface Started {
  readonly slot: ServerSlot;
  readonly server: ServerProcess;
}

export class ProcessHost implements ServerHost {
  readonly kind = 'process';
  readonly #pool = new ServerPool();
  readonly #preloads = new Preloads(this.#pool.folder);
  #provisions = 0;

  constructor(
    private readonly backend: BackendServers,
    private readonly processes: Processes,
    private readonly settings: ServerSettings,
  ) {}

  async provision(topology: Topology, needs: ServerNeeds = {}): Promise<RunningServers> {
    this.#provisions += 1;
    const provision = this.#provisions;
    const data = rolesOf(topology);
    const roles = [...data, ...sentinelRolesOf(topology)];
    const programs = await this.processes.programs(roles, this.#pool.folder, needs.peers);
    const started = new Map<Role, Started>();
    const controls: ProcessControl[] = [];
    try {
      let primary: NodeEndpoint | null = null;
      for (const group of startOrder(roles)) {
        const starting = group.map(async (role) => {
          const program = programs[roles.indexOf(role)]!;
          const slot = await this.#createSlot(provision, role, program, role.kind === 'sentinel' ? {} : needs, primary);
          return [role, { slot, server: await slot.start(null) }] as const;
        });
        const all = await allOrNone(starting, (up) => stopAll(up.map(([, { server }]) => server)));
        for (const [role, one] of all) started.set(role, one);
        primary ??= all[0]?.[1].server.endpoint ?? null;
      }
      const fleet = this.#fleetOf(data, started, controls);
      await this.backend.settle?.(fleet, true);
      if (needs.peers?.hasZones) await this.backend.leadFromFirst?.(fleet, needs.peers);
      const stop = (): Promise<void> => stopAll(controls);
      if (topology.kind !== 'sentinel') return await runningServersOf(fleet, stop, controls);
      const sentinels = this.#fleetOf(roles.slice(data.length), started, controls);
      const role = await this.backend.roleOf!(sentinels, fleet);
      const watch = { fleet: sentinels, controls: controls.slice(data.length), role };
      return await runningServersOf(fleet, stop, controls.slice(0, data.length), watch);
    } catch (error) {
      await stopAll(controls);
      await stopAll([...started.values()].map(({ server }) => server));
      throw error;
    }
  }

  close(): Promise<void> {
    return this.#pool.close();
  }

  #fleetOf(roles: readonly Role[], started: ReadonlyMap<Role, Started>, controls: ProcessControl[]): Fleet {
    const all = roles.map((role) => started.get(role)!);
    const members = all.map(({ server }, i): Member => ({
      ...roles[i]!,
      endpoint: server.endpoint,
      pid: server.pid,
    }));
    const fleet = new Fleet(members, prefixesOf(this.settings), this.processes.adminCommands);
    this.#pool.adopt(fleet);
    for (const [i, { slot, server }] of all.entries())
      controls.push(new ProcessControl(controls.length, slot, fleet, members[i]!, server));
    return fleet;
  }

  async #createSlot(
    provision: number,
    role: Role,
    program: ServerProgram,
    needs: ShimNeeds,
    primary: NodeEndpoint | null,
  ): Promise<ServerSlot> {
    const { name } = role;
    const folderName = `${provision}-${name.replaceAll(' ', '-')}`;
    const shims = await this.#preloads.prepare(folderName, needs);
    const start = (previousPort: number | null): Promise<ServerProcess> => {
      shims.clock?.starting();
      const port = previousPort ?? program.port;
      const options = { name, folderName, env: shims.env, primary, ...(port === undefined ? {} : { port }) };
      return this.#pool.start(
        (where) => startServer(program, { ...where, ...options }).catch((error: Error) => explainFailure(shims, error)),
        ({ pid }) => verifyLoaded(shims, name, pid),
      );
    };
    return {
      name,
      folder: join(this.#pool.folder, folderName),
      shims,
      persistent: this.settings.persistence !== 'none',
      identityFile: program.identityFile ?? null,
      start,
    };
  }
}

type Launch = (where: Pick<ServerOptions, 'dir' | 'guardian'>) => Promise<ServerProcess>;

class ServerPool {
  readonly folder = makeRunFolder();
  readonly #guardian: Guardian = openGuardian(this.folder, () => {
    for (const fleet of this.#fleets)
      fleet.reportIncident(
        "lockbench's cleanup process has exited. If lockbench is killed now, the servers that it started keep running",
      );
  });
  readonly #running = new Set<ServerProcess>();
  readonly #fleets = new Set<Fleet>();
  readonly #starts: Promise<unknown>[] = [];
  #closing: Promise<void> | null = null;

  start(launch: Launch, verify: (server: ServerProcess) => void): Promise<ServerProcess> {
    const starting = this.#start(launch, verify);
    this.#starts.push(starting);
    return starting;
  }

  #checkOpen(): void {
    if (this.#closing !== null)
      throw new LockbenchError(
        'SERVER_FAILED',
        'lockbench stopped a server, because the run ended while it was starting',
      );
  }

  async #start(launch: Launch, verify: (server: ServerProcess) => void): Promise<ServerProcess> {
    this.#checkOpen();
    const server = await launch({ dir: this.folder, guardian: this.#guardian });
    try {
      this.#checkOpen();
      verify(server);
    } catch (error) {
      await server.stop();
      throw error;
    }
    this.#running.add(server);
    void server.exited.then(() => this.#running.delete(server));
    return server;
  }

  /** Registers servers, so that `close` does not report their end as a crash. */
  adopt(fleet: Fleet): void {
    this.#fleets.add(fleet);
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    for (const fleet of this.#fleets) fleet.stopReporting();
    await stopAll(this.#running);
    // Waits for servers that are still starting, because they would write into the folder while it is being removed.
    await Promise.allSettled(this.#starts);
    // Asynchronous, because removing PostgreSQL's data can take seconds and must not block the event loop.
    await rm(this.folder, { recursive: true, force: true });
    await this.#guardian.close();
  }
}

async function stopAll(servers: Iterable<{ stop(): Promise<void> }>): Promise<void> {
  await Promise.all([...servers].map((server) => server.stop()));
}
