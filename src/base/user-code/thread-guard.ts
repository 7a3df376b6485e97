/** Runs first in each thread that an app starts. Blocks the thread's connections, and reports them to `OwnNetwork`. */
import { BroadcastChannel, getEnvironmentData } from 'node:worker_threads';
import { watchConnections } from './connections.js';

watchConnections((address) => {
  const channel = new BroadcastChannel(getEnvironmentData('lockbench-guard') as string);
  channel.postMessage(address);
  channel.close();
  return false;
});
