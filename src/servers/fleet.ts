import type { NodeEndpoint } from './endpoint.js';
import type { Reply } from '../contract/index.js';
import { isForbidden, unlessForbidden, type Admin, type AdminCommands, type ServerFacts } from './admin-commands.js';
import type { LeaseRules } from './lease-rules.js';
import type { Role } from './roles.js';

export const adminLimitMs = 2_000;
const silenceMs = 500;

export interface Member extends Role {
  readonly endpoint: NodeEndpoint;
  readonly pid: number | null;
}

export class Fleet {
  /** A sentence for each server process that has exited although lockbench did not end it. */
  readonly deaths: string[] = [];
  readonly #connections = new Map<Member, Promise<Admin>>();
  readonly #listeners = new Set<(text: string) => void>();
  #isStopping = false;

  constructor(
    readonly members: readonly Member[],
    private readonly keyPrefix: string | readonly string[],
    readonly adminCommands: AdminCommands,
  ) {}

  admin(member: Member): Promise<Admin> {
    let link = this.#connections.get(member);
    if (link !== undefined) return link;
    link = this.adminCommands.openAdmin(member.endpoint, adminLimitMs);
    this.#connections.set(member, link);
    link.then(
      (admin) =>
        admin.onLost(() => {
          this.#removeConnection(member, link);
          if (member.pid === null) this.reportIncident(`the connection to ${member.name} was lost`);
        }),
      () => this.#removeConnection(member, link),
    );
    return link;
  }

  /**
   * Closes the connection to a server, for example because the server was killed. The next call of `admin` opens a new
   * connection.
   */
  disconnect(member: Member): void {
    const link = this.#connections.get(member);
    this.#connections.delete(member);
    link?.then((admin) => admin.close()).catch(() => {});
  }

  async call(member: Member, name: string, ...args: readonly (string | number)[]): Promise<Reply> {
    return (await this.admin(member)).call(name, ...args);
  }

  /** Sends one command to a server on a new connection, and closes that connection afterwards. */
  async callSeparately(
    member: Member,
    limitMs: number,
    name: string,
    ...args: readonly (string | number)[]
  ): Promise<Reply> {
    const admin = await this.adminCommands.openAdmin(member.endpoint, limitMs);
    return admin.call(name, ...args).finally(() => admin.close());
  }

  async isAlive(member: Member): Promise<boolean> {
    return this.admin(member)
      .then((admin) => this.adminCommands.ping(admin))
      .then(
        () => true,
        () => false,
      );
  }

  async storesLock(member: Member, name: string, token: string | null): Promise<boolean> {
    return this.adminCommands.storesLock(name, token, await this.admin(member));
  }

  facts(): Promise<readonly ServerFacts[]> {
    return Promise.all(this.members.map((member) => this.#factsOf(member)));
  }

  /** Returns each server's limits for lease durations. Skips servers that have no limits or forbid reading them. */
  async leaseRules(): Promise<readonly LeaseRules[]> {
    const { leaseRules } = this.adminCommands;
    if (leaseRules === undefined) return [];
    const each = await Promise.all(this.members.map((member) => unlessForbidden(this.admin(member).then(leaseRules))));
    return each.filter((rules) => rules !== null);
  }

  cpuMs(): Promise<readonly number[]> {
    const cpuMsOf = async (member: Member): Promise<number> => this.adminCommands.cpuMs(await this.admin(member));
    return Promise.all(this.members.map((member) => cpuMsOf(member).catch(() => NaN)));
  }

  /**
   * Returns the keys that this run has left on the servers. Ignores servers that do not answer. Rejects with
   * NO_PERMISSION if a server does not allow the search.
   */
  async keysLeft(under = ''): Promise<readonly string[]> {
    const found = await this.#forEachPrefix((prefix, admin) => this.adminCommands.keysWith(prefix + under, admin));
    const refusal = refusalIn(found);
    if (refusal !== null) throw refusal;
    return [...new Set(found.flatMap((one) => (one.status === 'fulfilled' ? one.value : [])))];
  }

  async unreachable(): Promise<readonly string[]> {
    const masters = this.#initialMasters();
    const alive = await Promise.all(masters.map((member) => this.isAlive(member)));
    return masters.filter((_, i) => !alive[i]).map((member) => member.name);
  }

  /**
   * Returns the names of the servers that do not answer a ping in time. Replicas are not checked.
   * Each ping uses its own connection, so that a timeout cannot close a shared one.
   */
  async silent(): Promise<readonly string[]> {
    const ask = async ({ endpoint }: Member): Promise<unknown> => {
      const admin = await this.adminCommands.openAdmin(endpoint, silenceMs);
      return this.adminCommands.ping(admin).finally(() => admin.close());
    };
    const masters = this.#initialMasters();
    const answers = await Promise.allSettled(masters.map(ask));
    // A permission error or "too many connections" still proves that the server is responding.
    const isSilent = (answer: PromiseSettledResult<unknown>): boolean =>
      answer.status === 'rejected' &&
      !isForbidden(answer.reason) &&
      !/too many|max number/i.test(String(answer.reason));
    return masters.filter((_, at) => isSilent(answers[at]!)).map(({ name }) => name);
  }

  /** Returns whether any server completes a request that needs a majority. The role that a server reports can be old. */
  hasQuorum(limitMs: number): Promise<boolean> {
    const [prefix] = [this.keyPrefix].flat();
    const answers = this.members.map(async ({ endpoint }) => {
      const admin = await this.adminCommands.openAdmin(endpoint, limitMs);
      try {
        await this.adminCommands.askQuorum?.(`${prefix}quorum`, admin);
      } catch (error) {
        if (!isForbidden(error)) throw error;
      } finally {
        admin.close();
      }
      return true;
    });
    return Promise.any(answers).catch(() => false);
  }

  /** Returns the index of the server that leads the cluster, or null if there is no leader. */
  async leader(): Promise<number | null> {
    const { leads } = this.adminCommands;
    if (leads === undefined) return null;
    const answers = this.members.map(async (member, i) => {
      if (await leads(await this.admin(member))) return i;
      throw new Error(`${member.name} is not the leader`);
    });
    // Takes the first positive answer. Waiting for all answers could hang on a frozen server.
    return Promise.any(answers).catch(() => null);
  }

  /**
   * Deletes the keys that this benchmark run has written. Returns the error if a server forbids this, otherwise null.
   */
  async removeKeys(): Promise<Error | null> {
    return refusalIn(await this.#forEachPrefix((prefix, admin) => this.adminCommands.removeKeysWith(prefix, admin)));
  }

  /** Calls `use` for each key prefix of the run on each master. */
  async #forEachPrefix<T>(use: (prefix: string, admin: Admin) => Promise<T>): Promise<PromiseSettledResult<T>[]> {
    const prefixes = [this.keyPrefix].flat();
    const masters = await this.#currentMasters();
    return Promise.allSettled(
      masters.flatMap((member) => prefixes.map(async (prefix) => use(prefix, await this.admin(member)))),
    );
  }

  onIncident(listener: (text: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Call this function before you stop the servers, so that their lost connections are not reported as problems. */
  stopReporting(): void {
    this.#isStopping = true;
  }

  reportDeath(text: string): void {
    this.deaths.push(`${text}, although no fault was aimed at it`);
    this.reportIncident(text);
  }

  reportIncident(text: string): void {
    if (!this.#isStopping) for (const listener of this.#listeners) listener(text);
  }

  close(): void {
    this.stopReporting();
    for (const link of this.#connections.values()) link.then((admin) => admin.close()).catch(() => {});
    this.#connections.clear();
  }

  #removeConnection(member: Member, link: Promise<Admin>): void {
    if (this.#connections.get(member) === link) this.#connections.delete(member);
  }

  /**
   * Returns the servers that are masters now. After a failover, this is the promoted replica and not the old primary.
   */
  async #currentMasters(): Promise<readonly Member[]> {
    if (this.members.every((member) => member.kind === 'master')) return this.members;
    const roles = await Promise.allSettled(this.members.map((member) => this.call(member, 'ROLE')));
    const current = this.members.filter((_, i) => {
      const role = roles[i];
      return role?.status === 'fulfilled' && Array.isArray(role.value) && role.value[0] === 'master';
    });
    return current.length > 0 ? current : this.#initialMasters();
  }

  #initialMasters(): readonly Member[] {
    return this.members.filter((member) => member.kind === 'master');
  }

  async #factsOf(member: Member): Promise<ServerFacts> {
    return { name: member.name, ...(await this.adminCommands.facts(await this.admin(member))) };
  }
}

function refusalIn(results: readonly PromiseSettledResult<unknown>[]): Error | null {
  return results.map((one): unknown => (one.status === 'rejected' ? one.reason : null)).find(isForbidden) ?? null;
}
