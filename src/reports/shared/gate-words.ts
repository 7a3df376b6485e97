/** Turns the answer of a comparison into its first line, and adds it to the formats that programs read. */
import type { GateAnswer } from '../../contract/gate-answer.js';
import { growthKinds } from '../../contract/growth.js';
import { exitCodes } from '../../contract/index.js';
import { isCompared, type Check, type Comparison, type Decided } from '../../measure/compare/checks/checks.js';
import { ignoredText } from './changes.js';
import type { Block, Page, JunitCase } from './page.js';
import { skippedLines, statusLines, statusOf, type Status, type StatusParts } from './status.js';
import type { StatusVerdict } from './verdict.js';

/** The labels for the parts of a `GateAnswer`, whose names are fixed by JSON and CSV. Others keep their names. */
const partLabels: ReadonlyMap<string, string> = new Map([
  ['mistakes', 'bug check'],
  ['speed', 'performance'],
  ['costs in virtual time', 'simulated metrics'],
  ['cost.longWaitHandoff', 'long-wait handoff'],
  ['cost.splitVote', 'split-vote recovery'],
  ['growth', 'scaling'],
  ['replay', 'your traffic'],
  ['probes', 'real-server probes'],
  ['jobs at once', 'keys locked in parallel'],
  ['CPU time', 'client CPU'],
  ['CPU time with held locks', 'client CPU with many locks held'],
  ['real time', 'throughput'],
  ['real time with free keys', 'uncontended throughput'],
  ['real time with contended keys', 'contended throughput'],
  ['holds', 'hold times'],
  ['some orders', 'some interleavings'],
  ['the round trips of the acquire alone', 'round trips per acquire'],
  ['times', 'timing'],
]);

/** More scaling metrics than this are counted instead of named. */
const mostScalingNames = 2;

function labelsOf(parts: readonly string[], ownLabels?: ReadonlyMap<string, string>): readonly string[] {
  const scaling = parts.filter((part) => Object.hasOwn(growthKinds, part));
  const counted = scaling.length > mostScalingNames ? scaling : [];
  return [
    ...parts
      .filter((part) => !counted.includes(part))
      .map((part) => ownLabels?.get(part) ?? partLabels.get(part) ?? part),
    ...(counted.length === 0 ? [] : [`${counted.length} scaling metrics`]),
  ];
}

export interface GateParts extends Pick<
  StatusParts,
  'exitCode' | 'subject' | 'result' | 'counts' | 'remarks' | 'hasWarning'
> {
  /** Labels for the parts that only this comparison has. */
  readonly labels?: ReadonlyMap<string, string>;
}

function resultOf({ verdict, compared }: GateAnswer, exitCode: number): string | undefined {
  if (verdict === 'worse') return undefined;
  if (exitCode >= exitCodes.interrupted) return 'interrupted';
  if (compared.length === 0) return 'nothing was compared';
  if (exitCode === exitCodes.ok) return verdict === 'no worse' ? 'no regression' : 'no regression in what was compared';
  return exitCode === exitCodes.invalid ? 'the comparison is incomplete' : undefined;
}

/** Says so if only `--inconclusive fail` makes a check fail. */
export const inconclusiveRemarks = ({ checks }: Comparison<Check>): readonly string[] =>
  checks.some(({ state, exitCode }) => state === 'inconclusive' && exitCode === exitCodes.threshold)
    ? ['--inconclusive fail makes this a failure']
    : [];

export function gateStatus(comparison: Comparison<Check>, { labels, remarks = [], ...parts }: GateParts): Status {
  const { answer } = comparison;
  return statusOf({
    ...parts,
    result: parts.result ?? resultOf(answer, parts.exitCode),
    isConclusive: answer.compared.length > 0,
    skipped: labelsOf(answer.leftOut, labels),
    inconclusive: labelsOf(answer.notDecided, labels),
    remarks: [...remarks, ...inconclusiveRemarks(comparison)],
  });
}

/** Returns the test case of a check. It fails exactly if the check causes an exit code. */
export function caseOf(
  check: Decided<Check>,
  group: string,
  message: string,
  place?: JunitCase['place'] | null,
): JunitCase {
  const ifPassing = isCompared(check) && check.state !== 'existing' ? 'passed' : 'skipped';
  const ifFailing = check.exitCode === exitCodes.invalid ? 'error' : 'failure';
  const outcome = check.exitCode === exitCodes.ok ? ifPassing : ifFailing;
  const text = check.state === 'excused' ? `${message}. ${ignoredText}` : message;
  return { name: check.id, group, outcome, message: text, ...(place && { place }) };
}

/** Returns the text of a comparison without its table, for CI servers. */
export function summaryText(status: Status, sentences: readonly string[], blocks: readonly Block[]): string {
  const lines = blocks.flatMap((block) => {
    if (block.kind === 'diagnostic') return `${block.label} ${block.name}: ${block.summary}`;
    if (block.kind !== 'lines') return [];
    return block.lines.map(({ label, text, code }) => [`${label}:`, text, code].filter(Boolean).join(' '));
  });
  return [...statusLines(status), ...sentences, ...lines].join('\n');
}

export interface GatePage extends Page {
  readonly verdict: StatusVerdict;
}

/** @param position Where the answer's columns go in the CSV. Default: at the end */
export function withGateAnswer(page: GatePage, answer: GateAnswer, position = page.csvTable.columns.length): Page {
  const { verdict, notDecided, leftOut } = answer;
  const fields = { answer: verdict, notDecided: notDecided.join('; '), leftOut: leftOut.join('; ') };
  const message = [page.verdict.status.text, ...skippedLines(page.verdict.status)].join('\n');
  const skipped: JunitCase[] =
    verdict === 'not compared' ? [{ name: verdict, group: 'answer', outcome: 'skipped', message }] : [];
  const { columns, rows } = page.csvTable;
  const isUncomparedPass = page.verdict.outcome === 'passed' && verdict === 'not compared';
  return {
    ...page,
    verdict: isUncomparedPass ? { ...page.verdict, outcome: 'undecided' } : page.verdict,
    suites: page.suites.map((suite) => ({
      ...suite,
      properties: { ...fields, ...suite.properties },
      // A report must not look complete to a CI server that shows only the cases.
      cases: suite.cases.every(({ outcome }) => outcome === 'passed') ? [...suite.cases, ...skipped] : suite.cases,
    })),
    csvTable: {
      columns: columns.toSpliced(position, 0, ...Object.keys(fields)),
      rows: rows.map((row) => row.toSpliced(position, 0, ...Object.values(fields))),
    },
  };
}
