/**
 * Closed loop: each client waits until its operation has ended, pauses, and then starts the next operation. A slow lock
 * therefore gets fewer requests.
 */
import type { LoadShape } from '../../../contract/index.js';

export default {
  name: 'closed',
  help: 'closed loop: each client acquires, releases, then idles; --think sets the mean think time',
  open: false,
  arrivals: ({ thinkMs, random }) => ({
    nextMs: (freeMs) => freeMs + thinkMs * (0.5 + random()),
    missed: () => [],
  }),
} satisfies LoadShape;
