/** Groups messages that differ only in tokens and numbers. */
import { shortened } from './words.js';

const uuid = /\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/gi;
/** Matches eight or more letters and digits with at least one of each, or a longer ID that also has `-` or `_`. */
const token = /\b(?=[a-z]*\d)(?=\d*[a-z])[a-z\d]{8,}\b|(?<![\w-])(?=[\w-]*\d)(?=[\w-]*[A-Z])(?=[\w-]*[a-z])[\w-]{20,}/g;
const mixedCaseToken = /\b(?=[A-Za-z]*\d[A-Za-z]*\d)(?=\d*[A-Za-z])[A-Za-z\d]{12,}\b/g;
/** Matches a number or its placeholder. Any other N is harmless, because all messages of a kind have it. */
const number = /\d+(?:\.\d+)?|N/g;

/** Longer messages are cut, so that a huge one cannot slow down the clients or fill the report. */
const longestMessage = 300;
/** Matches a duration such as `12345678ms`, which looks like a token. */
const duration = /^\d+(?:ms|us|ns|s)$/;

/** Returns the first line of a message, with `TOKEN` in place of each random ID. */
export function withoutTokens(message: string): string {
  const [line] = message
    .trim()
    .slice(0, 2 * longestMessage)
    .split('\n');
  const masked = line
    .replace(uuid, 'TOKEN')
    .replace(token, (found) => (duration.test(found) ? found : 'TOKEN'))
    .replace(mixedCaseToken, 'TOKEN')
    .trimEnd();
  return shortened(masked, longestMessage);
}

/** Returns the same text for all messages of one kind. */
export function patternOf(message: string): string {
  return withoutTokens(message).replace(number, 'N');
}

/** Combines two messages of one kind. Keeps the numbers on which they agree, such as a limit of 10 attempts. */
export function blended(message: string, other: string): string {
  if (message === other) return message;
  const others = other.match(number) ?? [];
  let at = 0;
  return message.replace(number, (found) => (found === others[at++] ? found : 'N'));
}
