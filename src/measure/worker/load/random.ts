import { randomArrivals } from '../../../rules/arrivals.js';
import type { LoadShape } from '../../../contract/index.js';

export default {
  name: 'random',
  help: 'like rate, but with random arrivals, as from many independent users',
  open: true,
  arrivals: randomArrivals,
} satisfies LoadShape;
