import { burstArrivals } from '../../../rules/arrivals.js';
import type { LoadShape } from '../../../contract/index.js';

export default {
  name: 'bursts',
  help: "like rate, but each interval's requests arrive together, as with cron; --think sets the interval",
  open: true,
  arrivals: burstArrivals,
} satisfies LoadShape;
