import type { Fault } from '../contract/index.js';
import { names } from './shared/held-lock.js';

export default {
  name: 'script-flush',
  help: 'deletes the Lua scripts that clients have loaded into the servers (SCRIPT FLUSH)',
  hits: 'servers',
  defaultTarget: 'all',
  instant: true,
  options: {},
  backends: ['redis'],
  scorecard: {
    predictions: [{ outcome: 'held', why: "Clients resend a script that is missing from the server's cache." }],
  },
  needs: { ownServers: true },
  async strike({ targets, nowMs }) {
    const atMs = nowMs();
    const answers = await Promise.all(targets.map((server) => server.call('SCRIPT', 'FLUSH', 'SYNC')));
    return {
      what: `lockbench ran SCRIPT FLUSH on ${names(targets)}`,
      atMs,
      probe: () =>
        Promise.resolve(
          answers.every((answer) => answer === 'OK')
            ? null
            : `SCRIPT FLUSH failed; the servers replied: ${answers.join(', ')}`,
        ),
    };
  },
} satisfies Fault;
