import { withFullStop } from '../../base/command-line.js';
import { countOf, inWords, plural } from '../../base/words.js';
import { sentinelCount, type Topology } from '../../contract/index.js';
import {
  realJobsName,
  type CaseResult,
  type CaseVerdict,
  type ConformDocument,
  type LockResult,
} from '../../verify/conform/results.js';
import {
  type Block,
  type ChartPoint,
  type Column,
  type Level,
  type Matrix,
  type MatrixCell,
  type Page,
  type Table,
  type JunitCase,
} from '../shared/page.js';
import { bugsOf, simulationCaveats, withDiagnostics, type SimulatedLock } from '../benchmark/simulated.js';
import { outcomeOf } from '../shared/verdict.js';
import { sum } from '../../base/sum.js';

interface Mark {
  readonly text: string;
  readonly level?: Level;
  readonly outcome: JunitCase['outcome'];
}

const marks: Readonly<Record<CaseVerdict, Mark>> = {
  pass: { text: 'pass', outcome: 'passed' },
  fail: { text: 'FAIL', level: 'violation', outcome: 'failure' },
  undecided: { text: 'inconclusive', level: 'warning', outcome: 'skipped' },
  error: { text: 'not tested', level: 'warning', outcome: 'error' },
  'not-claimed': { text: 'not promised', level: 'note', outcome: 'skipped' },
  'not-applicable': { text: 'skipped', outcome: 'skipped' },
};

/** With more locks than this, a table with one column for each lock would be too wide to read. */
const maxColumns = 4;

const interrupted = 'The run was interrupted, so some behaviours were not tested.';

export function conformancePage(document: ConformDocument): Page {
  const { results, partial, exitCode, command, versions = {} } = document;
  const isLong = results.length > maxColumns;
  const list = Object.entries(versions).map(([name, version]) => `${name} ${version}`);
  return {
    title: 'Conformance',
    verdict: {
      kind: 'plain',
      outcome: outcomeOf(exitCode, !partial && results.every((result) => count(result, 'undecided') === 0)),
    },
    answer: [...(isLong ? [summaryOf(results)] : results.flatMap(answerOf)), ...(partial ? [interrupted] : [])],
    intro: list.length === 0 ? [] : [`Versions: ${list.join(', ')}.`],
    blocks: withDiagnostics(
      results.map(simulatedLockOf),
      isLong ? [overview(results), ...results.flatMap(failuresOf)] : [matrix(results)],
    ),
    repeat: command === undefined ? null : { text: 'Repeat it with:', command },
    environment: 'Results that depend on timing may differ on another machine.',
    startedAt: null,
    partial: partial ? interrupted : null,
    folder: null,
    document,
    suites: results.map((result) => ({
      name: lockName(result),
      summary: countsText(result),
      durationMs: sum(result.cases, ({ durationMs }) => durationMs),
      properties: {
        strategy: result.strategy,
        client: platformName(result),
        topology: result.topology.kind,
        nodes: result.topology.nodes,
        replicas: result.topology.replicas,
        options: JSON.stringify(result.options),
        exitCode,
        partial,
      },
      cases: result.cases.map(caseOf),
    })),
    csvTable: {
      columns: ['contestant', 'case', 'behaviour', 'verdict', 'fails', 'evidence', 'missingClaims', 'durationMs'],
      rows: results.flatMap((result) =>
        result.cases.map((one) => {
          const { behaviour, verdict, fails, evidence, missingClaims, durationMs } = one;
          const claims = missingClaims.join(';');
          return [lockName(result), one.case, behaviour, verdict, fails, evidence, claims, durationMs];
        }),
      ),
    },
    points: results.flatMap((result) => [point(result, 'fail', 'smaller'), point(result, 'pass', 'bigger')]),
  };
}

/** Returns a table with one row for each behaviour and one column for each lock. */
function matrix(results: readonly LockResult[]): Matrix {
  const shown = results.flatMap(({ cases }) => cases.filter(({ reason }) => reason !== 'needs-full-strategy'));
  const names = [...new Set(shown.map((one) => one.case))];
  return {
    kind: 'matrix',
    label: 'behaviour',
    columns: results.map((result) => ({
      label: lockName(result),
      summary: countsText(result, leftOutText(result)),
    })),
    rows: names.map((name) => {
      const found = results.map(({ cases }) => cases.find((one) => one.case === name));
      const text = found.find((one) => one !== undefined)?.behaviour ?? '';
      return { label: name, text, cells: found.map(cellOf) };
    }),
  };
}

/** Returns a remark that says how many tests are hidden. Tests are hidden if they cannot run on a user's lock file. */
function leftOutText({ cases }: LockResult): string {
  const count = cases.filter(({ reason }) => reason === 'needs-full-strategy').length;
  return count === 0
    ? ''
    : ` (${count} of them are not listed, because they need a full strategy instead of an adapter)`;
}

/** Returns a table with one row for each lock. */
function overview(results: readonly LockResult[]): Table {
  const column = (title: string, verdict: CaseVerdict): Column => ({
    title,
    cells: results.map((result) => {
      const value = count(result, verdict);
      return { text: String(value), value, ...(verdict === 'fail' && value > 0 ? { level: 'violation' } : {}) };
    }),
  });
  return {
    kind: 'table',
    label: 'lock',
    rows: results.map((result) => ({ label: lockName(result) })),
    columns: [
      column('passed', 'pass'),
      column('failed', 'fail'),
      column('not promised', 'not-claimed'),
      column('skipped', 'not-applicable'),
      ...(results.some((result) => count(result, 'error') > 0) ? [column('not tested', 'error')] : []),
    ],
    remarks: [],
  };
}

/** Lists the tests of a lock that failed or did not end. Empty if there are none. */
function failuresOf(result: LockResult): Block[] {
  const findings = result.cases
    .filter(({ verdict }) => verdict === 'fail' || verdict === 'error')
    .map((one) => ({
      level: 'note' as const,
      labels: [one.case],
      text: `${one.behaviour} ${one.verdict === 'fail' ? 'In this test' : 'This could not be tested'}: ${one.evidence}`,
      evidence: [],
    }));
  return findings.length === 0 ? [] : [{ kind: 'findings', title: lockName(result), findings }];
}

function summaryOf(results: readonly LockResult[]): string {
  const broken = results.filter((result) => count(result, 'fail') > 0);
  return broken.length === 0
    ? 'No lock failed a test of a behaviour that it promises.'
    : `${broken.length} of ${results.length} locks failed at least one test.`;
}

function simulatedLockOf({ strategy, cases }: LockResult): SimulatedLock {
  const lockTest = cases.find((one) => one.lockTest !== undefined)?.lockTest;
  return { strategy, ...(lockTest && { lockTest }) };
}

/** Counts the bugs in a user's lock, whose diagnostics follow. Without bugs, names the tests that had no result. */
function lockFileAnswer(result: LockResult): readonly string[] {
  const lock = simulatedLockOf(result);
  const bugs = bugsOf(lock).length;
  if (bugs > 0) return [`${result.strategy}: ${countOf(bugs, 'bug')} found.`];
  const open = result.cases.filter(({ verdict }) => verdict === 'undecided' || verdict === 'error');
  return [
    `${result.strategy}: no bugs found in ${countOf(count(result, 'pass'), 'test')}.`,
    ...simulationCaveats(lock),
    ...(open.length === 0 ? [] : [`${result.strategy}: inconclusive: ${inWords(open.map((one) => one.case))}.`]),
  ];
}

function answerOf(result: LockResult): readonly string[] {
  if (simulatedLockOf(result).lockTest !== undefined) return lockFileAnswer(result);
  const failed = result.cases.filter(({ verdict }) => verdict === 'fail');
  const [first] = failed;
  if (first === undefined) return [];
  const tests = `${failed.length} ${plural(failed.length, 'test')}: ${inWords(failed.map((one) => one.case))}`;
  const where = failed.length === 1 ? 'this test' : 'the first one';
  return [`${lockName(result)} failed ${tests}.`, withFullStop(`In ${where}, ${first.evidence}`)];
}

const simulationNotes: Partial<Record<CaseVerdict, string>> = {
  fail: 'see the bugs above',
  undecided: 'the simulation is incomplete',
};

function cellOf(one: CaseResult | undefined): MatrixCell {
  if (one === undefined) return { text: '', note: '' };
  // The diagnostics explain the result of the simulation.
  const note = one.lockTest === undefined ? reasonText(one) : (simulationNotes[one.verdict] ?? '');
  // A passed test is highlighted if it has a note, because the note describes a limitation of the lock.
  const { text, level = one.verdict === 'pass' && note !== '' ? 'note' : undefined } = marks[one.verdict];
  return { text, ...(level === undefined ? {} : { level }), note };
}

function caseOf(one: CaseResult): JunitCase {
  const { verdict, behaviour, source, durationMs } = one;
  const { outcome } = marks[verdict];
  const isProblem = outcome === 'failure' || outcome === 'error';
  return {
    name: one.case,
    group: 'behaviour',
    outcome,
    message: reasonText(one),
    evidence: isProblem ? [behaviour, `this test is ${source}`] : [],
    durationMs,
  };
}

function point(result: LockResult, verdict: 'pass' | 'fail', better: ChartPoint['better']): ChartPoint {
  const name = lockName(result);
  return { better, name: `${name}: ${verdict}`, unit: 'behaviours', value: count(result, verdict), extra: name };
}

function count({ cases }: LockResult, verdict: CaseVerdict): number {
  return cases.filter((one) => one.verdict === verdict).length;
}

/**
 * Returns the number of tests for each result, such as "12 passed, 1 failed, ...".
 * @param remark Text to append to the number of tests that are skipped
 */
function countsText(result: LockResult, remark = ''): string {
  const errors = count(result, 'error');
  const undecided = count(result, 'undecided');
  return [
    `${count(result, 'pass')} passed`,
    `${count(result, 'fail')} failed`,
    `${count(result, 'not-claimed')} not promised`,
    `${count(result, 'not-applicable')} skipped${remark}`,
    ...(undecided > 0 ? [`${undecided} inconclusive`] : []),
    ...(errors > 0 ? [`${errors} not tested because of an error`] : []),
  ].join(', ');
}

function reasonText(one: CaseResult): string {
  const { verdict, fails, evidence, missingClaims } = one;
  if (verdict !== 'not-claimed') return one.case === realJobsName ? evidence.split('\n').join('; ') : evidence;
  const result = fails ? `fails the test: ${evidence}` : 'passes the test anyway';
  return `this lock does not promise this behaviour (${missingClaims.join(', ')}), and ${result}`;
}

/** Returns a unique name, such as `redlock on ioredis, 5 masters`. */
function lockName(result: LockResult): string {
  // The name omits the Redis client for a user's lock file, because lockbench does not know which one it uses.
  if (isLockFile(result)) return `${result.strategy}, ${topologyText(result.topology)}`;
  return `${result.strategy} on ${platformName(result)}, ${topologyText(result.topology)}`;
}

/** Returns whether the tested lock comes from a user's file. Built-in locks never run the test `realJobsName`. */
function isLockFile({ cases }: LockResult): boolean {
  return cases.some((one) => one.case === realJobsName && one.verdict !== 'not-applicable');
}

function platformName({ client, backend }: LockResult): string {
  return client ?? backend;
}

function topologyText({ kind, nodes, replicas }: Topology): string {
  if (kind === 'none') return 'no server';
  if (kind === 'cluster') return `${nodes} ${plural(nodes, 'node')}`;
  if (kind === 'quorum') return `${nodes} ${plural(nodes, 'master')}`;
  if (replicas === 0) return 'one server';
  const withReplicas = `a primary and ${replicas} ${plural(replicas, 'replica')}`;
  return kind === 'sentinel' ? `${withReplicas} with ${sentinelCount} sentinels` : withReplicas;
}
