/** Waits until Redis replicas follow their primary. */
import { delay, nowMs } from '../../base/clock.js';
import type { Admin } from '../../servers/admin-commands.js';

/** All calls must use the same connection, because WAIT waits only for the writes of its own connection. */
type Primary = Pick<Admin, 'call'>;

const waitMs = 100;
const pollMs = 5;

/** Waits until `replicas` replicas are connected. Returns how many there are, which is fewer after `untilMs`. */
export async function connectedReplicas(primary: Primary, replicas: number, untilMs: number): Promise<number> {
  for (;;) {
    const confirmed = Number(await primary.call('WAIT', replicas, waitMs));
    if (confirmed >= replicas || nowMs() >= untilMs) return confirmed;
    await delay(pollMs);
  }
}

/**
 * Like `connectedReplicas`, but each replica must also confirm a new write. After its first copy of the data, a replica
 * may get no writes for a second, although WAIT already counts it.
 * @param write A command that is replicated, and leaves no key.
 */
export async function followingReplicas(
  primary: Primary,
  replicas: number,
  untilMs: number,
  write: readonly [string, ...string[]] = ['PUBLISH', 'lockbench', ''],
): Promise<number> {
  await connectedReplicas(primary, replicas, untilMs);
  await primary.call(...write);
  return connectedReplicas(primary, replicas, untilMs);
}
