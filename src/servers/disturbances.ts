/**
 * Detects restarts and deleted keys on external servers. Such events can break even a correct lock.
 * The servers are checked four times per second. Replicas are not checked.
 */
import { delay, nowMs } from '../base/clock.js';
import { once } from '../base/once.js';
import { witnessSuffix } from '../base/run-keys.js';
import { isForbidden, type Admin, type Disturbances, type ChangeDetector } from './admin-commands.js';
import type { Fleet, Member } from './fleet.js';

const intervalMs = 250;
/** If a server does not answer for this time in ms, the report mentions it. Shorter delays are normal. */
const minSilenceMs = 1_000;

/**
 * Starts to check the servers for restarts and deleted keys. The returned function stops the checks and returns what
 * they have found.
 */
export async function watchDisturbances(fleet: Fleet, keyPrefix: string): Promise<() => Promise<Disturbances>> {
  const masters = fleet.members.filter(({ kind }) => kind === 'master');
  const observers = await Promise.all(
    masters.map(async (member) => {
      const admin = (): Promise<Admin> => fleet.admin(member);
      // Skips a server if the test key cannot be written. A permission problem is reported later, when the lock itself
      // tries to write.
      const witness = await fleet.adminCommands
        .openChangeDetector(keyPrefix.replace(/:?$/, witnessSuffix), admin)
        .catch(() => null);
      return witness === null ? [] : [new ServerObserver(member, witness)];
    }),
  );
  return once(async () => {
    const found = await Promise.all(observers.flat().map((observer) => observer.end()));
    // Deletes the test keys only after all observers have stopped, because the servers of a cluster share one key.
    await Promise.allSettled(observers.flat().map(({ witness }) => witness.remove()));
    return {
      changes: found.flatMap(({ changes }) => changes),
      doubts: found.flatMap(({ doubts }) => doubts),
      failovers: found.flatMap(({ failovers }) => failovers),
    };
  });
}

class ServerObserver {
  readonly #found = { changes: new Set<string>(), doubts: new Set<string>(), failovers: new Set<string>() };
  readonly #looking: Promise<void>;
  #answeredMs = nowMs();
  #silentMs = 0;
  #ending = false;

  constructor(
    private readonly member: Member,
    readonly witness: ChangeDetector,
  ) {
    this.#looking = this.#lookRepeatedly();
  }

  async end(): Promise<Required<Disturbances>> {
    this.#ending = true;
    await this.#looking;
    await this.#look(true);
    const silence =
      this.#silentMs < minSilenceMs
        ? []
        : [`${this.member.name} was unresponsive for ${(this.#silentMs / 1000).toFixed(1)} s`];
    const { changes, doubts, failovers } = this.#found;
    return { changes: [...changes], doubts: [...silence, ...doubts], failovers: [...failovers] };
  }

  async #lookRepeatedly(): Promise<void> {
    while (!this.#ending) {
      await this.#look(false);
      await delay(intervalMs);
    }
  }

  async #look(isLast: boolean): Promise<void> {
    const askedMs = nowMs();
    try {
      const found = await this.witness.look(isLast);
      if (found !== null) this.#found[found.kind].add(found.describe(this.member.name));
      this.#silentMs = Math.max(this.#silentMs, nowMs() - askedMs);
      this.#answeredMs = nowMs();
    } catch (error) {
      // A permission error still proves that the server is responding.
      if (isForbidden(error)) this.#answeredMs = nowMs();
      this.#silentMs = Math.max(this.#silentMs, nowMs() - this.#answeredMs);
    }
  }
}
