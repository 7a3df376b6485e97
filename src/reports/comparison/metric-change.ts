/** One compared metric, as a row of the table and as a diagnostic if it got worse. */
import type { ChangeRow } from '../shared/changes.js';
import type { Diagnostic, LabelledLine } from '../shared/diagnostic-blocks.js';

export interface MetricChange extends ChangeRow {
  /** The name that `--accept` takes. */
  readonly name: string;
  /** The change as a sentence, such as "a release takes 2 round trips instead of 1". */
  readonly text: string;
  /** Missing unless the records prove it. */
  readonly cause?: string | undefined;
  /** Recorded facts that may help to find the cause. */
  readonly observed?: string | undefined;
  /** The line of the user's code, in the new version. */
  readonly source?: Diagnostic['source'] | null;
  /** The reason why it is inconclusive. */
  readonly why?: string | undefined;
}

/** Returns the change with its cause, as one sentence. */
export function explained({ text, cause, observed }: Pick<MetricChange, 'text' | 'cause' | 'observed'>): string {
  if (cause !== undefined) return `${text}, because ${cause}`;
  return observed === undefined ? text : `${text} (${observed})`;
}

function diagnosticOf(changes: readonly MetricChange[], label: string): Diagnostic {
  const [{ text, cause, observed, source, mark }] = changes;
  const explanation: LabelledLine[] = [];
  if (cause !== undefined) explanation.push({ label: 'Cause', text: `${cause}.` });
  if (observed !== undefined) explanation.push({ label: 'Observed', text: `${observed}.` });
  return {
    kind: 'diagnostic',
    level: mark === 'worse' ? 'violation' : 'warning',
    label,
    name: `[${changes.map(({ name }) => name).join(', ')}]`,
    ...(mark !== 'worse' && { warningCodes: changes.map(({ name }) => name) }),
    summary: text,
    ...(source && { place: `${source.file}:${source.line}`, source }),
    explanation,
    actions: [],
  };
}

/**
 * Explains the first regression, and each other one about which more is known than its row shows. Regressions with the
 * same cause share a diagnostic.
 */
export function regressionDiagnostics(changes: readonly MetricChange[]): readonly Diagnostic[] {
  const regressions = changes
    .filter(({ mark }) => mark === 'worse')
    .filter(({ cause, observed, source }, at) => at === 0 || Boolean(cause ?? observed ?? source));
  const byCause = Map.groupBy(regressions, ({ cause, text }) => cause ?? text);
  return [...byCause.values()].map((all) => diagnosticOf(all, 'regression'));
}

export function warningDiagnostics(changes: readonly MetricChange[]): readonly Diagnostic[] {
  return changes.filter(({ mark }) => mark === 'warning').map((one) => diagnosticOf([one], 'warning'));
}

/** Returns a warning that has no source line and no explanation. */
export function plainWarning(name: string, summary: string): Diagnostic {
  const level = 'warning';
  return { kind: 'diagnostic', level, label: level, name: `[${name}]`, summary, explanation: [], actions: [] };
}

/** Returns the option that allows all regressions together. */
export function acceptLines(rows: readonly ChangeRow[]): readonly LabelledLine[] {
  const values = new Set(rows.flatMap(({ mark, accept }) => (mark === 'worse' ? (accept ?? []) : [])));
  if (values.size === 0) return [];
  return [{ label: 'Accept', text: 'If this change is intended, add:', code: `--accept ${[...values].join()}` }];
}

/** Returns the sentences for the first line that name what is worse, but does not fail the comparison. */
export function worseRemarks(rows: readonly ChangeRow[]): readonly string[] {
  const worse = rows.filter(({ mark }) => mark === 'warning');
  if (worse.length === 0) return [];
  return [
    `Worse, but not a failure: ${worse.map(({ label, before, now }) => `${label} (${before} → ${now})`).join(', ')}`,
  ];
}
