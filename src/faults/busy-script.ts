/**
 * Blocks Redis servers with a Lua script that does not end. At first, the servers do not answer. Later, they refuse all
 * commands with the error BUSY. They also refuse to release a lock, so the lock stays locked until its lease ends.
 * Source: Redis documentation, "Scripting with Lua", "Script execution timeout".
 */
import type { Fault, FaultLab, FaultServer } from '../contract/index.js';
import { delay } from '../base/clock.js';
import { names, waitForHeldLock } from './shared/held-lock.js';
import { stopsServer } from './shared/predictions.js';

interface BusyScriptOptions {
  readonly silence: number;
}

const endlessScript = 'while true do end';
/**
 * Default duration of the fault, as a multiple of the lease duration (TTL). It is greater than 1, so that the lease of
 * the lock ends while the script is running.
 */
const defaultTtls = 1.5;
/**
 * Timeout in ms for the command that runs the script. It is one day, because the script must run until lockbench stops
 * it at the end of the fault.
 */
const scriptLimitMs = 86_400_000;
const pollMs = 5;
/**
 * Name of the Redis setting that limits the run time of a script. After this time, the server answers other commands
 * with BUSY. Newer versions call it `busy-reply-threshold`, but the old name works with all versions of Redis and
 * Valkey.
 */
const silenceSetting = 'lua-time-limit';

/**
 * Waits until the server refuses commands with the error BUSY. Returns false if this does not happen within the time
 * limit.
 */
async function isBusy(lab: FaultLab, server: FaultServer): Promise<boolean> {
  const untilMs = lab.nowMs() + lab.eventTimeoutMs;
  while (lab.nowMs() < untilMs) {
    const error = await server.call('DBSIZE').then(() => '', String);
    if (error.includes('BUSY')) return true;
    await delay(pollMs);
  }
  return false;
}

export default {
  name: 'busy-script',
  help: 'runs a slow Lua script on servers where a client holds a lock, so that they refuse all commands (BUSY)',
  hits: 'servers',
  defaultTarget: '1',
  options: {
    silence: {
      kind: 'duration',
      default: 50,
      minMs: 1,
      maxMs: 60_000,
      help: 'how long a server is unresponsive before it replies with BUSY (Redis setting busy-reply-threshold)',
    },
  },
  backends: ['redis'],
  scorecard: {
    predictions: [
      {
        locks: ['never-expires'],
        outcome: 'no lock',
        why: 'The server refuses to release the lock, and this lock never expires.',
      },
      ...stopsServer,
    ],
  },
  needs: { ownServers: true },
  async strike(lab, { silence }) {
    const settings = await Promise.all(lab.servers.map((server) => server.call('CONFIG', 'GET', silenceSetting)));
    const { holder, hitServers, when, markHit } = await waitForHeldLock(lab);
    for (const server of hitServers) await server.call('CONFIG', 'SET', silenceSetting, silence);
    const atMs = lab.nowMs();
    const scripts = hitServers.map((server) =>
      server.callSeparately(scriptLimitMs, 'EVAL', endlessScript, 0).then(String, String),
    );
    lab.onHeal(async () => {
      await Promise.all(hitServers.map((server) => server.call('SCRIPT', 'KILL')));
      await Promise.all(scripts);
      for (const server of hitServers)
        await server.call('CONFIG', 'SET', silenceSetting, (settings[server.index] as readonly string[])[1]!);
    });
    const busy = await Promise.all(hitServers.map((server) => isBusy(lab, server)));
    markHit();
    holder.letGo();
    const durationMs = lab.fault.durationMs ?? lab.ttlMs * defaultTtls;
    return {
      what: `a Lua script blocked ${names(hitServers)} ${when}`,
      atMs,
      hit: hitServers,
      lasts: lab.sleep(atMs + durationMs - lab.nowMs()),
      probe: () =>
        Promise.resolve(
          busy.every(Boolean) ? null : 'the servers kept replying to commands while the script was running',
        ),
    };
  },
} satisfies Fault<BusyScriptOptions>;
