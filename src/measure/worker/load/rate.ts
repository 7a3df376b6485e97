/**
 * Arrival rate: operations start on a fixed schedule, as in wrk2 by Gil Tene. Latency is measured from the
 * planned start, so it includes the time for which an operation had to wait for a free client.
 */
import type { LoadShape } from '../../../contract/index.js';

export default {
  name: 'rate',
  help: 'clients ask for locks at a constant or growing rate (--rate); latency is measured from the planned start',
  open: true,
  arrivals: ({ rateHz, rampHz, workers, workerIndex, startMs }) => {
    const intervalMs = (1000 * workers) / (rateHz ?? 1);
    let next = startMs + (intervalMs * workerIndex) / workers;
    const take = (): number => {
      const intended = next;
      next += rampHz === undefined ? intervalMs : (1000 * workers) / rampHz(intended);
      return intended;
    };
    return {
      nextMs: take,
      missed: (untilMs) => {
        const missed: number[] = [];
        while (next < untilMs) missed.push(take());
        return missed;
      },
    };
  },
} satisfies LoadShape;
