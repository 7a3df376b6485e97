/**
 * A command first checks its options and only then starts to work. Therefore `bench ci` can check the options of all
 * steps before it runs the first one.
 */
import { exitCodes } from '../contract/index.js';
import { addDotenvNote, dotenvNotes } from '../user-code/dotenv.js';
import { setLoading } from '../user-code/load-limit.js';
import { parsedOption, type Args } from './args.js';
import { withConsent } from './consent.js';
import type { LocksOfCommand } from './other-servers.js';
import { createProgress, type Progress } from './progress.js';
import { print, terminalStyle } from './terminal.js';
import { noOtherServers, setPermission, type ServerPermission } from '../user-code/permission.js';
import type { RawOptions } from '../plan/options.js';
import type { Page } from '../reports/shared/page.js';
import { nowMs, yieldTurn } from '../base/clock.js';
import { printable } from '../base/terminal-text.js';

export interface PreparedCommand extends LocksOfCommand {
  /** The validated settings, which --dry-run prints as JSON. */
  readonly plan: unknown;
  /** The first lines of the run, which --dry-run prints instead of the JSON in a terminal. */
  readonly opening?: readonly string[];
  /** Warnings about the options. --dry-run prints them. In a real run, the method `run` must print them. */
  readonly warnings?: readonly string[];
  /**
   * Executes the command. Resolves with the exit code.
   * @param onReport Gets the report, whose verdict can say more than the exit code
   */
  run(progress: Progress, interruption: Interruption, onReport?: (page: Page) => void): Promise<number>;
  /** Files that the command needs until it ends, such as a checkout of a git revision. */
  readonly temporary?: Disposable;
}

export type PrepareCommand = (args: Args, onPhase: (text: string) => void) => Promise<PreparedCommand>;

export function progressFor(args: Args): Progress {
  return createProgress(process.stderr, {
    ...terminalStyle(process.stderr, process.env),
    quiet: args['quiet'] === true,
  });
}

export async function perform(args: Args, prepare: PrepareCommand): Promise<number> {
  const progress = progressFor(args);
  const interruption = listenForInterruption(progress);
  const attempt = (): Promise<number> => prepareAndRun(args, prepare, progress, interruption);
  return withConsent(args, attempt)
    .catch((error: unknown) => exitCodeAfter(error, interruption))
    .finally(() => progress.end());
}

async function prepareAndRun(
  args: Args,
  prepare: PrepareCommand,
  progress: Progress,
  interruption: Interruption,
): Promise<number> {
  chooseLoading(args, (text) => progress.phase(text));
  const step = await Promise.race([prepare(args, (text) => progress.phase(text)), interrupted(interruption)]);
  if (step === null) return interruption.exitCode();
  using _temporary = step.temporary;
  if (args['dry-run'] !== true) {
    const permission = await Promise.race([checkOtherServers(step, args, progress), interrupted(interruption)]);
    if (permission === null) return interruption.exitCode();
    setPermission(permission);
    await noteVariables(step, progress);
    return await step.run(progress, interruption);
  }
  await noteVariables(step, progress);
  for (const text of step.warnings ?? []) progress.note(text);
  await print(`${dryRunText(step, args, process.stdout.isTTY)}\n`);
  return exitCodes.ok;
}

export function dryRunText(
  step: Pick<PreparedCommand, 'plan' | 'opening'>,
  args: RawOptions,
  isTerminal: boolean,
): string {
  if (step.opening === undefined || !isTerminal || args['format'] === 'json') return JSON.stringify(step.plan, null, 2);
  const closing = 'The options are valid, and nothing has run. For the whole plan, add --json';
  return [...step.opening.map(printable), closing].join('\n');
}

export function chooseLoading(args: RawOptions, onPhase: (text: string) => void): void {
  setLoading(parsedOption(args, 'load-timeout') as number | null, onPhase);
}

/** Names the variables of `--dotenv` or `.env` that the user's locks do not get. The report repeats them. */
export async function noteVariables({ locks }: PreparedCommand, progress: Progress): Promise<void> {
  if (locks.some(({ file }) => file !== null))
    (await (await import('../verify/own-lock/unset-variables.js')).unsetVariableNotes(locks)).forEach(addDotenvNote);
  for (const text of dotenvNotes()) progress.note(text);
}

/** Returns which servers the user's own locks may connect to, besides the test servers. */
export async function checkOtherServers(
  step: PreparedCommand,
  args: RawOptions,
  progress: Progress,
): Promise<ServerPermission> {
  if (step.locks.every(({ file, calls }) => file === null || calls !== undefined)) return noOtherServers;
  (await import('../verify/own-lock/tables.js')).showSkipped((text) => progress.note(text));
  return (await import('./other-servers.js')).permissionFor(step, args, progress);
}

/**
 * Returns the exit code if the user interrupted the command, and rethrows `error` otherwise. Errors after Ctrl-C are
 * expected, because Ctrl-C also kills the child processes.
 */
export async function exitCodeAfter(error: unknown, { signal, exitCode }: Interruption): Promise<number> {
  // Waits one turn of the event loop, because a child's exit can be reported before the Ctrl-C that caused it.
  await yieldTurn();
  if (!signal.aborted) throw error;
  return exitCode();
}

function interrupted({ signal }: Interruption): Promise<null> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(null), { once: true }));
}

/** Ignore a second signal within this time. A single Ctrl-C can arrive twice: from the terminal and from npm. */
const sameSignalMs = 300;

export interface Interruption {
  readonly signal: AbortSignal;
  exitCode(): number;
}

/**
 * Handles SIGINT, SIGTERM and SIGHUP. The first signal ends a run early and keeps its results. The second signal ends
 * the program immediately.
 */
export function listenForInterruption(progress: Pick<Progress, 'note'>): Interruption {
  const controller = new AbortController();
  let exitCode: number = exitCodes.interrupted;
  let atMs = -Infinity;
  const onSignal = (signal: NodeJS.Signals): void => {
    exitCode = signal === 'SIGTERM' ? exitCodes.terminated : exitCodes.interrupted;
    if (controller.signal.aborted) {
      if (nowMs() - atMs > sameSignalMs) process.exit(exitCode);
      return;
    }
    atMs = nowMs();
    progress.note(
      `${signal === 'SIGTERM' ? 'terminated' : 'interrupted'}: stopping the run and saving partial results. To quit immediately, press Ctrl-C again`,
    );
    controller.abort();
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, onSignal);
  return { signal: controller.signal, exitCode: () => exitCode };
}
