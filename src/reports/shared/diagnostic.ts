/** Builds the diagnostic for a finding of a lock or an application test. */
import { documentPath } from '../../base/documents.js';
import { shellQuoted } from '../../base/shell-text.js';
import { inWords } from '../../base/words.js';
import { isBugName, noteNames } from '../../contract/finding-names.js';
import type { Coverage, LockFinding, TestCaseTrace } from '../../contract/index.js';
import type { Diagnostic, LabelledLine } from './diagnostic-blocks.js';
import { findingSentence, fixText, replayOf } from './lock-findings.js';
import { lanesOf, traceBlock } from './trace.js';

export interface DiagnosticOptions {
  /** The words before the name, such as "new bug". Default: "bug", "warning", "question" or "accepted" */
  readonly label?: string | undefined;
  /** Name of the lock, for a report about several. Default: the calls of an application test, or none */
  readonly subject?: string;
  /** The `simulate` command without `--story`. Default: made from `lockWords`, which only locks have */
  readonly command?: string;
  /** `detail` omits the trace from the short report, and folds it in HTML. Default: `shown` */
  readonly trace?: 'shown' | 'detail' | 'none';
  /** The clock to name above a lock's trace. Default: none */
  readonly time?: Coverage['time'] | undefined;
  /** True omits the whole diagnostic from the short report. Default: false */
  readonly isDetail?: boolean;
}

export function diagnosticOf(finding: LockFinding, options: DiagnosticOptions = {}): Diagnostic {
  const { name, calls = [], job, explanation } = finding;
  const subject = options.subject ?? inWords(job === undefined ? calls : [...calls, job]);
  const source = sourceOf(finding);
  return {
    kind: 'diagnostic',
    isDetail: options.isDetail ?? false,
    level: finding.isMistake ? 'violation' : 'warning',
    label: options.label ?? labelOf(finding),
    name: subject === '' ? `[${name}]` : `[${name}] in ${subject}`,
    subject,
    ...(!finding.isMistake && !finding.isAccepted && { warningCodes: [name] }),
    summary: explanation?.summary ?? findingSentence(finding),
    // A path outside the project, such as a temporary checkout, would mean nothing to the reader.
    place: source === undefined || source.file.startsWith('..') ? finding.place : `${source.file}:${source.line}`,
    source,
    explanation: explanationLines(finding),
    trace: traceOf(finding, options),
    actions: [...replayLines(finding, options.command), ...acceptLines(finding), ...docsLines(finding, name)],
  };
}

function labelOf({ isMistake, isAccepted, isQuestion }: LockFinding): string {
  if (isMistake) return 'bug';
  if (isAccepted) return 'accepted';
  return isQuestion ? 'question' : 'warning';
}

export function sourceOf({ file, place }: LockFinding): Diagnostic['source'] {
  const line = Number(place?.split(':').at(-1));
  return file === undefined || !Number.isInteger(line) ? undefined : { file, line };
}

function explanationLines(finding: LockFinding): readonly LabelledLine[] {
  const { expected, cause, observed, trigger, note } = finding.explanation ?? {};
  const texts = {
    Expected: expected,
    Cause: cause,
    Observed: observed,
    Trigger: trigger,
    Fix: fixText(finding),
    Note: note,
  };
  return Object.entries(texts).flatMap(([label, text]) => (text === undefined ? [] : { label, text: `${text}.` }));
}

export function traceTitle(time: Coverage['time'] | undefined): string {
  if (time === undefined) return 'Trace';
  return `Trace (${time === 'virtual' ? 'simulated' : 'wall'} clock; each letter is a client)`;
}

function traceOf({ story }: LockFinding, { trace, time }: DiagnosticOptions): Diagnostic['trace'] {
  if (trace === 'none' || !story?.events?.length) return undefined;
  if (story.lanes !== undefined) return lanesOf(story as TestCaseTrace, 'Trace', trace === 'detail');
  return traceBlock(story as TestCaseTrace, traceTitle(time), trace === 'detail');
}

function replayLines(finding: LockFinding, command: string | undefined): readonly LabelledLine[] {
  const text = finding.story?.text;
  const code =
    command === undefined || text === undefined ? replayOf(finding) : `${command} --story ${shellQuoted(text)}`;
  return code === null ? [] : [{ label: 'Replay', code }];
}

/** Says how to silence a finding of an application test, because only the user knows whether a difference matters. */
function acceptLines({ isMistake, isQuestion, ignore, accept }: LockFinding): readonly LabelledLine[] {
  const byIgnore = `put ignore: ${JSON.stringify(ignore)} in the test file`;
  if (isQuestion)
    return [{ label: 'Decide', text: `If this is harmless, ${byIgnore}. Otherwise it is a race condition.` }];
  if (!isMistake || accept === undefined) return [];
  const choices = [...(ignore === undefined ? [] : [byIgnore]), `add --accept ${shellQuoted(accept)}`];
  return [{ label: 'Accept', text: `If this is harmless, ${choices.join(', or ')}` }];
}

function docsLines({ calls, excuse }: LockFinding, name: string): readonly LabelledLine[] {
  const link = (page: string, anchor: string): LabelledLine[] => [
    { label: 'Docs', code: `${documentPath(page)}#${anchor}` },
  ];
  if (excuse !== undefined)
    return [
      ...link('calls-rules.md', 'how-outcomes-are-compared'),
      { label: 'Docs', text: `See the rule "${excuse}".` },
    ];
  if (calls !== undefined) return link('calls.md', 'findings');
  // Only these names have a section in findings.md.
  return isBugName(name) || noteNames.some((one) => one === name) ? link('findings.md', name) : [];
}
