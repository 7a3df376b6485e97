import { comparisonOptions, otherOptions, runOptions, type Command, type Option } from './options.js';
import { showDefault } from './read-options.js';

export const allOptions: Readonly<Record<string, Option>> = { ...comparisonOptions, ...runOptions, ...otherOptions };

/** Returns the options that a command accepts, with the help texts and defaults for that command. */
export function optionsOf(command: Command): Readonly<Record<string, Option>> {
  return Object.fromEntries(
    Object.entries(allOptions)
      .filter(([, { commands }]) => commands.includes(command))
      .map(([name, option]) => [name, { ...option, ...option.byCommand?.[command] } as Option]),
  );
}

/** Returns the default of an option for help texts. */
export function defaultOf(option: Option): string {
  return option.defaultText ?? (showDefault(option) || 'none');
}
