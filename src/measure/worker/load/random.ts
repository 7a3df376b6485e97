import { randomArrivals } from '../../../rules/arrivals.js';
import type { LoadShape } from '../../../contract/index.js';

export default {
  name: 'random',
  help: 'like rate, but requests begin at random moments, as those of many independent users do',
  open: true,
  arrivals: randomArrivals,
} satisfies LoadShape;
