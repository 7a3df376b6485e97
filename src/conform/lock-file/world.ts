/** The surroundings of a test of a user's lock: clients in processes of their own, and the servers of the lock. */
import { fileURLToPath } from 'node:url';
import type { LockTest } from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import { serverUrl } from '../../base/lock-file.js';
import { serverVariables } from '../../base/server-variables.js';
import { formatMs } from '../../base/units.js';
import { startRelay, type Relay } from '../../faults/relay/relay.js';
import { ClientProcess } from '../../preflight/client-process.js';
import type { CaseServer, CaseServers } from '../case-servers.js';
import type { Contestant } from '../types.js';
import { ensure, NotApplicable, Undecided } from '../verify.js';

/** TTL in ms of locks that must not expire while a test uses them. */
export const longTtlMs = 10_000;
/** A client that has not got a free lock after this time in ms will never get it, unless the key expires later. */
const patienceMs = 8_000;
const pollMs = 10;

const fastClock = fileURLToPath(new URL('./fast-clock.js', import.meta.url));

export class JobWorld {
  readonly #clients: ClientProcess[] = [];
  readonly #relays: Relay[] = [];
  #keys = 0;

  constructor(
    private readonly contestant: Contestant,
    private readonly lab: CaseServers,
    /** Result of the test with real jobs. */
    readonly test: LockTest,
  ) {}

  /** The servers that store locks, without replicas. */
  get masters(): readonly CaseServer[] {
    this.ensureServers();
    return this.#masters;
  }

  get #masters(): readonly CaseServer[] {
    return this.lab.servers.filter(({ kind }) => kind === 'master');
  }

  /** Throws if the lock does not use all of its servers, because their failures then show nothing. */
  ensureServers(): void {
    const { usedServers, keyParts } = this.test;
    if (usedServers === null ? keyParts === null : usedServers.length === 0)
      throw new Undecided('this lock does not use the servers that lockbench has given to it');
    if (usedServers !== null && usedServers.length < this.#masters.length)
      throw new Undecided('this lock does not use all servers that lockbench has given to it');
  }

  /** True if the lock is a program in another language. */
  get isProgram(): boolean {
    return this.contestant.file!.startsWith('exec:');
  }

  /** Like `masters`, for tests in which some of the servers fail. */
  get quorumServers(): readonly CaseServer[] {
    if (this.contestant.topology.kind !== 'quorum' || this.contestant.topology.nodes < 3)
      throw new NotApplicable('this test needs a lock on at least 3 independent servers (--nodes 3)');
    return this.masters;
  }

  ensureControl(): void {
    if (!this.lab.control)
      throw new NotApplicable('this test must stop servers, and that works only with --servers process');
  }

  key(): string {
    return `conform:${(this.#keys += 1)}`;
  }

  /** Starts a client, and lets it get a first lock, so that it is connected. */
  async client(
    options: { readonly through?: readonly Relay[]; readonly clockAheadMs?: number } = {},
  ): Promise<ClientProcess> {
    const { clockAheadMs } = options;
    const through: readonly (Relay | CaseServer)[] = options.through ?? this.lab.servers;
    const { file, env, topology } = this.contestant;
    const urls = through.map(({ endpoint }) => serverUrl(endpoint));
    const variables = serverVariables(env!, topology, urls);
    const setup =
      clockAheadMs === undefined
        ? { file: file!, env: variables }
        : { file: fastClock, env: { ...variables, LOCKBENCH_FILE: file!, LOCKBENCH_AHEAD_MS: String(clockAheadMs) } };
    const client = new ClientProcess({ ...setup, strategy: this.contestant, urls }, this.test.ttlMs);
    this.#clients.push(client);
    // The lock has already passed the test with real jobs, so a slow start does not prove a mistake. The same is true for
    // the first lock.
    await client.open().catch((error: Error) => {
      throw new Undecided(`a client did not start: ${error.message}`);
    });
    const first = client.startJob(this.key(), { waitMs: patienceMs });
    if (!(await first.entered(patienceMs))) throw new Undecided('a client did not get its first lock in time');
    await first.settled(patienceMs);
    return client;
  }

  clients(): Promise<readonly [ClientProcess, ClientProcess]> {
    return Promise.all([this.client(), this.client()]);
  }

  /** Starts a relay in front of each server. */
  async relays(): Promise<readonly Relay[]> {
    const relays = await Promise.all(this.lab.servers.map(({ endpoint }) => startRelay(endpoint)));
    this.#relays.push(...relays);
    return relays;
  }

  /** Returns the Redis key in which a lock is stored. */
  redisKey(key: string): string {
    const { keyParts } = this.test;
    if (keyParts === null) throw new Undecided('this test needs the Redis key of the lock, but found none');
    return keyParts.join(key);
  }

  /** Returns the remaining TTL of the lock on each server in ms. -1: it never expires. -2: there is no lock. */
  async ttlsOf(key: string): Promise<readonly number[]> {
    const redisKey = this.redisKey(key);
    return Promise.all(this.masters.map(async (server) => Number(await server.call('PTTL', redisKey))));
  }

  /** Returns the TTLs of a lock as soon as it exists on a server. Null if it does not exist within `limitMs`. */
  async storedTtls(key: string, limitMs: number): Promise<readonly number[] | null> {
    for (let waitedMs = 0; waitedMs < limitMs; waitedMs += pollMs) {
      const ttls = (await this.ttlsOf(key)).filter((ttl) => ttl !== -2);
      if (ttls.length > 0) return ttls;
      await delay(pollMs);
    }
    return null;
  }

  /**
   * Fails if a waiting client never gets a lock that nobody holds. `situation` begins the error message. Returns the
   * time in ms at which the client got the lock.
   */
  async ensureGranted(client: ClientProcess, key: string, situation: string): Promise<number> {
    const job = client.startJob(key, { waitMs: patienceMs });
    await job.settled(2 * patienceMs);
    job.end();
    if (job.enteredMs !== null) return job.enteredMs;
    const left = this.test.keyParts === null ? [] : await this.ttlsOf(key);
    const longest = Math.max(...left);
    if (longest > 0 && !left.includes(-1))
      throw new Undecided(
        `${situation}. The lock then stays for another ${formatMs(longest)}, so the test ended early`,
      );
    const error = job.error === null ? '' : `: ${job.error.text}`;
    ensure(false, `${situation}. After that, a waiting client never got the lock, although it was free${error}`);
  }

  async close(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.kill()));
    await Promise.all(this.#relays.map((relay) => relay.close()));
  }
}
