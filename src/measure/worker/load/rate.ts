/**
 * Arrival rate: operations start on a fixed schedule, as in wrk2 by Gil Tene. Latency is measured from the
 * planned start, so it includes the time for which an operation had to wait for a free client.
 */
import { evenArrivals } from '../../../rules/arrivals.js';
import type { LoadShape } from '../../../contract/index.js';

export default {
  name: 'rate',
  help: 'open loop: requests arrive at a constant or ramping --rate; latency is measured from the scheduled start',
  open: true,
  arrivals: evenArrivals,
} satisfies LoadShape;
