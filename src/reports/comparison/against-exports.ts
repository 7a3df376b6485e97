/** The parts of the report of `compare --against` for a lock that programs read. Their names must not change. */
import { costKinds, type LockFinding } from '../../contract/index.js';
import { probeKinds } from '../../contract/probes.js';
import {
  hasNewViolation,
  isSearchUndecided,
  lostCostsOf,
  type AgainstDocument,
} from '../../measure/compare/against-document.js';
import { isUnconfirmedRise, type CostChange } from '../../measure/compare/cost-changes.js';
import { sourceOf } from '../shared/diagnostic.js';
import { lockFindingText } from '../shared/lock-findings.js';
import type { ChartPoint, Page, JunitCase } from '../shared/page.js';
import { costChange } from './cost-words.js';
import { atChangedLine } from './diff-line.js';
import { growthCases } from './growth-words.js';
import { explained } from './metric-change.js';
import { probeCases } from './probe-words.js';
import { identicalResult, thresholdCase } from './revision-words.js';
import { timedCases, twoHoldersText } from './timed-words.js';

export const unfinishedSearchText = 'the lock crashed early, or too many test cases had no result';

export function bugCase(finding: LockFinding, outcome: JunitCase['outcome'], prefix: string): JunitCase {
  const place = sourceOf(finding);
  const message = prefix + lockFindingText(finding);
  return { name: finding.name, group: 'mistake', outcome, message, ...(place && { place }) };
}

function costCase(change: CostChange, document: AgainstDocument): JunitCase {
  const row = costChange(change, document);
  const common = { name: change.name, group: 'cost' };
  if (change.verdict === 'worse') {
    const outcome = change.isAccepted ? 'passed' : 'failure';
    return { ...common, outcome, message: explained(row), ...(row.source && { place: row.source }) };
  }
  const message = `${row.label}: ${row.now}`;
  if (lostCostsOf(document.exact).includes(change)) return { ...common, outcome: 'error', message };
  return {
    ...common,
    outcome: change.verdict === 'unknown' || isUnconfirmedRise(change) ? 'skipped' : 'passed',
    message,
  };
}

function validityCases(document: AgainstDocument): readonly JunitCase[] {
  const search = { name: 'search for mistakes', group: 'validity' };
  if (document.isIdentical) return [{ ...search, outcome: 'skipped', message: identicalResult }];
  const cases: JunitCase[] = [
    isSearchUndecided(document)
      ? { ...search, outcome: 'error', message: unfinishedSearchText }
      : { ...search, outcome: 'passed', message: '' },
  ];
  if (document.exact.baselineFailure !== undefined)
    cases.push({ name: 'baseline', group: 'validity', outcome: 'error', message: document.whyNoBaseline ?? '' });
  return cases;
}

export function againstCases(document: AgainstDocument): readonly JunitCase[] {
  const { exact, revision } = document;
  const violation = {
    name: 'mutual exclusion',
    group: 'real time',
    outcome: 'failure',
    message: twoHoldersText,
  } as const;
  return [
    ...validityCases(document),
    ...exact.newMistakes.map((one) => bugCase(one, 'failure', '')),
    ...exact.oldMistakes.map((one) => bugCase(one, 'skipped', `existing bug, also on ${revision.name}: `)),
    ...(hasNewViolation(document) ? [violation] : []),
    ...exact.costs.map((one) => costCase(one, document)),
    ...growthCases(document),
    ...probeCases(document),
    ...exact.thresholds.map(thresholdCase),
    ...timedCases(document),
  ].map((one) => atChangedLine(one, document.changedLines));
}

export function againstCsv({ strategy, revision, exact, probes = [], jobsAtOnce }: AgainstDocument): Page['csvTable'] {
  const jobs = jobsAtOnce ? [{ ...jobsAtOnce, name: 'jobsAtOnce' } as const] : [];
  const kinds = { ...costKinds, ...probeKinds, jobsAtOnce: { unit: 'number' } };
  return {
    columns: ['strategy', 'revision', 'cost', 'unit', 'baseline', 'candidate', 'verdict'],
    rows: [...exact.costs, ...probes, ...jobs].map(({ name, baseline, candidate, verdict }) => [
      strategy,
      revision.commit,
      name,
      kinds[name].unit,
      baseline,
      candidate,
      verdict,
    ]),
  };
}

export function againstPoints({ strategy, exact }: AgainstDocument): readonly ChartPoint[] {
  return exact.costs.flatMap(({ name, candidate: value }) => {
    const { unit, title: extra } = costKinds[name];
    return value === null ? [] : { name: `${strategy}: ${name}`, unit, value, extra, better: 'smaller' as const };
  });
}
