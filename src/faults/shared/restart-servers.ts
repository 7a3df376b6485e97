import type { FaultLab, FaultServer, RestartData, InjectedFault } from '../../contract/index.js';
import { waitForHeldLock, names } from './held-lock.js';
import { sum } from '../../base/sum.js';

export async function restartServers(lab: FaultLab, data: RestartData, how: string): Promise<InjectedFault> {
  const { holder, hitServers, when, killAll, probe } = await waitForHeldLock(lab);
  const atMs = lab.nowMs();
  await killAll((server) => killUntilFaultEnds(lab, server));
  const starts = await Promise.all(hitServers.map((server) => server.start(data)));
  const lostBytes = sum(starts, (one) => one.lostBytes);
  const bytes = data === 'synced' ? `; the servers lost ${lostBytes} bytes that were not on disk` : '';
  return {
    what: `lockbench killed ${names(hitServers)} ${when}, and restarted ${names(hitServers)} after ${Math.round(lab.nowMs() - atMs)} ms ${how}${bytes}`,
    atMs,
    restartedMs: lab.nowMs(),
    takeover: { holder, downMs: atMs, backMs: lab.nowMs() },
    hit: hitServers,
    lost: data === 'empty' ? hitServers : hitServers.filter((_, i) => starts[i].lostBytes > 0),
    probe,
  };
}

/** Kills a server. When the fault ends, restarts the server with its data if it is still down. */
export async function killUntilFaultEnds(lab: FaultLab, server: FaultServer): Promise<void> {
  await server.kill();
  lab.onHeal(async () => {
    if (!(await server.isAlive())) await server.start('kept');
  });
}
