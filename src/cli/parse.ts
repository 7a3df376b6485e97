import yargs from 'yargs';
import { LockbenchError } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { nearest } from '../user-code/plugins.js';
import { allOptions } from '../plan/command-options.js';
import { configSections } from '../plan/config.js';
import { infoOptions, type Command, type Option } from '../plan/options.js';
import { isBlank } from '../plan/read-options.js';
import type { Args } from './args.js';
import { formatNamed, formatOfFile, unusedPath } from './report-files.js';
import { withLocksInPlace } from './lock-argument.js';
import { optionHint, withoutAliases, wordHint } from './habits.js';

export async function parseArguments(words: readonly string[], commands: readonly string[]): Promise<Args> {
  const helpHint = `To see all options: ${commandLine(`${words.find((word) => commands.includes(word)) ?? 'run'} --help`)}`;
  const cli = yargs(withPlainFlags(withoutAliases(words)))
    .parserConfiguration({
      'camel-case-expansion': false,
      'parse-numbers': false,
      'parse-positional-numbers': false,
      'duplicate-arguments-array': true,
      'boolean-negation': false,
      'dot-notation': false,
    })
    .help(false)
    .version(false)
    .exitProcess(false)
    .fail((message, error) => {
      throw new LockbenchError('BAD_ARGUMENT', message ?? error.message, helpHint);
    });
  for (const name of Object.keys(infoOptions)) cli.option(name, { type: 'boolean' });
  for (const [name, { kind }] of Object.entries(allOptions))
    cli.option(name, kind === 'boolean' ? { type: 'boolean' } : { type: 'string', requiresArg: true });
  const typed = (await cli.parseAsync()) as Args;
  refuseEmpty(typed, words);
  refuseUnknownOptions(typed, helpHint);
  const args = await withLocksInPlace(typed, commands);
  refuseWrongWords(args, commands);
  return args;
}

const flagValues: Readonly<Record<string, RegExp>> = { true: /^(true|1|yes|on)$/i, false: /^(false|0|no|off)$/i };

/** Rewrites a flag with a value, such as `--dry-run=1`, because yargs reads every value but `true` as false. */
function withPlainFlags(words: readonly string[]): string[] {
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const isFlag = (name = ''): boolean => Object.hasOwn(infoOptions, name) || allOptions[name]?.kind === 'boolean';
  const valueOf = (text: string): string | undefined =>
    Object.keys(flagValues).find((one) => flagValues[one].test(text.trim()));
  return words.map((word, at) => {
    if (at > end) return word;
    if (isFlag(/^--(.*)/.exec(words[at - 1] ?? '')?.[1]) && valueOf(word) !== undefined) return String(valueOf(word));
    const [, name, text = ''] = /^--([\w-]+)=(.+)$/s.exec(word) ?? [];
    if (!isFlag(name)) return word;
    if (valueOf(text) !== undefined) return `--${name}=${valueOf(text)}`;
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--${name}: got ${JSON.stringify(text)}, expected true or false`,
      `To turn it on, write only --${name}.`,
    );
  });
}

function refuseUnknownOptions(args: Args, helpHint: string): void {
  const known = [...Object.keys(allOptions), ...Object.keys(infoOptions)];
  for (const name of Object.keys(args)) {
    if (known.includes(name) || ['_', '$0'].includes(name)) continue;
    const near = nearest(name, known);
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `there is no option ${name.length === 1 ? '-' : '--'}${name}`,
      fileHint(args[name]) ??
        optionHint(name, args) ??
        (formatOfFile(`a.${name}`) !== null || name === 'junit'
          ? `Did you mean --format ${formatNamed(name)}?`
          : null) ??
        (near.length > 0 ? `Did you mean --${near.join(' or --')}?` : helpHint),
    );
  }
  const format = [args['report'] ?? []].flat().find((text) => /^[\w-]+$/.test(String(text)));
  const file = args._.find((word) => formatOfFile(word) !== null);
  if (format !== undefined && file !== undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--report: got ${JSON.stringify(format)}, but expected FORMAT=PATH`,
      `Did you mean --report ${String(format)}=${unusedPath(file)}?`,
    );
}

function refuseWrongWords(args: Args, commands: readonly string[]): void {
  const [command = 'run', ...rest] = args._;
  if (!commands.includes(command)) {
    const near = nearest(command, commands);
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `there is no command ${JSON.stringify(command)}`,
      wordHint(command) ??
        (near.length > 0
          ? `Did you mean ${near.join(' or ')}?`
          : `The commands are ${commands.join(', ')}. To benchmark a lock, give its name or its path: ${commandLine('./our-lock.mjs')}`),
    );
  }
  refuseMisplaced(args, command as Command);
  const taken =
    command === 'report'
      ? Infinity
      : ['check', 'list', 'init', 'debate', 'scorecard', 'simulate', 'compare'].includes(command)
        ? 1
        : 0;
  if (rest.length > taken)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `too many arguments: ${rest.slice(taken).join(' ')}`,
      command === 'ci'
        ? 'To choose a configuration file, use --config.'
        : `To see the arguments of each command: ${commandLine('--help')}`,
    );
}

/** Returns a hint if the value of a wrong option is the name of a report file, as in `--output result.html`. */
function fileHint(value: unknown): string | null {
  const isReport = typeof value === 'string' && formatOfFile(value) !== null && !/\.json$/i.test(value);
  return isReport ? `To write a report, use --report ${unusedPath(value)}` : null;
}

/** Throws if an option has an empty value. For example, `--redis "$REDIS"` is empty if the variable is not set. */
function refuseEmpty(args: Args, words: readonly string[]): void {
  const empty = Object.keys(args).filter((name) => [args[name]].flat().some(isBlank));
  // Finds flags such as `--quiet=` in the raw arguments, because yargs does not report their value as empty.
  const switches = words.flatMap((word) => /^--([\w-]+)=$/.exec(word)?.[1] ?? []);
  if (empty.length + switches.length === 0) return;
  const names = [...new Set([...empty, ...switches])].map((name) => (name === '_' ? 'an argument' : `--${name}`));
  throw new LockbenchError(
    'BAD_ARGUMENT',
    names.map((name) => `${name} has an empty value`).join('\n'),
    'If the value comes from a shell variable, check that it is set. Otherwise, pass a value or remove the option.',
  );
}

/**
 * These commands accept all benchmark options, so that a script can pass the same options to every command. The
 * commands ignore these options, except for `scorecard --explain`.
 */
const acceptingRunOptions: readonly Command[] = ['scorecard', 'worker', 'check', 'report', 'list', 'init', 'doctor'];

function accepts(command: Command, { commands, isNeverIgnored }: Option): boolean {
  const acceptsRun = acceptingRunOptions.includes(command) && !isNeverIgnored;
  // Scripts may give the same options to `compare` and `calibrate`.
  const alsoOf: Partial<Readonly<Record<Command, readonly Command[]>>> = { ci: configSections, calibrate: ['compare'] };
  const others = alsoOf[command] ?? (acceptsRun ? (['run'] as const) : []);
  return [command, ...others].some((one) => commands.includes(one));
}

/** Throws if the user set an option that the command does not support. */
function refuseMisplaced(args: Args, command: Command): void {
  const misplaced = Object.entries(allOptions).filter(
    ([name, option]) => args[name] !== undefined && !accepts(command, option),
  );
  if (misplaced.length === 0) return;
  const [[first, { commands, whyNot }]] = misplaced as [[string, Option]];
  const options = misplaced
    .filter(([, one]) => String(one.commands) === String(commands) && one.whyNot === whyNot)
    .map(([name]) => `--${name}`)
    .join(' and ');
  const reason = whyNot?.[command];
  throw new LockbenchError(
    'BAD_ARGUMENT',
    command === 'run'
      ? `${options} works only with a command such as lockbench ${commands[0]}`
      : `lockbench ${command} does not support ${options}${reason === undefined ? '' : `, because ${reason}`}`,
    fileHint(args[first]) ??
      `Use one of these commands: ${commands.join(', ')}. To see the options of a command, run it with --help.`,
  );
}
