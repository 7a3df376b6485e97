/** The child process of `simulate()`. A separate process is needed, because the caller's test may use fake timers. */
import { answerRequests } from '../user-code/child-process.js';
import { LockbenchError } from '../contract/index.js';
import { setLoading } from '../user-code/load-limit.js';
import { isCallsFile } from '../user-code/calls-file.js';
import { simulateCalls } from '../apps/simulation/simulate-calls.js';
import { callsText } from '../apps/reports/simulation/calls-page.js';
import { planCalls } from '../cli/calls-options.js';
import { nearest } from '../user-code/plugins.js';
import { withEnvHint } from '../verify/own-lock/env-hint.js';
import { simulationText } from '../reports/simulation/page.js';
import { removeCheckouts } from '../plan/revisions/checkout.js';
import { parsedOption } from '../cli/args.js';
import { planSimulation, runSimulation, simulateCommand } from '../cli/simulate-options.js';
import type { SimulateAnswer, SimulateOptions, SimulateRequest } from './simulate.js';
import { printable } from '../base/terminal-text.js';
import { useDotenv } from '../user-code/dotenv.js';
import { setPermission } from '../user-code/permission.js';
import { blockedTexts } from '../user-code/warnings.js';

const known: Readonly<Record<keyof SimulateOptions, true>> = {
  env: true,
  dotenv: true,
  backend: true,
  sql: true,
  realTime: true,
  client: true,
  nodes: true,
  topology: true,
  replicas: true,
  fault: true,
  stories: true,
  story: true,
  seed: true,
  pairs: true,
  accept: true,
  loadTimeout: true,
  allowOtherServers: true,
  allowPrograms: true,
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

const onNote = (text: string): void => void process.stderr.write(`lockbench: ${printable(text)}\n`);

answerRequests(async ({ lock, options }: SimulateRequest): Promise<SimulateAnswer> => {
  refuseUnknown(options);
  useDotenv(options.dotenv, options);
  setLoading(parsedOption({ 'load-timeout': options.loadTimeout }, 'load-timeout') as number | null, () => {});
  const given = { ...options, 'real-time': options.realTime, 'allow-other-servers': options.allowOtherServers };
  const allowsPrograms = parsedOption({ 'allow-programs': options.allowPrograms }, 'allow-programs') === true;
  setPermission({ allowsAll: parsedOption(given, 'allow-other-servers') === true, known: [], allowsPrograms });
  const hasCalls = isCallsFile(lock);
  const signal = new AbortController().signal;
  const simulation = hasCalls
    ? await simulateCalls({ ...planCalls(lock, given), signal, onNote })
    : await planSimulation(lock, given)
        .then((plan) =>
          runSimulation({ ...plan, signal }).catch(async (error: unknown) => {
            throw plan.isRealTime === true ? error : await withEnvHint(error, plan.strategy, true);
          }),
        )
        // Cleans up before replying, because the parent kills this process as soon as it has the reply.
        .finally(removeCheckouts);
  const report = (hasCalls ? callsText : simulationText)(simulation, simulateCommand(lock, given));
  const message = [report, ...blockedTexts().map((text) => `warning: ${text}`)].join('\n\n');
  const isBroken = simulation.findings.some(({ isMistake }) => isMistake);
  // An inconclusive result throws, so that a user's test cannot mistake `isBroken: false` for success.
  if (!isBroken && !simulation.isDecided) throw new LockbenchError('WORKER_LOST', message);
  return { kind: 'simulated', result: { ...simulation, isBroken, message } };
});
