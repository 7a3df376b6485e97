import type { Fault } from '../contract/index.js';
import { names, waitForHeldLock } from './shared/held-lock.js';
import { failOverInCluster, hitsClusterPrimary } from './shared/redis-cluster.js';
import { stopsServer } from './shared/predictions.js';
import { killUntilFaultEnds } from './shared/restart-servers.js';

export default {
  name: 'kill',
  help: 'kills servers, and restarts them with their persisted data when the fault ends',
  hits: 'servers',
  defaultTarget: '1',
  takesZones: true,
  options: {},
  scorecard: { lasts: '3s', predictions: stopsServer },
  needs: { ownServers: true },
  async strike(lab) {
    if (hitsClusterPrimary(lab)) return failOverInCluster(lab, await waitForHeldLock(lab));
    const { targets, persistence, claims } = lab;
    const atMs = lab.nowMs();
    await Promise.all(targets.map((server) => killUntilFaultEnds(lab, server)));
    const unwritten =
      claims.volatile === true
        ? 'these servers lost all their locks, because this lock design keeps locks only in memory'
        : persistence === 'none'
          ? 'these servers lost all their locks, because they save no data to disk (--persistence none)'
          : null;
    return {
      what: `lockbench killed ${names(targets)} (SIGKILL)${unwritten === null ? '' : `; ${unwritten}`}`,
      atMs,
      lost: unwritten === null ? [] : targets.filter((server) => lab.servers.includes(server)),
      probe: () => Promise.resolve(null),
    };
  },
} satisfies Fault;
