/** Formats lockbench commands that the user can paste into a shell. Put such a command at the end of a line. */
import { existsSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { shellQuoted } from './shell-text.js';

/** Name of the environment variable that passes the start command, such as `npx lockbench`, to workers. */
export const commandVariable = 'LOCKBENCH_COMMAND';

const usualName = 'npx lockbench';
const packageRoot = join(import.meta.dirname, '..', '..', '..');

function programName(): string {
  return process.env[commandVariable] ?? usualName;
}

/** Returns the name with which this process was started: `bench`, or otherwise `lockbench`. */
export function typedName(): string {
  return basename(process.argv[1] ?? '') === 'bench' ? 'bench' : 'lockbench';
}

/** Returns a whole command, such as `npx lockbench list faults`. */
export function commandLine(words: string): string {
  return `${programName()} ${words}`.trim();
}

/** Splits a message into its text and the shell command at its end. The command is null if there is none. */
export function splitAtCommand(text: string): readonly [before: string, command: string | null] {
  const at = text.indexOf(`: ${programName()} `);
  return at === -1 ? [text, null] : [text.slice(0, at + 1), text.slice(at + 2).replace(/(?<=[\w'])\.$/, '')];
}

/** Ends a text with a full stop, unless it ends with a command. */
export function withFullStop(text: string): string {
  return splitAtCommand(text)[1] === null ? `${text}.` : text;
}

/**
 * Returns the shell command that starts lockbench in the folder `cwd`, such as `npx lockbench`.
 * @param script Path of the script that Node.js is running.
 */
export function nameOfProgram(script: string, cwd: string, env: NodeJS.ProcessEnv): string {
  const [, manager] = /^(pnpm|yarn)\//.exec(env['npm_config_user_agent'] ?? '') ?? [];
  if (manager !== undefined && isInstalledFor(cwd)) return `${manager} lockbench`;
  // Suggests npx only for a local installation. Without one, npx would try to download lockbench.
  if (isInstalledFor(cwd)) return usualName;
  const isOnPath = (env['PATH'] ?? '').split(delimiter).includes(dirname(script));
  return isOnPath && !script.includes('node_modules') ? basename(script) : `node ${shellQuoted(script)}`;
}

function isInstalledFor(folder: string): boolean {
  if (folder === packageRoot || existsSync(join(folder, 'node_modules', '.bin', 'lockbench'))) return true;
  return dirname(folder) !== folder && isInstalledFor(dirname(folder));
}
