import type { OptionField, OptionValue } from '../contract/index.js';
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
export function parsedOption(args: RawOptions, name: string): OptionValue | null {
  const { [name]: given } = args;
  if (given === undefined) return null;
  const parsed = parseField(allOptions[name] as OptionField, String(given));
  if ('value' in parsed) return parsed.value;
  const problems = new Problems();
  problems.add(`--${name}`, String(given), parsed.expected);
  problems.throwIfAny();
  return null;
}
