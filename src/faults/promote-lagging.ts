/**
 * A failover that loses a lock: the primary dies, and a replica without the newest lock takes over. Source: Redis
 * documentation, "Distributed locks with Redis", "Why failover-based implementations are not enough".
 */
import type { Fault } from '../contract/index.js';
import { promoteCutOffReplica } from './shared/postgres-promotion.js';
import { losesLock, noticesFailover, waitsForAll } from './shared/predictions.js';
import { anyReplica, cutOff, describeCutOff, refusePromotion, promote } from './shared/promotion.js';

export default {
  name: 'promote-lagging',
  help: 'kills the primary, and promotes a replica that lacks the newest lock',
  hits: 'replication',
  defaultTarget: 'primary',
  options: {},
  scorecard: {
    predictions: [noticesFailover, waitsForAll, ...losesLock('The lock was never replicated to the new primary.')],
  },
  needs: { ownServers: true, relay: true, replicationRelay: true },
  refuses: refusePromotion,
  async strike(lab) {
    if (lab.backend === 'postgres') return promoteCutOffReplica(lab);
    const chosen = anyReplica(lab);
    const lag = await cutOff(lab, chosen);
    const { atMs, holder } = lag;
    const { killedMs, promotedMs } = await promote(lab, chosen);
    return {
      what: `${describeCutOff(lag, chosen.name)}; then lockbench killed the primary and promoted ${chosen.name}`,
      atMs,
      steps: [
        { atMs, what: `lockbench disconnected ${chosen.name} from the primary`, server: chosen, isPreparation: true },
        { atMs: killedMs, what: 'lockbench killed the primary', server: lab.servers[0] },
        { atMs: promotedMs, what: `${chosen.name} became the new primary`, server: chosen, isPromoted: true },
      ],
      lost: holder === null ? [] : [chosen],
      ...(holder !== null && { takeover: { holder, downMs: killedMs, backMs: lab.nowMs() } }),
      probe: () => Promise.resolve(null),
    };
  },
} satisfies Fault;
