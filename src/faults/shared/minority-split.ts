/** A network partition of servers that decide by majority. One worker stays with the minority, which has the leader. */
import type { FaultLab, FaultServer, InjectedFault } from '../../contract/index.js';
import { describeHolder, names } from './held-lock.js';
import { clientsOf, countTouchedChunks, holderToCutOff, passing } from './links.js';

async function leaderFirst(lab: FaultLab): Promise<readonly FaultServer[]> {
  if (lab.topology.kind !== 'cluster') return lab.servers;
  const leader = await lab.leader();
  if (leader === null) throw new Error('the servers had no leader');
  return [leader, ...lab.servers.filter((server) => server !== leader)];
}

export async function splitOffMinority(lab: FaultLab): Promise<InjectedFault> {
  const servers = await leaderFirst(lab);
  const size = Math.ceil(servers.length / 2) - 1;
  const [minority, majority] = [servers.slice(0, size), servers.slice(size)];
  const holder = await holderToCutOff(lab);
  const worker = clientsOf(lab.links(majority));
  const ofMinority = minority.flatMap((server) => lab.peerLinks(server));
  // A link that two servers of the minority share stays open.
  const between = ofMinority.filter((link) => ofMinority.indexOf(link) === ofMinority.lastIndexOf(link));
  const links = [...between, ...lab.links(majority), ...lab.links(minority, 'others')];
  await countTouchedChunks(links);
  lab.onHeal(() => Promise.all(links.map((link) => link.set(passing))));
  const atMs = lab.nowMs();
  await Promise.all(links.map((link) => link.set({ requests: 'hold', replies: 'hold' })));
  return {
    what: `lockbench isolated ${names(minority)} and ${worker}, while its ${describeHolder(holder)}`,
    atMs,
    hit: minority,
    probe: async () => ((await countTouchedChunks(links)) > 0 ? null : 'no data was sent across the partition'),
  };
}
