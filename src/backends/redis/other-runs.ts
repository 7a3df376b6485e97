/**
 * Finds other runs of lockbench on the same Redis server. Each run subscribes to its own channel, so the command
 * `PUBSUB CHANNELS` lists all active runs. If the Redis user has no permission for pub/sub, lockbench does not report
 * other runs.
 */
import { addressText, isRefusal, openAdmin } from './admin.js';
import type { Admin } from '../../servers/admin-commands.js';
import { prefixOfRun } from '../../base/run-keys.js';
import { adminLimitMs, type Fleet, type Member } from '../../servers/fleet.js';
import { keysWith } from './keys.js';

const channelPrefix = 'lockbench:run:';
/** Maximum number of keys to inspect when searching for keys that a killed lockbench process left behind. */
const leftoverLimit = 1_000;
const keysShown = 3;

export interface OtherRunsSettings {
  readonly keyPrefix: string;
  readonly sharedKeyPrefixes: readonly string[];
  /**
   * Shows a warning to the user: another lockbench process is using the server, or a killed one has left keys on it.
   */
  readonly note: (text: string) => void;
}

export class OtherRuns {
  readonly #listeners: Admin[] = [];
  readonly #joined = new Set<string>();
  readonly #reported = new Set<string>();

  constructor(private readonly settings: OtherRunsSettings) {}

  async join(fleet: Fleet): Promise<void> {
    await Promise.all(
      fleet.members
        .filter((member) => member.kind === 'master' && !this.#joined.has(addressText(member.endpoint)))
        .map((member) => this.#joinOne(fleet, member)),
    );
  }

  close(): void {
    for (const listener of this.#listeners) listener.close();
  }

  async #joinOne(fleet: Fleet, member: Member): Promise<void> {
    const { keyPrefix } = this.settings;
    this.#joined.add(addressText(member.endpoint));
    const admin = await fleet.admin(member);
    let running: readonly string[];
    try {
      const listener = await openAdmin(member.endpoint, adminLimitMs);
      this.#listeners.push(listener);
      await listener.subscribe(channelPrefix + keyPrefix, (other) => this.#report(other, member));
      const channels = (await admin.call('PUBSUB', 'CHANNELS', `${channelPrefix}*`)) as readonly string[];
      running = channels.map((channel) => channel.slice(channelPrefix.length)).filter((run) => run !== keyPrefix);
      for (const run of running) {
        this.#report(run, member);
        await admin.call('PUBLISH', channelPrefix + run, keyPrefix);
      }
    } catch {
      return;
    }
    await this.#reportLeftovers(admin, member, running).catch((error: unknown) => {
      if (!isRefusal(error)) throw error;
    });
  }

  #report(run: string, { endpoint }: Member): void {
    if (this.#reported.has(run)) return;
    this.#reported.add(run);
    this.settings.note(
      `another run of lockbench uses ${addressText(endpoint)} at the same time, so both runs may be slower. The ` +
        `keys of the other run begin with ${run}`,
    );
  }

  /**
   * Warns about keys that killed lockbench processes have left on the server. Ignores keys with an expiry, because
   * Redis deletes them automatically.
   */
  async #reportLeftovers(admin: Admin, member: Member, running: readonly string[]): Promise<void> {
    const leftovers = new Map<string, string[]>();
    for (const sharedPrefix of this.settings.sharedKeyPrefixes) {
      for (const key of await keysWith(sharedPrefix, admin, leftoverLimit)) {
        const run = prefixOfRun(key, sharedPrefix);
        if (run === null || running.some((other) => run.endsWith(other))) continue;
        if (Number(await admin.call('PTTL', key)) === -1) leftovers.getOrInsert(run, []).push(key);
      }
    }
    for (const [run, keys] of leftovers) {
      const shown = keys.slice(0, keysShown).join(', ') + (keys.length > keysShown ? ', ...' : '');
      this.settings.note(
        `an earlier run was killed and did not delete its keys on ${addressText(member.endpoint)}: ${shown}. ` +
          `To delete them, run: ${removalCommand(run, member)}`,
      );
    }
  }
}

function removalCommand(run: string, { endpoint }: Member): string {
  const { host, port, tls, username, password } = endpoint;
  const login = password === undefined ? '' : `${username === undefined ? '' : ` --user ${username}`} --askpass`;
  const cli = `redis-cli -h ${host} -p ${port}${tls ? ' --tls' : ''}${login}${endpoint.database === undefined ? '' : ` -n ${endpoint.database}`}`;
  return `${cli} --scan --pattern '${run}*' | xargs ${cli} del`;
}
