import type { Fault } from '../contract/index.js';
import { anyReplica, refusePromotion, promote, waitForReplicatedLock } from './shared/promotion.js';

export default {
  name: 'promote-current',
  help: 'kills the primary, and promotes a replica that has stored the newest lock',
  hits: 'replication',
  defaultTarget: 'primary',
  options: {},
  scorecard: { predictions: [{ outcome: 'held', why: 'The lock was replicated to the new primary.' }] },
  backends: ['redis'],
  needs: { ownServers: true, relay: true, replicationRelay: true },
  refuses: refusePromotion,
  async strike(lab) {
    const chosen = anyReplica(lab);
    const holder = await waitForReplicatedLock(lab, [chosen]);
    const { killedMs, promotedMs } = await promote(lab, chosen);
    return {
      what: `lockbench killed the primary, and promoted ${chosen.name}, which already stored the lock of client ${holder.name} on key ${holder.key}`,
      atMs: killedMs,
      steps: [
        { atMs: killedMs, what: 'lockbench killed the primary', server: lab.servers[0] },
        { atMs: promotedMs, what: `${chosen.name} became the new primary`, server: chosen, isPromoted: true },
      ],
      probe: () => Promise.resolve(null),
    };
  },
} satisfies Fault;
