/**
 * Completes commands and options when the user presses the tab key. `bench completion` prints the script that bash or
 * zsh needs for this.
 */
import yargs from 'yargs';
import { typedName } from '../base/command-line.js';
import { listPlugins, type Named } from '../user-code/plugins.js';
import { exitCodes } from '../contract/index.js';
import { allOptions } from '../plan/command-options.js';
import { commandHelp } from './help.js';

export async function completionCommand(words: readonly string[]): Promise<number> {
  const found = await candidates(words.at(-1) ?? '', words.at(-2) ?? '');
  await yargs([...words])
    .scriptName(typedName())
    .help(false)
    .version(false)
    .exitProcess(false)
    .completion('completion', false, () => found)
    .parseAsync();
  return exitCodes.ok;
}

async function candidates(current: string, before: string): Promise<string[]> {
  const kind = before.startsWith('--') ? allOptions[before.slice(2)]?.plugin : undefined;
  if (kind !== undefined) return (await listPlugins<Named>(kind)).map(({ name }) => name);
  return current.startsWith('-') ? Object.keys(allOptions).map((name) => `--${name}`) : Object.keys(commandHelp);
}
