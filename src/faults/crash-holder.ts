import type { Fault } from '../contract/index.js';
import { describeHolder } from './shared/held-lock.js';
import { eventTimeout } from './shared/missed-event.js';

export default {
  name: 'crash-holder',
  help: 'kills a worker process (SIGKILL) while one of its clients holds the lock',
  hits: 'contender',
  defaultTarget: '',
  events: ['granted', 'checked', 'extend-sent'],
  instant: true,
  options: {},
  scorecard: {
    options: { ttl: '1s', duration: '5s' },
    predictions: [
      { locks: ['never-expires'], outcome: 'no lock', why: 'Nobody deletes the key of the crashed holder.' },
      {
        outcome: 'held',
        why: "The lock is released when the holder's lease expires, or when the server notices that its session has ended.",
      },
    ],
  },
  needs: { isolate: 'process' },
  async strike(lab) {
    const event = lab.fault.event ?? 'granted';
    const caught = await lab.contenders.affectAt(event, lab.fault.nth, { kind: 'crash' }, lab.eventTimeoutMs);
    if (caught === null) throw eventTimeout(event, lab.eventTimeoutMs, lab.fault.nth);
    const { outcome } = await caught.over;
    return {
      what: `lockbench killed worker ${caught.worker} while its ${describeHolder(caught)}`,
      atMs: caught.atMs,
      probe: () => Promise.resolve(outcome === 'crashed' ? null : `the worker was not killed (result: ${outcome})`),
    };
  },
} satisfies Fault;
