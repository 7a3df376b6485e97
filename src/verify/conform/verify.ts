/** Thrown if the lock fails the test. The message says what happened. */
import { hideSecrets } from '../../base/passwords.js';
import { shownError } from '../../base/outside-data.js';

export class Violation extends Error {
  override readonly name = 'Violation';
}

/** Thrown if the test case cannot be used for this lock or these servers. The message says why. */
export class NotApplicable extends Error {
  override readonly name = 'NotApplicable';
}

/** Thrown if the test had no clear result. The message says why. */
export class Undecided extends Error {
  override readonly name = 'Undecided';
}

export function ensure(condition: boolean, evidence: string | (() => string)): asserts condition {
  if (!condition) throw new Violation(typeof evidence === 'string' ? evidence : evidence());
}

/**
 * Asserts the kind of a call's result.
 * @param call Begins the message "... returned X instead of Y", such as "no server replied, but release()".
 */
export function ensureKind<Outcome extends { readonly kind: string }, Kind extends Outcome['kind']>(
  outcome: Outcome,
  kind: Kind,
  call: string,
): asserts outcome is Extract<Outcome, { readonly kind: Kind }> {
  ensure(outcome.kind === kind, `${call} returned ${shown(outcome)} instead of "${kind}"`);
}

const longestText = 300;

/** Formats any value for a message. Results of a lock call are shortened, for example to `"released"`. */
export function shown(value: unknown): string {
  return outcomeText(value) ?? shownAsJson(value);
}

export function shownAsJson(value: unknown): string {
  let text: string;
  try {
    text = JSON.stringify(value, plain) ?? String(value);
  } catch {
    text = Object.prototype.toString.call(value);
  }
  return text.length > longestText ? `${text.slice(0, longestText)}...` : text;
}

/**
 * Formats the result of a lock call, for example as `"refused" (reason: busy)`. Returns null if `value` is not such a
 * result.
 */
function outcomeText(value: unknown): string | null {
  if (typeof value !== 'object' || value === null) return null;
  const { kind, why, failure } = value as {
    kind?: unknown;
    why?: unknown;
    failure?: { code?: unknown; message?: unknown };
  };
  if (typeof kind !== 'string' || kind.length > 20) return null;
  // The code ERR alone does not say what the server has rejected.
  const more = why ?? (failure?.code === 'ERR' ? failure.message : undefined) ?? failure?.code;
  return typeof more === 'string' ? `"${kind}" (reason: ${shownError(more)})` : `"${kind}"`;
}

function plain(key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value === 'function') return 'function';
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value);
  if (typeof value !== 'string') return value;
  if (key === 'message') return shownError(value);
  const text = hideSecrets(value);
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}

/** Returns a duration for a message, such as "for 250 ms" or "without end". */
export function forHowLong(ms: number, decimals = 0): string {
  return ms === Infinity ? 'indefinitely' : `for ${ms.toFixed(decimals)} ms`;
}
