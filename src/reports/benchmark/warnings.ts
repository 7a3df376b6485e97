/** Lists the warnings of a run as findings. A warning about several locks appears once, with the range of their values. */
import type { Result, Warning, WarningCode } from '../../contract/index.js';
import { assessResult } from '../../measure/metrics/status.js';
import { groupedByCode, sentenceOf, wordings } from '../../measure/metrics/warnings/sentences.js';
import type { Finding } from '../shared/page.js';
import { createFinding } from './run-facts.js';

/** The conclusion, the last line or a diagnostic already gives these warnings. */
const shownElsewhere: ReadonlySet<WarningCode> = new Set([
  'rate-not-reached',
  'no-acquires',
  'exclusion-untested',
  'recovery-untested',
  'data-unchecked',
  'simulation-warning',
]);

/** The sentences of these warnings cannot give a range, so each different sentence is a finding of its own. */
const withoutRange: ReadonlySet<WarningCode> = new Set(['not-measured', 'lease-too-short', 'server-too-far']);

function isListed({ code }: Warning): boolean {
  return code === 'starved' || (wordings[code].brief === undefined && !shownElsewhere.has(code));
}

function findingOf(same: readonly Warning[], text: string, evidence: readonly string[]): Finding {
  const labels = [...new Set(same.flatMap(({ lock }) => lock ?? []))];
  return { ...createFinding('warning', null, text, evidence), labels, code: same[0].code };
}

function detailsOf(warning: Warning): string {
  if (warning.code !== 'key-idle') return sentenceOf([warning]);
  return `key ${warning.values.key}, with up to ${warning.values.waiting} waiting`;
}

/** Returns a line for each lock whose own values the joint sentence does not show. */
function evidenceOf(same: readonly Warning[], text: string): readonly string[] {
  return same
    .filter((warning) => detailsOf(warning) !== text)
    .map((warning) => (warning.lock === null ? detailsOf(warning) : `${warning.lock}: ${detailsOf(warning)}`));
}

const quotedBy = ({ values }: Warning): string => ('text' in values ? values.text : '');

function findingsOf(same: readonly Warning[]): readonly Finding[] {
  const [{ code, values }] = same;
  if (withoutRange.has(code))
    return [...Map.groupBy(same, (one) => sentenceOf([one]))].map(([text, of]) => findingOf(of, text, []));
  if (!('text' in values)) return [findingOf(same, sentenceOf(same), evidenceOf(same, sentenceOf(same)))];
  // Quoted texts that differ only in their numbers, such as the same error in each round, are one finding.
  return [...Map.groupBy(same, (one) => quotedBy(one).replace(/\d[\d.,]*/g, ''))].map(([, similar]) => {
    const text = sentenceOf(similar);
    const others = evidenceOf(similar, text);
    return findingOf(similar, others.length === 0 ? text : `${text} (and ${others.length} similar)`, others);
  });
}

export function warningFindings(warnings: readonly Warning[]): Finding[] {
  return groupedByCode(warnings.filter(isListed)).flatMap(findingsOf);
}

export const warningsOf = (result: Result): Finding[] => warningFindings(assessResult(result).warnings);
