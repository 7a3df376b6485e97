/** Compares the terminal, CSV, JSON, JUnit and thresholds of one result with each other. */
import { formatCount, formatFigure, formatPercent } from '../../src/base/units.js';
import { exitCodes, type Result, type RunResult } from '../../src/contract/index.js';
import { metricNamed, metrics } from '../../src/measure/metrics/metrics.js';
import { runPage } from '../../src/reports/benchmark/page.js';
import type { Field, TestSuite } from '../../src/reports/shared/page.js';
import { mainTables } from '../../src/reports/benchmark/lock-page.js';
import { isExclusion } from '../../src/verify/checks/shared/run-checks.js';

/** One lock's result in each format. */
interface Formats {
  readonly json: Required<RunResult>;
  readonly csv: Readonly<Record<string, Field>>;
  readonly junit: TestSuite;
  /** The terminal's text in one line. */
  readonly text: string;
  /** Returns the lock's cells in the columns with this title. */
  cells(title: string): readonly string[];
}

const rowMetrics = ['throughput', 'wait.mean', 'wait.p50', 'wait.p90', 'wait.p99', 'wait.max', 'failed'];

function hasRow({ json, text }: Formats, prefix: string): boolean {
  const values = rowMetrics.map((suffix) => {
    const name = prefix + suffix;
    const bound = json.assessment.lowerBounds.includes(name) ? '≥' : '';
    return bound + formatFigure(json.metrics[name], metricNamed(name)?.unit ?? 'number');
  });
  return text.includes(`${json.strategy} ${values.join(' ')} `);
}

const countIn = (cell: string): number => parseInt(cell.replaceAll(',', '')) || 0;

const overlapCounts = ({ verdicts }: RunResult): readonly number[] =>
  verdicts.flatMap((one) => (isExclusion(one) && one.violations > 0 ? one.violations : []));

const rules: Readonly<Record<string, (formats: Formats) => boolean>> = {
  'the terminal has the metrics of the JSON': (formats) =>
    hasRow(formats, '') && (formats.json.freeKey === null || hasRow(formats, 'uncontended.')),
  'the CSV has the metrics of the JSON': ({ json, csv }) =>
    metrics.every(({ name, field = name }) => field === null || csv[field] === json.metrics[name]),
  'the CSV has the assessment of the JSON': ({ json: { assessment }, csv }) =>
    csv['lowerBounds'] === assessment.lowerBounds.join(';') &&
    (['outcome', 'openShare', 'neverRecovered', 'checkedAcquires'] as const).every(
      (name) => csv[name] === assessment[name],
    ),
  'thresholds use the metrics of the JSON': ({ json }) =>
    json.load.rampToHz !== undefined ||
    json.thresholds.every(({ metric, observed }) => observed === null || observed === json.metrics[metric]),
  'the terminal and the CSV agree on recovery': (formats) =>
    formats.cells('outage').includes('no recovery') === formats.csv['neverRecovered'],
  'the terminal and the CSV agree on the open share': (formats) =>
    formats.cells('unfinished').every((cell) => cell === formatPercent(formats.csv['openShare'] as number | null)),
  'the rows add up to the violations': (formats) =>
    formats.json.assessment.reason === 'real-jobs' ||
    // One stalled client can make several stale writes, which the table counts as one incident.
    formats.cells('violations').some((cell) => cell.includes('stale write')) ||
    // The metric is the highest count of any check, while the table shows the overlaps if there are any.
    [formats.json.metrics['violations'] ?? 0, ...overlapCounts(formats.json)].includes(
      formats.cells('violations').reduce((sum, cell) => sum + countIn(cell), 0),
    ),
  'only a conclusive run shows no violations': (formats) => {
    const { assessment, metrics: values } = formats.json;
    const isClean = values['violations'] === 0 && assessment.outcome !== 'untested';
    const showsZero = formats.cells('violations').includes(`0 of ${formatCount(assessment.checkedAcquires)}`);
    return showsZero ? isClean : assessment.outcome !== 'passed' || !isClean;
  },
  'JUnit fails a check only in a failed run': ({ json, junit }) =>
    junit.cases.some(({ group, outcome }) => group === 'check' && outcome === 'failure') ===
    (json.assessment.outcome === 'failed'),
  'wait and failed count the same requests': ({ json }) => json.metrics['wait.count'] === json.requests.asked,
};

function expectedExitCode(runs: readonly Required<RunResult>[]): number {
  if (runs.some(({ assessment }) => assessment.outcome === 'failed')) return exitCodes.violation;
  if (runs.some(({ assessment }) => assessment.outcome === 'invalid')) return exitCodes.invalid;
  return runs.every(({ thresholds }) => thresholds.every(({ ok }) => ok)) ? exitCodes.ok : exitCodes.threshold;
}

/** Returns the rules that the formats of a complete result break. */
export function disagreementsOf(result: Result, screen: string): readonly string[] {
  const { document, csvTable, suites } = runPage(result);
  const { runs } = JSON.parse(JSON.stringify(document)) as { runs: Required<RunResult>[] };
  const columns = mainTables(result).flatMap((table) =>
    table.columns.map((column) => ({ ...column, rows: table.rows })),
  );
  const found = runs.flatMap((json, at) => {
    const formats: Formats = {
      json,
      csv: Object.fromEntries(csvTable.columns.map((name, column) => [name, csvTable.rows[at][column]])),
      junit: suites[at],
      text: screen.replace(/\s+/g, ' '),
      cells: (title) =>
        columns
          .filter((column) => column.title === title)
          .flatMap(({ cells, rows }) => cells.filter((_, row) => rows[row].label === json.strategy))
          .map(({ text }) => text),
    };
    return Object.entries(rules).flatMap(([rule, holds]) => (holds(formats) ? [] : `${json.strategy}: ${rule}`));
  });
  return result.exitCode === expectedExitCode(runs) ? found : [...found, 'the exit code follows from the assessments'];
}
