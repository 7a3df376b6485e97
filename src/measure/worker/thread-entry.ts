import { parentPort, workerData } from 'node:worker_threads';
import { errorData } from '../../contract/errors.js';
import { blockThread, type Port, type WorkerPlugins, type FromWorker, type ToWorker } from './protocol.js';
import { preloadPlugins, RoundRunner } from './rounds.js';

const send = (message: FromWorker): void => parentPort!.postMessage(message);
const port: Port = { send, sendNow: send, currentCounters: () => null, block: blockThread, killProcess: null };

const endWorker = (): void => process.exit();
const fail = (error: unknown): void => {
  send({ kind: 'failed', error: errorData(error) });
  endWorker();
};
const rounds = new RoundRunner(fail, endWorker);
parentPort!.on('message', (message: ToWorker) => {
  if (message.kind === 'task') rounds.begin(message.task, port);
  else rounds.tell(message);
});
const plugins = workerData as WorkerPlugins;
const { env, backend } = plugins.strategy;
if (env !== undefined && backend === 'postgres')
  process.on('uncaughtException', (error) => {
    if (!rounds.survives(error)) fail(error);
  });
void preloadPlugins(plugins);
