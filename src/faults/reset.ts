/**
 * Resets connections in the middle of a reply. The client then does not know whether the server has executed the
 * command.
 */
import type { Fault } from '../contract/index.js';
import { names } from './shared/held-lock.js';
import { clientsOf, countTouchedChunks } from './shared/links.js';

const pollMs = 10;
/** Maximum time to wait until a server sends a reply. The fault needs a reply to interrupt. */
const pollLimitMs = 1000;

export default {
  name: 'reset',
  help: 'resets connections in the middle of a reply, so that clients do not know the result of their command',
  hits: 'network',
  defaultTarget: '1',
  clients: 'all',
  instant: true,
  options: {},
  scorecard: {
    predictions: [
      {
        outcome: 'held',
        why: 'The client does not know whether it has the lock, so it releases the lock and tries again.',
      },
    ],
  },
  needs: { relay: true },
  async strike(lab) {
    const links = lab.links(lab.targets);
    await countTouchedChunks(links);
    const atMs = lab.nowMs();
    // Resets all connections when the fault ends. Otherwise, a connection that was idle during the fault would break
    // later, at its next reply.
    lab.onHeal(() => Promise.all(links.map((link) => link.reset())));
    await Promise.all(links.map((link) => link.reset(true)));
    let touched = 0;
    while (touched === 0 && lab.nowMs() < atMs + pollLimitMs) {
      await lab.sleep(pollMs);
      touched = await countTouchedChunks(links);
    }
    return {
      what: `lockbench reset the connections between ${clientsOf(links)} and ${names(lab.targets)} in the middle of a reply`,
      atMs,
      probe: () =>
        Promise.resolve(touched > 0 ? null : 'the servers sent no replies, so lockbench could not interrupt any'),
    };
  },
} satisfies Fault;
