/** The first line of a report that passes or fails. Its verdict comes from the exit code, so the two always agree. */
import { exitCodes } from '../../contract/index.js';
import { formatCount } from '../../base/units.js';
import { plural } from './text.js';

export interface Status {
  readonly verdict: 'PASS' | 'WARN (exit 0)' | 'FAIL' | 'INCONCLUSIVE' | 'INCONCLUSIVE (exit 0)';
  readonly text: string;
}

export interface StatusParts {
  readonly exitCode: number;
  /** False if nothing was tested or compared. Exit code 0 is then not a pass. Default: true */
  readonly isConclusive?: boolean;
  /** True if something went wrong that does not change the exit code. A pass then becomes a warning. Default: false */
  readonly hasWarning?: boolean;
  /** Name of the lock or application test. */
  readonly subject: string;
  /** The result in a few words, such as "no bugs found". It precedes the counts. */
  readonly result?: string | undefined;
  /** Counts by singular noun, such as `{ 'new bug': 1, warning: 2 }`. Zeros are omitted. */
  readonly counts?: Readonly<Record<string, number>>;
  /** Names of the parts that did not run. */
  readonly skipped?: readonly string[];
  /** Names of the parts that ran without a result. */
  readonly inconclusive?: readonly string[];
  /** Closing sentences, without full stops. */
  readonly remarks?: readonly string[];
}

export function verdictOf(parts: Omit<StatusParts, 'subject'>): Status['verdict'] {
  const { exitCode, isConclusive = true, hasWarning = false } = parts;
  if (exitCode === exitCodes.threshold || exitCode === exitCodes.violation) return 'FAIL';
  if (exitCode !== exitCodes.ok) return 'INCONCLUSIVE';
  if (!isConclusive) return 'INCONCLUSIVE (exit 0)';
  return hasWarning ? 'WARN (exit 0)' : 'PASS';
}

export function statusOf(parts: StatusParts): Status {
  const { subject, result, counts = {}, skipped = [], inconclusive = [], remarks = [] } = parts;
  const results = result === undefined ? [] : [result];
  for (const [noun, count] of Object.entries(counts))
    if (count > 0) results.push(`${formatCount(count)} ${plural(count, noun)}`);
  const sentences = [results.length === 0 ? subject : `${subject}: ${results.join(', ')}`];
  if (skipped.length > 0) sentences.push(`Skipped: ${skipped.join(', ')}`);
  if (inconclusive.length > 0) sentences.push(`Inconclusive: ${inconclusive.join(', ')}`);
  sentences.push(...remarks);
  return { verdict: verdictOf(parts), text: sentences.join('. ') + (sentences.length > 1 ? '.' : '') };
}

export function statusLine({ verdict, text }: Status): string {
  return `${verdict}  ${text}`;
}
