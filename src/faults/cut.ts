/**
 * A network partition. Data that was sent during the partition arrives after the partition, because TCP sends lost data
 * again.
 */
import type { Fault } from '../contract/index.js';
import { describeHolder } from './shared/held-lock.js';
import { changeLinks, holderToCutOff } from './shared/links.js';

export default {
  name: 'cut',
  help: 'simulates a network partition: requests and replies arrive only after the partition has ended',
  hits: 'network',
  defaultTarget: '1',
  clients: 'one',
  takesZones: true,
  events: ['granted'],
  options: {},
  scorecard: {
    lasts: '3s',
    options: { ttl: '1s' },
    predictions: [
      {
        locks: ['never-expires'],
        outcome: 'no lock',
        why: 'The disconnected holder cannot release its lock, and this lock never expires.',
      },
      {
        locks: ['postgres'],
        outcome: 'no lock',
        why: 'PostgreSQL does not notice that the holder is disconnected, and the lock has no lease.',
      },
      { outcome: 'held', why: 'Other clients still reach the servers, and the lock of a disconnected holder expires.' },
    ],
  },
  needs: { relay: true },
  async strike(lab) {
    const holder = lab.fault.event === null ? null : await holderToCutOff(lab);
    const cut = await changeLinks(lab, { requests: 'hold', replies: 'hold' }, (clients, servers) =>
      lab.zone === undefined
        ? `a network partition separated ${clients} from ${servers}`
        : `zone ${lab.zone} (${servers}) was cut off from the clients and from the other zones`,
    );
    if (holder === null) return cut;
    holder.letGo();
    return { ...cut, what: `${cut.what}, while ${describeHolder(holder)}` };
  },
} satisfies Fault;
