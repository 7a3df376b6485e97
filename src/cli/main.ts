/**
 * The entry point of `bench`. Each command loads only the modules that it needs, so that `bench --help` starts fast.
 */
import { LockbenchError, exitCodes } from '../contract/index.js';
import { commandVariable, nameOfProgram } from '../base/command-line.js';
import type { Command } from '../plan/options.js';
import type { Args } from './args.js';
import { reportError, finish, print } from './terminal.js';

const commands: Readonly<Record<Command, (args: Args) => Promise<number>>> = {
  run: async (args) => (await import('./step.js')).perform(args, (await import('./run.js')).prepareRun),
  check: async (args) => (await import('./check.js')).checkCommand(args),
  report: async (args) => (await import('./report.js')).reportCommand(args),
  conform: async (args) => (await import('./step.js')).perform(args, (await import('./conform.js')).prepareConformance),
  compare: async (args) => (await import('./step.js')).perform(args, (await import('./compare.js')).prepareComparison),
  calibrate: async (args) =>
    (await import('./step.js')).perform(args, (await import('./compare.js')).prepareCalibration),
  ci: async (args) => (await import('./ci.js')).ciCommand(args),
  scorecard: async (args) =>
    (await import('./step.js')).perform(args, (await import('./scorecard.js')).prepareScorecard),
  simulate: async (args) =>
    (await import('./step.js')).perform(args, (await import('./simulate.js')).prepareSimulation),
  worker: async (args) => (await import('./machines.js')).workerCommand(args),
  list: async (args) => (await import('./list.js')).listCommand(args),
  init: async (args) => (await import('./init.js')).initCommand(args),
  debate: async (args) => (await import('./debate.js')).debateCommand(args),
  doctor: async (args) => (await import('./doctor.js')).doctorCommand(args),
};

function isCommand(word: string): word is Command {
  return Object.hasOwn(commands, word);
}

const widestHelp = 110;

async function printHelp(words: readonly string[]): Promise<number> {
  const { helpText, overviewText } = await import('./help.js');
  const columns = Math.min(widestHelp, process.stdout.columns ?? widestHelp);
  const command = words.find(isCommand);
  await print(command === undefined ? overviewText(columns) : helpText(columns, command));
  return exitCodes.ok;
}

async function printVersion(): Promise<number> {
  await print(`${(await import('../base/packages.js')).packageVersion()}\n`);
  return exitCodes.ok;
}

async function main(words: readonly string[]): Promise<number> {
  const options = words.includes('--') ? words.slice(0, words.indexOf('--')) : words;
  if (options.includes('--help') || options.includes('-h')) return printHelp(options);
  if (options.includes('--version')) return printVersion();
  if (words[0] === 'completion' || words[0] === '--get-yargs-completions')
    return (await import('./completion.js')).completionCommand(words);
  if (process.platform === 'win32')
    throw new LockbenchError('NO_SERVER', 'on Windows, run lockbench inside WSL (wsl --install)');
  const { parseArguments } = await import('./parse.js');
  const args = await parseArguments(words, Object.keys(commands));
  if (args['help'] === true) return printHelp(options);
  if (args['version'] === true) return printVersion();
  // Let `console.log` write to standard error, because standard output is only for the report.
  const { Console } = await import('node:console');
  globalThis.console = new Console(process.stderr, process.stderr);
  return commands[(args._[0] ?? 'run') as Command](args);
}

process.env[commandVariable] ??= nameOfProgram(process.argv[1]!, process.cwd(), process.env);
process.stdout.on('error', () => {});
process.stderr.on('error', () => {});
// Reports errors that libraries throw outside of `main`, such as "too many open files".
process.on('uncaughtException', (error) => void finish(reportError(error)));
main(process.argv.slice(2)).then(finish, (error: unknown) => finish(reportError(error)));
