/**
 * Blocks one direction of the network between the primary and its replicas. With Redis Sentinel, this also blocks the
 * primary's answers to the sentinels. The sentinels then promote a replica, although the primary still works.
 */
import type { Fault, FaultLab, FaultServer, InjectedFault, LinkState, Topology } from '../contract/index.js';
import { describeHolder, keepHolderInside } from './shared/held-lock.js';
import { countTouchedChunks, passing } from './shared/links.js';
import type { CutOff } from './shared/promotion.js';
import {
  cutOffReplicas,
  demoteOldPrimary,
  describePromotion,
  failoverDefaults,
  stepsOf,
  watchPromotion,
} from './shared/sentinel.js';

interface CutOneWayOptions {
  readonly from: 'primary' | 'replicas';
}

const refusals: Partial<Readonly<Record<Topology['kind'], string>>> = {
  single: 'this lock uses only one server. Use a strategy such as failover',
  quorum: 'the servers of this lock do not communicate with each other. To cut off clients, use the fault cut',
  cluster:
    'lockbench cannot cause a one-way partition inside a cluster. Use the fault freeze or kill, such as freeze:leader',
};

type Cut = Partial<LinkState>;

/**
 * Blocks traffic from the replicas to the primary, and waits until a client gets a lock. The replicas store that lock
 * too, because traffic from the primary still arrives.
 */
async function cutConfirmations(lab: FaultLab, cut: Cut): Promise<Pick<CutOff, 'atMs' | 'holder'>> {
  const atMs = lab.nowMs();
  await lab.replicationLink(lab.servers[1]!).set(cut);
  return { atMs, holder: await keepHolderInside(lab) };
}

/** Interrupts the network, and then waits until Redis Sentinel has promoted a replica. */
async function cutWithSentinels(lab: FaultLab, cut: Cut, what: string): Promise<InjectedFault> {
  const link = lab.replicationLink(lab.servers[1]!);
  let promoted: FaultServer | null = null;
  lab.onHeal(async () => {
    await link.set(passing);
    if (promoted !== null) await demoteOldPrimary(lab, promoted);
  });
  const promotionAfter = await watchPromotion(lab);
  const losesData = cut.replies === 'hold';
  const { atMs, holder } = losesData
    ? await cutOffReplicas(lab, lab.servers.slice(1), cut)
    : await cutConfirmations(lab, cut);
  const held =
    holder === null ? 'during the fault, no client acquired a lock' : `during the fault, ${describeHolder(holder)}`;
  const promotion = await promotionAfter();
  if (promotion === null)
    return {
      what: `${what}; ${held}`,
      atMs,
      probe: () => Promise.resolve('the sentinels did not promote a replica'),
    };
  promoted = promotion.server;
  return {
    what: `${what}; ${held}; ${describePromotion(promotion, atMs)}`,
    atMs,
    steps: [{ atMs, what, server: lab.servers[0] }, ...stepsOf(promotion)],
    lost: losesData && holder !== null ? [promoted] : [],
    ...(holder !== null && { takeover: { holder, downMs: atMs, backMs: promotion.toldMs } }),
    probe: () => Promise.resolve(null),
  };
}

async function cutReplicas(lab: FaultLab, cut: Cut, what: string): Promise<InjectedFault> {
  const links = lab.servers.slice(1).map((replica) => lab.replicationLink(replica));
  lab.onHeal(() => Promise.all(links.map((link) => link.set(passing))));
  await countTouchedChunks(links);
  const atMs = lab.nowMs();
  await Promise.all(links.map((link) => link.set(cut)));
  return {
    what,
    atMs,
    probe: async () => ((await countTouchedChunks(links)) > 0 ? null : 'no data was sent in the blocked direction'),
  };
}

export default {
  name: 'cut-one-way',
  help: 'causes a one-way network partition between the primary and its replicas (and sentinels)',
  hits: 'replication',
  defaultTarget: 'primary',
  options: {
    from: {
      kind: 'choice',
      default: 'primary',
      choices: ['primary', 'replicas'],
      help:
        'primary: the replicas receive no data from the primary; replicas: the primary receives no acknowledgements ' +
        'from the replicas',
    },
  },
  scorecard: {
    predictions: [
      {
        locks: ['sentinel'],
        outcome: 'BROKEN',
        why: 'The sentinels replace a primary that is still serving clients, and the new primary does not have the lock.',
      },
      { outcome: 'held', why: 'The primary stays in place and keeps its locks.' },
    ],
  },
  needs: { ownServers: true, relay: true, replicationRelay: true },
  defaults: failoverDefaults,
  refuses: ({ backend, topology }) =>
    refusals[topology.kind] ?? (backend === 'redis' ? null : 'this fault needs Redis'),
  strike(lab, { from }) {
    const hasSentinels = lab.sentinels.length > 0;
    const others = hasSentinels ? 'the replicas and sentinels' : 'the replicas';
    const [sender, receiver] = from === 'primary' ? ['the primary', others] : [others, 'the primary'];
    return (hasSentinels ? cutWithSentinels : cutReplicas)(
      lab,
      from === 'primary' ? { replies: 'hold' } : { requests: 'hold' },
      `data from ${sender} no longer reached ${receiver}`,
    );
  },
} satisfies Fault<CutOneWayOptions>;
