/** Keeps the warnings of a user's Redis client from hiding the progress and the report. */

import { hideSecrets } from '../../base/passwords.js';
import { printError } from './lock-log.js';

/**
 * An ioredis client without a listener for errors prints a stack trace for each attempt to connect, which are dozens during a
 * fault. Prints only the first error, in one line.
 */
export function shortenClientWarnings(): void {
  const print = console.error.bind(console);
  let hasWarned = false;
  console.error = (...words: readonly unknown[]): void => {
    const [title, stack] = words;
    if (title !== '[ioredis] Unhandled error event:') return print(...words);
    if (!hasWarned)
      printError(`the ioredis client of your lock reports: ${hideSecrets(String(stack).split('\n')[0]!)}`);
    hasWarned = true;
  };
}
