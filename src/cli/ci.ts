/**
 * `bench ci`: runs all steps of a configuration file, even if one of them fails. Returns the exit code of the step with
 * the worst result.
 */
import { resolve } from 'node:path';
import { LockbenchError, exitCodes } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { setPermission, type ServerPermission } from '../user-code/permission.js';
import { hidePasswords } from '../base/passwords.js';
import { shellQuoted } from '../base/shell-text.js';
import { painter, printable } from '../base/terminal-text.js';
import { readSmallFile, whyUnreadable } from '../base/small-file.js';
import { refuseUnusableInputs, refuseWrongPrograms } from '../measure/run/before-contact.js';
import { fieldsOf, parseConfig, type ConfigSection, type ConfigStep } from '../plan/config.js';
import { configFile, runOptions, type RawOptions } from '../plan/options.js';
import type { Args } from './args.js';
import { concludeSteps, type StepResult } from './ci-summary.js';
import { prepareComparison } from './compare.js';
import { prepareConformance } from './conform.js';
import { withConsent } from './consent.js';
import { splitReport } from './report-files.js';
import {
  checkOtherServers,
  chooseLoading,
  exitCodeAfter,
  listenForInterruption,
  type Interruption,
  noteVariables,
  progressFor,
  type PrepareCommand,
  type PreparedCommand,
} from './step.js';
import { prepareRun } from './run.js';
import { reportError, print, terminalStyle } from './terminal.js';

const prepares: Readonly<Record<ConfigSection, PrepareCommand>> = {
  run: prepareRun,
  conform: prepareConformance,
  compare: prepareComparison,
};

export async function ciCommand(args: Args): Promise<number> {
  const file = typeof args['config'] === 'string' ? args['config'] : configFile;
  const steps = withOverrides(parseConfig(read(file), file), args);
  checkReports(steps, file);
  const prepared: PreparedCommand[] = [];
  const progress = progressFor(args);
  using cleanUp = new DisposableStack();
  const asking = <T>({ options }: ConfigStep, work: () => Promise<T>): Promise<T> =>
    withConsent({ ...options, ...args }, work);
  for (const step of steps)
    prepared.push(await asking(step, () => prepare(step, file, args, cleanUp, (text) => progress.phase(text))));
  progress.end();
  if (args['dry-run'] === true) {
    for (const text of prepared.flatMap(({ warnings = [] }) => warnings)) progress.note(text);
    await print(`${steps.map(commandOf).join('\n')}\n`);
    return exitCodes.ok;
  }
  const permissions: ServerPermission[] = [];
  for (const [at, step] of prepared.entries())
    permissions.push(
      await asking(steps[at], () => checkOtherServers(step, { ...steps[at].options, ...args }, progress)),
    );
  const results = await runAll(steps, prepared, permissions, args);
  const { text, exitCode } = concludeSteps(steps, results);
  await print(text);
  return exitCode;
}

/** Throws if two steps write to the same report file, because the second report would replace the first one. */
function checkReports(steps: readonly ConfigStep[], file: string): void {
  const writers = new Map<string, string>();
  for (const { title, options } of steps) {
    for (const report of [options['report'] ?? []].flat().map(String)) {
      const path = resolve(splitReport(report).path);
      const other = writers.get(path);
      if (other !== undefined)
        throw new LockbenchError(
          'BAD_PLAN',
          `${file}: ${title}: --report ${report} writes to the same file as the report of ${other}`,
          'Use a different file for each report.',
        );
      writers.set(path, title);
    }
  }
}

function read(file: string): string {
  try {
    return readSmallFile(file);
  } catch (cause) {
    throw new LockbenchError(
      'BAD_PLAN',
      `the configuration file ${file} cannot be read: ${whyUnreadable(cause)}`,
      `Create the file ${configFile}, or choose another file with --config. Example: { "run": { "strategy": "redlock", ` +
        '"threshold": ["violations==0"] } }',
      { cause },
    );
  }
}

async function prepare(
  { section, title, options }: ConfigStep,
  file: string,
  args: Args,
  cleanUp: DisposableStack,
  onPhase: (text: string) => void,
): Promise<PreparedCommand> {
  try {
    chooseLoading(options, onPhase);
    const step = await prepares[section]({ _: [section], ...options, config: file, quiet: args['quiet'] }, onPhase);
    cleanUp.use(step.temporary);
    await refuseUnusableInputs(step.locks);
    await refuseWrongPrograms(step.locks);
    return step;
  } catch (error) {
    if (!(error instanceof LockbenchError)) throw error;
    const message = error.message
      .split('\n')
      .map((line) => `${file}: ${title}: ${line}`)
      .join('\n');
    throw new LockbenchError(error.code, message, error.hint, { cause: error });
  }
}

/**
 * Adds the options from the command line to all steps that support them. They override the options from the
 * configuration file.
 */
export function withOverrides(steps: readonly ConfigStep[], args: Args): readonly ConfigStep[] {
  const ciOptions = [
    '_',
    '$0',
    'config',
    'quiet',
    'dry-run',
    'allow-other-servers',
    'allow-programs',
    'allow-startup-writes',
    'help',
    'version',
  ];
  const given = Object.entries(args).filter(
    (entry): entry is [string, string] => !ciOptions.includes(entry[0]) && entry[1] !== undefined,
  );
  for (const [name, value] of given) {
    const single = typeof value === 'string' && runOptions[name]?.kind !== 'texts';
    if (single && steps.some(({ section }) => Object.hasOwn(fieldsOf(section), name))) continue;
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `lockbench ci does not support --${name} on the command line`,
      "Set it on the steps in the configuration file, or run the step's command directly.",
    );
  }
  return steps.map((step) => ({
    ...step,
    options: {
      ...step.options,
      ...Object.fromEntries(given.filter(([name]) => Object.hasOwn(fieldsOf(step.section), name))),
    },
  }));
}

async function runAll(
  steps: readonly ConfigStep[],
  prepared: readonly PreparedCommand[],
  permissions: readonly ServerPermission[],
  args: Args,
): Promise<StepResult[]> {
  const paint = painter(terminalStyle(process.stdout, process.env).colour);
  let progress = progressFor(args);
  const interruption = listenForInterruption({ note: (text) => progress.note(text) });
  const results: StepResult[] = [];
  for (const [i, step] of prepared.entries()) {
    if (interruption.signal.aborted) break;
    progress = progressFor(args);
    await print(`${i === 0 ? '' : '\n'}${paint('bold', printable(steps[i].title))}\n`);
    setPermission(permissions[i]);
    results.push(await runStep(step, { ...steps[i].options, ...args }, progress, interruption));
  }
  return results;
}

async function runStep(
  step: PreparedCommand,
  options: RawOptions,
  progress: ReturnType<typeof progressFor>,
  interruption: Interruption,
): Promise<StepResult> {
  let report: StepResult['report'];
  try {
    const run = async (): Promise<number> => {
      await noteVariables(step, progress);
      return step.run(progress, interruption, (page) => (report = page));
    };
    const exitCode = await withConsent(options, run).catch((error: unknown) => exitCodeAfter(error, interruption));
    return { exitCode, report };
  } catch (error) {
    progress.end();
    return { exitCode: reportError(error) };
  } finally {
    progress.end();
  }
}

function commandOf({ section, options }: ConfigStep): string {
  const given = Object.entries(options).flatMap(([name, value]) =>
    [value]
      .flat()
      .flatMap((one) =>
        one === true
          ? [`--${name}`]
          : [`--${name}`, shellQuoted(name === 'postgres' ? hidePasswords(String(one)) : String(one))],
      ),
  );
  return commandLine([...(section === 'run' ? [] : [section]), ...given].join(' '));
}
