/**
 * Simulates a queue that redelivers each message until a client marks it as handled. Without a lock, two clients could
 * handle the same message. The lock protects the ID of the last handled message.
 */
import type { Workload } from '../../contract/index.js';
import counter from './counter.js';

export default {
  name: 'dedup',
  help: 'consumes a queue that redelivers each message until it is marked as handled',
  harm: { one: 'message handled twice', many: 'messages handled twice', costOnly: false },
  oneItem: true,
  // Marking the next message as handled adds one to that ID, so the work is that of a counter.
  section: counter.section,
} satisfies Workload;
