import type { Fault } from '../contract/index.js';
import { changeLinks } from './shared/links.js';

interface DelayOptions {
  readonly by: number;
  readonly jitter: number;
}

export default {
  name: 'delay',
  help: 'delays requests and replies',
  hits: 'network',
  defaultTarget: '1',
  clients: 'all',
  options: {
    by: { kind: 'duration', default: 100, minMs: 1, maxMs: 60_000, help: 'additional time for each round trip' },
    jitter: {
      kind: 'duration',
      default: 0,
      minMs: 0,
      maxMs: 60_000,
      help: 'maximum random delay that is added to each round trip on top of that',
    },
  },
  scorecard: {
    lasts: '3s',
    options: { ttl: '1s' },
    predictions: [{ outcome: 'held', why: 'If the reply arrives too late, the client does not use the lock.' }],
  },
  needs: { relay: true },
  strike: (lab, { by, jitter }) =>
    changeLinks(
      lab,
      { delayMs: by / 2, jitterMs: jitter / 2 },
      (clients, servers) =>
        `each round trip between ${clients} and ${servers} took ${by}${jitter > 0 ? ` to ${by + jitter}` : ''} ms longer`,
    ),
} satisfies Fault<DelayOptions>;
