/** Asks the user in a terminal before their code does something that lockbench cannot guard. */
import { createInterface } from 'node:readline';
import { printable } from '../base/terminal-text.js';
import { LockbenchError } from '../contract/index.js';
import type { RawOptions } from '../plan/options.js';
import { useDotenv } from '../user-code/dotenv.js';
import { setPermission } from '../user-code/permission.js';
import { parsedOption } from './args.js';

let hasAgreedToPrograms = false;

/** Returns false without a terminal, and after Ctrl-C. */
export async function agrees(text: string, question = 'Continue?'): Promise<boolean> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return false;
  // `terminal: false` lets Ctrl-C raise SIGINT as usual, instead of being handled by readline.
  const lines = createInterface({ input: process.stdin, terminal: false });
  process.stderr.write(`\r\u001b[J${printable(text)}.\n${question} [y/N] `);
  return new Promise<boolean>((resolve) => {
    lines.once('line', (line) => resolve(/^\s*y(es)?\s*$/i.test(line)));
    lines.once('close', () => resolve(false));
    process.once('SIGINT', () => resolve(false));
  }).finally(() => lines.close());
}

/** Runs `work` with what the options give the user's code. If that code wants to start a program, asks the user, and then starts over. */
export async function withConsent<T>(options: RawOptions, work: () => Promise<T>): Promise<T> {
  const allowsPrograms = hasAgreedToPrograms || parsedOption(options, 'allow-programs') === true;
  setPermission({ allowsPrograms, allowsStartupWrites: parsedOption(options, 'allow-startup-writes') === true });
  if (Array.isArray(options['dotenv']))
    throw new LockbenchError('BAD_ARGUMENT', '--dotenv takes only one file', 'Join your files into one.');
  useDotenv(options['dotenv']?.toString(), options);
  try {
    return await work();
  } catch (error) {
    if (allowsPrograms || !(error instanceof LockbenchError) || error.code !== 'NO_CONSENT') throw error;
    hasAgreedToPrograms = await agrees(error.message, 'Allow every program that it starts?');
    if (!hasAgreedToPrograms) throw error;
    return withConsent(options, work);
  }
}
