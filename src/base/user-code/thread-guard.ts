/** Runs first in each thread that an app starts. It reports connections to `OwnNetwork`, and does not open them. */
import { BroadcastChannel, getEnvironmentData } from 'node:worker_threads';
import { watchConnections } from './connections.js';

watchConnections((address) => {
  const channel = new BroadcastChannel(getEnvironmentData('lockbench-guard') as string);
  channel.postMessage(address);
  channel.close();
  return false;
});
