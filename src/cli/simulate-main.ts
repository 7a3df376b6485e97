/** Does the work of the export `simulate()`. Runs in a child process, because a test may have replaced its own timers. */
import { answerRequests } from '../base/child-process.js';
import { isBreak, LockbenchError } from '../contract/index.js';
import { nearest } from '../base/plugins.js';
import { simulationText } from '../reports/simulation/page.js';
import { simulate, StorySupply } from '../simulation/simulate.js';
import { planSimulation, simulateWords } from './simulate-options.js';
import type { SimulateAnswer, SimulateOptions, SimulateRequest } from './simulate-lock.js';

const known: Readonly<Record<keyof SimulateOptions, true>> = {
  env: true,
  client: true,
  nodes: true,
  topology: true,
  replicas: true,
  fault: true,
  stories: true,
  story: true,
  seed: true,
};

function refuseUnknown(options: object): void {
  const names = Object.keys(known);
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown === undefined) return;
  const [similar] = nearest(unknown, names);
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `simulate() has no option "${unknown}". ${similar === undefined ? `Its options are ${names.join(', ')}.` : `Did you mean "${similar}"?`}`,
  );
}

answerRequests(async ({ lock, options }: SimulateRequest): Promise<SimulateAnswer> => {
  refuseUnknown(options);
  const { strategy, firstStory, stories, troubles } = await planSimulation(lock, { ...options });
  const supply = new StorySupply(firstStory, stories);
  const simulation = await simulate({
    strategy,
    supply,
    troubles,
    signal: new AbortController().signal,
    onProgress() {},
  });
  const message = simulationText(simulation, simulateWords(lock, { ...options }));
  return { kind: 'simulated', result: { ...simulation, isBroken: isBreak(simulation.found), message } };
});
