/** The first line of a report that passes or fails. Its verdict comes from the exit code, so the two always agree. */
import { plural } from '../../base/words.js';
import { exitCodes, type RunStatus } from '../../contract/index.js';
import { statusOfExitCode } from '../../measure/metrics/status.js';
import { formatCount } from '../../base/units.js';

export interface Status {
  readonly verdict: RunStatus;
  readonly exitCode: number;
  readonly text: string;
  /** Names of the parts that did not run. They stand below the headline. Default: none */
  readonly skipped?: readonly string[];
}

export interface StatusParts extends Pick<Status, 'exitCode' | 'skipped'> {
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
  /** Names of the parts that ran without a result. */
  readonly inconclusive?: readonly string[];
  /** Closing sentences, without full stops. */
  readonly remarks?: readonly string[];
}

/** Returns a status as reports print it. An exit code of 0 is named, unless the status is PASS. */
export function verdictText({ verdict, exitCode }: Pick<Status, 'verdict' | 'exitCode'>): string {
  return verdict !== 'PASS' && exitCode === exitCodes.ok ? `${verdict} (exit 0)` : verdict;
}

function verdictOf({ exitCode, isConclusive = true, hasWarning = false }: StatusParts): RunStatus {
  if (exitCode !== exitCodes.ok) return statusOfExitCode(exitCode);
  if (!isConclusive) return 'INCONCLUSIVE';
  return hasWarning ? 'WARN' : 'PASS';
}

export function statusOf(parts: StatusParts): Status {
  const { exitCode, subject, result, counts = {}, skipped = [], inconclusive = [], remarks = [] } = parts;
  const results = result === undefined ? [] : [result];
  for (const [noun, count] of Object.entries(counts))
    if (count > 0) results.push(`${formatCount(count)} ${plural(count, noun)}`);
  const sentences = [results.length === 0 ? subject : `${subject}: ${results.join(', ')}`];
  if (inconclusive.length > 0) sentences.push(`Inconclusive: ${inconclusive.join(', ')}`);
  sentences.push(...remarks);
  const text = sentences.join('. ') + (sentences.length > 1 ? '.' : '');
  return { verdict: verdictOf(parts), exitCode, text, skipped };
}

export function skippedLines({ skipped = [] }: Status): readonly string[] {
  return skipped.length === 0 ? [] : [`Skipped: ${skipped.join(', ')}.`];
}

/** Returns the headline, and the line below it if something was skipped. */
export function statusLines(status: Status): readonly string[] {
  return [`${verdictText(status)}  ${status.text}`, ...skippedLines(status)];
}
