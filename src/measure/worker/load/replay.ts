/** Replays the requests of `--load FILE`. The workers take them in turn, so that each gets its part of every burst. */
import { replayedArrivals } from '../../../rules/arrivals.js';
import type { LoadShape } from '../../../contract/index.js';

export default {
  name: 'replay',
  help: 'open loop: requests arrive as a CSV file has recorded them; choose it with --load requests.csv',
  open: true,
  arrivals: replayedArrivals,
} satisfies LoadShape;
