/**
 * Decides the width and the colours of the output. NO_COLOR turns colours off (no-color.org), and FORCE_COLOR turns
 * them on (force-color.org). If both are set, FORCE_COLOR wins, as in Node.
 */
import type { ReportStyle } from '../reports/shared/page.js';
import { commandLine, typedName } from '../base/command-line.js';
import { LockbenchError, errorCodes, exitCodes } from '../contract/index.js';
import { hideSecrets } from '../base/passwords.js';
import { explainSystemError } from '../base/system-errors.js';
import { sanitizeForTerminal, visible } from '../base/terminal-text.js';
import { blockedTexts, forgetBlocked } from '../user-code/warnings.js';

export interface TerminalStyle extends ReportStyle {
  /** True if the output is a terminal, in which a printed line can be overwritten. */
  readonly live: boolean;
}

export interface Screen {
  readonly isTTY?: boolean;
  readonly columns?: number;
}

const pageColumns = 100;

export function terminalStyle(stream: Screen, env: Readonly<Record<string, string | undefined>>): TerminalStyle {
  const capable = stream.isTTY === true && env.TERM !== 'dumb';
  return { columns: columnsOf(stream, env), colour: forced(env) ?? (capable && !isSet(env.NO_COLOR)), live: capable };
}

function forced({ FORCE_COLOR: force }: Readonly<Record<string, string | undefined>>): boolean | null {
  if (force === undefined) return null;
  return force !== '0' && force !== 'false';
}

/** Returns whether the variable has a value. An empty variable counts as not set, as defined by no-color.org. */
function isSet(value: string | undefined): boolean {
  return value !== undefined && value !== '';
}

function columnsOf(stream: Screen, env: Readonly<Record<string, string | undefined>>): number {
  if (stream.isTTY === true && stream.columns !== undefined && stream.columns > 0) return stream.columns;
  const requested = Number(env.COLUMNS);
  return Number.isInteger(requested) && requested > 0 ? requested : pageColumns;
}

/**
 * Writes text to standard output. It is not an error if the reading program has already ended, such as `head` in `bench
 * | head`.
 */
export function print(text: string): Promise<void> {
  return write(sanitizeForTerminal(text));
}

/** Writes text without escaping control characters. Use `print` for everything except commands to GitHub Actions. */
export function write(text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(text, (error) => {
      const code = (error as NodeJS.ErrnoException | null | undefined)?.code;
      if (error == null || code === 'EPIPE') resolve();
      else
        reject(
          new LockbenchError(
            'NOT_WRITABLE',
            `the report could not be written to standard output: ${error.message}`,
            `To print the report again: ${commandLine('report FOLDER')}`,
          ),
        );
    });
  });
}

export async function finish(exitCode: number): Promise<void> {
  await print('').catch(() => {});
  process.exit(exitCode);
}

/**
 * Prints an error message and returns the exit code. Unexpected errors are bugs in lockbench, so their stack trace is
 * printed as well.
 */
export function reportError(given: unknown): number {
  const error = explainSystemError(given);
  // A skipped change can be the reason why the user's code has failed.
  for (const text of blockedTexts()) printError(`${text}\n`);
  forgetBlocked();
  if (error instanceof LockbenchError && error.code !== 'INTERNAL') {
    printError(`${error.message}\n${error.hint === '' ? '' : `${error.hint}\n`}`);
    return errorCodes[error.code];
  }
  const trace = error instanceof Error ? (error.stack ?? error.message) : String(error);
  printError(`this is a bug in lockbench, please report it:\n${trace}\n`);
  return exitCodes.harness;
}

function printError(text: string): void {
  process.stderr.write(sanitizeForTerminal(visible(hideSecrets(`${typedName()}: ${text}`))));
}
