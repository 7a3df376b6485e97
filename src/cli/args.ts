import { LockbenchError, type OptionField, type OptionValue } from '../contract/index.js';
import { allOptions } from '../plan/command-options.js';
import { runOptions, type RawOptions } from '../plan/options.js';
import { Problems } from '../plan/problems.js';
import { parseField } from '../plan/read-options.js';

/** The parsed command line. `_` contains the words that are not options, such as the name of the command. */
export type Args = RawOptions & { readonly _: readonly string[] };

/** Returns the value of an option as text. If the user did not set the option, returns its default value. */
export function textOption(args: RawOptions, name: string): string {
  return String(args[name] ?? runOptions[name].default);
}

/** Parses and validates a single option, such as `--budget`. Returns null if the user did not set it. */
export function parsedOption(
  args: RawOptions,
  name: string,
  changes: { readonly min?: number } = {},
): OptionValue | null {
  const { [name]: given } = args;
  if (given === undefined) return null;
  const parsed = parseField({ ...allOptions[name], ...changes } as OptionField, String(given));
  if ('value' in parsed) return parsed.value;
  const problems = new Problems();
  problems.add(`--${name}`, String(given), parsed.expected);
  problems.throwIfAny();
  return null;
}

/** Returns the number of test cases for a simulation. Null if the user did not set `--stories`. */
export function testCaseCountOf(args: RawOptions): number | null {
  return parsedOption(args, 'stories', { min: 1 }) as number | null;
}

/** Returns whether a benchmark searches the user's lock for bugs, or runs only the base cases. */
export function searchesOf(args: RawOptions): true | 'never' {
  const stories = parsedOption(args, 'stories');
  if (stories === null) return true;
  if (stories === 0) return 'never';
  const hint = 'To choose the number of test cases, use lockbench simulate.';
  throw new LockbenchError('BAD_ARGUMENT', `--stories: got ${stories}, but a benchmark takes only 0`, hint);
}
