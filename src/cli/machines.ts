/** Runs a benchmark on several machines (`--machines`). Each machine joins with the command `lockbench worker`. */
import { exitCodes, LockbenchError } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { setPermission } from '../user-code/permission.js';
import { isCommand, isPath, parseStrategies } from '../plan/strategy-text.js';
import { resolve } from 'node:path';
import type { Machines } from '../measure/machines/machines.js';
import { textOption, type Args } from './args.js';
import type { PlannedRun } from './make-plan.js';
import type { Progress } from './progress.js';
import { listenForInterruption, progressFor, type Interruption } from './step.js';

/** Waits until all machines have joined, and then calls `run` with them. Without `--machines`, calls `run(null)`. */
export async function withMachines<T>(
  args: Args,
  { plan, external }: Pick<PlannedRun, 'plan' | 'external'>,
  observer: Progress,
  { signal }: Interruption,
  run: (machines: Machines | null) => Promise<T>,
): Promise<T> {
  if (plan.machines === undefined) return run(null);
  const [{ Machines: gathered }, { coordinatorEndpoint }] = await Promise.all([
    import('../measure/machines/machines.js'),
    import('../measure/machines/coordinator.js'),
  ]);
  const endpoint = coordinatorEndpoint(textOption(args, 'join'), process.env);
  const machines = await gathered.gather(endpoint, plan.machines, { tested: external, observer, signal });
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => machines.close());
  return await run(machines);
}

export async function workerCommand(args: Args): Promise<number> {
  if (textOption(args, 'join') === '')
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'lockbench worker needs the option --join',
      `Example: ${commandLine('worker --join redis://coordinator:6379')}`,
    );
  const [{ serveRuns }, { coordinatorEndpoint }] = await Promise.all([
    import('../measure/machines/machine-agent.js'),
    import('../measure/machines/coordinator.js'),
  ]);
  const progress = progressFor(args);
  const interruption = listenForInterruption(progress);
  const names = parseStrategies([args['strategy'] ?? []].flat().map(String)).map(({ name }) => name);
  setPermission({ allowsAll: args['allow-other-servers'] === true, allowsPrograms: args['allow-programs'] === true });
  setPermission({ allowsStartupWrites: args['allow-startup-writes'] === true });
  await serveRuns(
    {
      endpoint: coordinatorEndpoint(textOption(args, 'join'), process.env),
      ownLocks: names.filter(isPath).map((name) => (isCommand(name) ? name : resolve(name))),
      note: (text) => progress.note(text),
      signal: interruption.signal,
    },
    args['once'] === true,
  );
  return interruption.signal.aborted ? interruption.exitCode() : exitCodes.ok;
}
