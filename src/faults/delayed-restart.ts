/**
 * Kills servers, and restarts them without their data. The restart is delayed until all leases from before the crash
 * have ended, so that no lock is granted twice. Source: Redis documentation, "Distributed locks with Redis",
 * "Performance, crash recovery and fsync".
 */
import type { Fault } from '../contract/index.js';
import { delay } from '../base/clock.js';
import { waitForHeldLock, names } from './shared/held-lock.js';

/** The server is down for 1.1 times the lease duration (TTL), so that all leases end before the restart. */
const downTtls = 1.1;
/** Maximum time to wait for a pending server restart after the run has ended. */
const waitAtEndMs = 5000;

export default {
  name: 'delayed-restart',
  help: 'kills servers that store a held lock, and restarts them empty after all leases have expired',
  hits: 'servers',
  defaultTarget: '1',
  options: {},
  backends: ['redis'],
  scorecard: {
    predictions: [
      {
        locks: ['never-expires'],
        outcome: 'BROKEN',
        why: 'The server restarts without data while the client still holds the lock, because this lock never expires.',
      },
      { outcome: 'held', why: 'The server restarts only after all leases have expired.' },
    ],
  },
  needs: { ownServers: true },
  async strike(lab) {
    const { hitServers, when, killAll, probe } = await waitForHeldLock(lab);
    const atMs = lab.nowMs();
    const downMs = Math.max(lab.fault.durationMs ?? 0, lab.ttlMs * downTtls);
    const leftMs = (): number => atMs + downMs - lab.nowMs();
    await killAll(async (server) => {
      await server.kill();
      // Waits for the planned restart time even if the run ends earlier. Some contenders may still have locks, and a
      // server that restarts too early would grant these locks again.
      lab.onHeal(async () => {
        if (leftMs() > waitAtEndMs)
          throw new Error(
            'lockbench did not restart the server, because the run ended long before the planned restart',
          );
        await delay(Math.max(0, leftMs()));
        await server.start('empty');
      });
    });
    return {
      what: `lockbench killed ${names(hitServers)} ${when}; a restart without data was planned for ${Math.round(downMs)} ms later`,
      atMs,
      hit: hitServers,
      emptied: hitServers,
      lasts: lab.sleep(downMs),
      probe: async () =>
        leftMs() <= 0 ? probe() : Promise.resolve('the run ended before the planned restart of the servers'),
    };
  },
} satisfies Fault;
