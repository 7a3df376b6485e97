import type { Fault } from '../contract/index.js';
import { changeLinks } from './shared/links.js';

export default {
  name: 'cut-replies',
  help: 'drops the replies of servers; the servers still execute all requests',
  hits: 'network',
  defaultTarget: '1',
  clients: 'one',
  options: {},
  scorecard: {
    lasts: '3s',
    options: { ttl: '1s' },
    predictions: [
      {
        locks: ['never-expires'],
        outcome: 'no lock',
        why: 'The server sets the key, but the client never sees the reply, and the key never expires.',
      },
      { outcome: 'held', why: 'If the reply to an acquire is lost, the orphaned lock expires later.' },
    ],
  },
  needs: { relay: true },
  strike: (lab) =>
    changeLinks(
      lab,
      { replies: 'drop' },
      (clients, servers) => `all replies from ${servers} to ${clients} were dropped`,
    ),
} satisfies Fault;
