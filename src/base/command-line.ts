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

/** Tells a command from a sentence about the program, such as "lockbench killed the primary". */
const firstArgument =
  /^(-|(run|scorecard|simulate|compare|calibrate|conform|ci|worker|check|report|list|init|debate|doctor)\b)/;

/** Splits a message into its text and the shell command at its end. The command is null if there is none. */
export function splitAtCommand(text: string): readonly [before: string, command: string | null] {
  const start = `: ${programName()} `;
  let at = text.indexOf(start);
  while (at !== -1 && !firstArgument.test(text.slice(at + start.length))) at = text.indexOf(start, at + 1);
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
  // A package manager puts node_modules on the PATH only while it runs a command.
  const isOnPath = (env['PATH'] ?? '').split(delimiter).includes(dirname(script)) && !script.includes('node_modules');
  if (isOnPath) return basename(script);
  // Suggests npx only for a local installation. Without one, npx would try to download lockbench.
  if (!isInstalledFor(cwd)) return `node ${shellQuoted(script)}`;
  const [, manager] = /^(pnpm|yarn)\//.exec(env['npm_config_user_agent'] ?? '') ?? [];
  return manager === undefined ? usualName : `${manager} lockbench`;
}

function isInstalledFor(folder: string): boolean {
  if (folder === packageRoot || existsSync(join(folder, 'node_modules', '.bin', 'lockbench'))) return true;
  return dirname(folder) !== folder && isInstalledFor(dirname(folder));
}
