/**
 * Connects to the user's own servers instead of starting new ones. This code must never change their settings, and may
 * delete only the keys of this benchmark run.
 */
import { LockbenchError, type Topology } from '../contract/index.js';
import { formatSettingMs } from '../base/units.js';
import { unlessForbidden } from './admin-commands.js';
import { type BackendServers, prefixesOf, type ServerSettings } from './backend-servers.js';
import { remoteControl, runningServersOf, type RunningServers, type ServerHost } from './host.js';
import { watchDisturbances } from './disturbances.js';
import { type NodeEndpoint, rememberPasswords } from './endpoint.js';
import { adminLimitMs, Fleet, type Member } from './fleet.js';
import { rolesOf, sentinelRolesOf } from './roles.js';

export class ExternalHost implements ServerHost {
  readonly kind = 'external';
  readonly #provisioned = new Set<RunningServers>();
  readonly #otherRuns;
  readonly #notes = new Set<string>();

  constructor(
    private readonly backend: BackendServers,
    private readonly endpoints: readonly NodeEndpoint[],
    private readonly settings: ServerSettings,
  ) {
    rememberPasswords(endpoints);
    this.#otherRuns = backend.watchOtherRuns?.(settings) ?? null;
  }

  async provision(topology: Topology): Promise<RunningServers> {
    const { backend, endpoints } = this;
    const settings = { ...this.settings, note: (text: string) => this.#note(text) };
    const data = rolesOf(topology);
    const roles = [...data, ...sentinelRolesOf(topology)];
    if (endpoints.length < roles.length)
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `${backend.option} lists only ${endpoints.length} of the ${roles.length} servers that this run needs: ` +
          `${roles.map((role) => role.name).join(', ')}`,
        'List all servers in this order, or use fewer servers with --nodes or --replicas.',
      );
    const members = await Promise.all(
      roles.map(async (role, i): Promise<Member> => {
        const endpoint = endpoints[i]!;
        return { ...role, endpoint: (await backend.inspect?.(endpoint, settings)) ?? endpoint, pid: null };
      }),
    );
    const fleetOf = (some: readonly Member[]): Fleet => new Fleet(some, prefixesOf(settings), backend.adminCommands);
    const [fleet, sentinels] = [fleetOf(members.slice(0, data.length)), fleetOf(members.slice(data.length))];
    try {
      // Connects to one server after the other, so that the error names the first server that does not answer.
      for (const member of fleet.members) await fleet.admin(member);
      await backend.verify?.(fleet, sentinels, settings);
      if (this.#otherRuns !== null) await this.#otherRuns.join(fleet);
      else if (this.#provisioned.size === 0) await this.#noteOtherRun(fleet);
      await backend.settle?.(fleet, false);
      const watch =
        topology.kind === 'sentinel'
          ? {
              fleet: sentinels,
              controls: sentinels.members.map((member, i) => remoteControl(sentinels, member, data.length + i)),
              role: await backend.roleOf!(sentinels, fleet),
            }
          : null;
      const disturbances = await watchDisturbances(fleet, settings.keyPrefix);
      const stop = async (): Promise<void> => {
        // Stops the data-loss watcher before deleting the keys. Otherwise, the watcher would recreate its test key.
        await disturbances();
        await this.#removeKeys(fleet);
      };
      const provisioned = await runningServersOf(fleet, stop, undefined, watch, disturbances).catch(
        async (error: unknown) => {
          await stop();
          throw error;
        },
      );
      this.#provisioned.add(provisioned);
      this.#noteLease(provisioned);
      return provisioned;
    } catch (error) {
      fleet.close();
      sentinels.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#provisioned].map((provisioned) => provisioned.stop()));
    this.#otherRuns?.close();
  }

  /** Shows each message only once, because a run can connect to the same servers several times. */
  #note(text: string): void {
    if (!this.#notes.has(text)) this.settings.note?.(text);
    this.#notes.add(text);
  }

  #noteLease(servers: RunningServers): void {
    const ttlMs = this.settings.clients?.ttlMs;
    if (ttlMs === undefined) return;
    const { grantedMs, longestMs } = servers.leaseFor(ttlMs);
    if (grantedMs === ttlMs) return;
    this.#note(
      `the servers in ${this.backend.option} grant a lease of ${formatSettingMs(grantedMs)} instead of --ttl ` +
        `${formatSettingMs(ttlMs)}, so a crashed holder blocks its lock for up to ${formatSettingMs(longestMs)}. ` +
        'The checks allow for this',
    );
  }

  async #removeKeys(fleet: Fleet): Promise<void> {
    const refusal = await fleet.removeKeys();
    if (refusal === null) return;
    const isUnchecked = (await unlessForbidden(fleet.keysLeft())) === null;
    this.#note(
      `lockbench could not finish its clean-up on the servers in ${this.backend.option}` +
        `${isUnchecked ? ', and did not check whether the locks left keys behind' : ''}: ${refusal.message}. ` +
        `Data whose names begin with ${this.settings.keyPrefix} may remain there`,
    );
  }

  /**
   * Warns if another lockbench process holds locks on the servers. The warning also appears if that process was killed
   * recently, because its locks still exist.
   */
  async #noteOtherRun({ members, adminCommands }: Fleet): Promise<void> {
    const { sharedKeyPrefixes = [], note } = this.settings;
    const [first] = members;
    if (note === undefined || first === undefined) return;
    const admin = await adminCommands.openAdmin(first.endpoint, adminLimitMs);
    const searches = sharedKeyPrefixes.map((prefix) => adminCommands.keysWith(prefix, admin));
    const held = await unlessForbidden(Promise.all(searches)).finally(() => admin.close());
    if (held !== null && held.flat().length > 0)
      this.#note(
        `another run of lockbench uses the servers in ${this.backend.option}, or has just stopped using them. It ` +
          'may slow down this run',
      );
  }
}
