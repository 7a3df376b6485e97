/**
 * Closed loop: each client waits until its operation has ended, pauses, and then starts the next operation. A slow lock
 * therefore gets fewer requests.
 */
import type { LoadShape } from '../../../contract/index.js';

/**
 * Returns what is left of a think time at a random moment, as a multiple of the mean. A random moment is more likely to
 * fall into a long think time, which the square root accounts for.
 */
const restOfThinkTime = (random: () => number): number => random() * Math.sqrt(0.25 + 2 * random());

export default {
  name: 'closed',
  help: 'closed loop: each client acquires, releases, then idles; --think sets the mean think time',
  open: false,
  arrivals({ thinkMs, random }) {
    let isFirst = true;
    return {
      nextMs(freeMs) {
        if (thinkMs === 0) return freeMs;
        // If all clients began with a whole think time, a short run would have too few requests.
        const share = isFirst ? restOfThinkTime(random) : 0.5 + random();
        isFirst = false;
        return freeMs + thinkMs * share;
      },
      missed: () => [],
    };
  },
} satisfies LoadShape;
