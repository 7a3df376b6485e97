/** Shortens the connection warnings of the user's Redis client, so that they do not flood the terminal. */

import { hideSecrets } from '../../base/passwords.js';
import { printError } from './lock-log.js';

/**
 * Prints only the first ioredis connection error, as one line. Without an error listener, ioredis prints a stack trace
 * for every failed attempt to connect.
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
