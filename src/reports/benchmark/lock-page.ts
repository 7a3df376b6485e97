/** The report of a lock's benchmark. */
import { formatCount } from '../../base/units.js';
import { plural } from '../../base/words.js';
import type { Result, RunResult } from '../../contract/index.js';
import { assess, isSafetyInconclusive } from '../../measure/metrics/assessment.js';
import { hasUnderstatedWaits } from '../../measure/metrics/open-requests.js';
import { lockSubject } from '../../rules/subject.js';
import { levels, type Block, type ClientShares, type Table } from '../shared/page.js';
import { summaryOfRun } from './answer.js';
import {
  commonPage,
  explained,
  factsBlock,
  findingsBlock,
  laterBlocks,
  rampTrends,
  type SubjectReport,
} from './common-page.js';
import { contentionTables } from './contention.js';
import { errorTables, type LogLines } from './errors.js';
import { checkFacts, planLines, setupFacts } from './facts.js';
import { failureText } from './failed-checks.js';
import { faultFindings } from './faults.js';
import { figuresOf } from './figures.js';
import { costTables, troubleTables } from './further-tables.js';
import { hottestKeyTables } from './hottest-keys.js';
import { machinesOf } from './machines.js';
import { mainTable, metricCell } from './main-table.js';
import { lockOverview, verdictTexts } from './overview.js';
import { withRecording } from './recording.js';
import { refusalFindings } from './refusals.js';
import { cleanFindings, harmFindings, invalidityFindings, undecidedFindings } from './verdicts.js';
import { warningsOf } from './warnings.js';
import { ratioTables } from './compared.js';
import { flawsOf } from './flaws.js';
import { waitBarsOf } from './wait-comparison.js';
import { profileTables } from './traffic.js';
import { soakTrends } from './soak.js';

export const lockReport: SubjectReport = {
  page: (result, logLines) => ({
    ...commonPage(result, () => summaryOfRun(result), { summary: figuresText, failure: failureText }),
    intro: planLines(result),
    blocks: blocksOf(result, logLines),
    flaws: flawsOf(result.runs),
    ...waitBarsOf(result.runs),
    ...rampTrends(result.runs, lockSubject),
    ...soakTrends(result.runs),
    shares: result.runs.flatMap(clientSharesOf),
  }),
  overview: lockOverview,
  verdict: verdictTexts,
  sweepSummary: (all) => summaryOfRun(all, { isSweep: true }),
  sweepTables,
  findings: findingsOf,
};

function clientSharesOf(run: RunResult): readonly ClientShares[] {
  const { grantsOf, waitUsOf } = run.fairness;
  if (grantsOf === null || grantsOf.length < 2) return [];
  return [{ label: run.strategy, grantsOf, waitUsOf: hasUnderstatedWaits(run) ? [] : (waitUsOf ?? []) }];
}

export function mainTables(result: Result): readonly Table[] {
  const { runs, baseline } = result;
  return [
    withRecording(mainTable(runs), runs),
    ...troubleTables(runs),
    ...hottestKeyTables(runs),
    ...contentionTables(runs),
    ...profileTables(runs),
    ...(baseline ? [] : costTables(runs)),
    ...ratioTables(result),
  ];
}

/** Returns the tables for the terminal report of a parameter sweep: the main table, and any failover recovery times. */
function sweepTables({ runs }: Result): readonly Table[] {
  const asDetail = (table: Table): Table => ({ ...table, isDetail: true, isUnfolded: true, isLeading: false });
  const hasFailovers = runs.some(({ failover }) => failover !== undefined);
  return [
    mainTable(runs, true),
    ...(hasFailovers ? troubleTables(runs) : troubleTables(runs).map(asDetail)),
    ...[...contentionTables(runs), ...costTables(runs)].map(asDetail),
  ];
}

function blocksOf(result: Result, logLines?: LogLines): readonly Block[] {
  const { runs } = result;
  if (runs.length === 0) return findingsOf(result);
  const tables = [...mainTables(result), ...machinesOf(runs), { ...figuresOf(runs), isDetail: true }];
  return [
    ...explained(runs, [...tables, ...errorTables(runs, logLines)]),
    ...laterBlocks(result, findingsOf(result)),
    ...factsBlock('Setup', setupFacts(result)),
    ...factsBlock('Checks', checkFacts(result)),
  ];
}

/** Returns the report section "Findings", with the most serious findings first. */
function findingsOf(result: Result): Block[] {
  const all = [
    ...[...result.runs.flatMap(harmFindings), ...refusalFindings(result.runs)].map((one) => ({
      ...one,
      isInAnswer: one.level !== 'warning',
    })),
    ...result.runs.flatMap(invalidityFindings),
    ...warningsOf(result),
    ...faultFindings(result),
    ...cleanFindings(result),
    ...undecidedFindings(result),
  ];
  return findingsBlock(levels.flatMap((level) => all.filter((one) => one.level === level)));
}

function figuresText(run: RunResult): string {
  const figures = ['throughput', 'wait.mean', 'wait.p99'].map((name) => `${name} ${metricCell(name, run).text}`);
  return [...figures, violationsText(run)].join(', ');
}

function violationsText(run: RunResult): string {
  const { violations, checkedAcquires } = assess(run);
  if (isSafetyInconclusive(run)) return 'violations inconclusive';
  if (violations === null) return 'violations not checked';
  return `${formatCount(violations)} ${plural(violations, 'violation')} found in ${formatCount(checkedAcquires)} acquires`;
}
