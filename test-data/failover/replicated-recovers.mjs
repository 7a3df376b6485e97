// Has the settings of docs/failover.md.
import { settings } from '../../dist/bench/failover/ioredis-locks.js';

export default settings['replicated'];
