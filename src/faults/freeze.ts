/** Pauses server processes. After the pause, a server handles all requests that arrived during the pause. */
import type { Fault } from '../contract/index.js';
import { names, waitForHeldLock } from './shared/held-lock.js';
import { hitsClusterPrimary } from './shared/redis-cluster.js';
import { stopsServer } from './shared/predictions.js';

export default {
  name: 'freeze',
  help: 'suspends servers (SIGSTOP), and resumes them when the fault ends (SIGCONT)',
  hits: 'servers',
  defaultTarget: '1',
  takesZones: true,
  options: {},
  scorecard: { lasts: '3s', predictions: stopsServer },
  needs: { ownServers: true },
  async strike(lab) {
    const held = hitsClusterPrimary(lab) ? await waitForHeldLock(lab) : null;
    const servers = held?.hitServers ?? lab.targets;
    lab.onHeal(() => Promise.all(servers.map((server) => server.thaw())));
    const atMs = lab.nowMs();
    await Promise.all(servers.map((server) => server.freeze()));
    held?.markHit();
    return {
      what: `lockbench suspended ${names(servers)} (SIGSTOP)${held === null ? '' : ` ${held.when}`}`,
      atMs,
      hit: servers,
      probe: () => held?.probe() ?? Promise.resolve(null),
    };
  },
} satisfies Fault;
