/**
 * The content of a report, independent of the output format. Each file in `src/reports/` prints it in one format, such
 * as CSV or HTML.
 */
import {
  type FaultRecord,
  type Outage,
  type RampLimit,
  type MetricUnit,
  type SeriesPoint,
  type StoredHistograms,
} from '../../contract/index.js';
import type { AnyBlock, Diagnostic, EvidenceItem, LabelledLines, Lanes, Trace } from './diagnostic-blocks.js';
import type { Subject } from '../../rules/subject.js';
import type { PageVerdict } from './verdict.js';

export interface PageWarning {
  readonly code: string;
  readonly lock: string | null;
  readonly values: object;
  readonly affectsStatus: boolean;
  readonly message: string;
}

export interface Page {
  /** True for the report of one run of a sweep, whose own report is in the folder above. Default: false */
  readonly isOfSweep?: boolean;
  readonly title: string;
  readonly verdict: PageVerdict;
  /** The warnings of the result's assessment. Default: one for each diagnostic that is a warning */
  readonly warnings?: readonly PageWarning[];
  /** The main result in a few sentences. Can be empty. */
  readonly answer: readonly string[];
  /** The sentences below the tables. */
  readonly notes?: readonly Note[];
  /** True if Markdown folds all but the first answer and the rows that have changed. Default: false */
  readonly isForReview?: boolean;
  /** Only for a comparison: the parts that it lacks, unless its answer names them. They are never folded. */
  readonly gaps?: readonly string[];
  readonly intro: readonly string[];
  readonly blocks: readonly Block[];
  /** The command that repeats the run, with an introduction. Null if the report does not show a command. */
  readonly repeat: { readonly text: string; readonly command: string } | null;
  readonly environment: string;
  /** Names and versions of the servers, such as "Redis 8.6.3". Missing or empty if the command has no servers. */
  readonly servers?: readonly string[];
  /** Start time in UTC, in ISO 8601 format. Null if unknown. */
  readonly startedAt: string | null;
  /** The reason why results are missing. Null if the results are complete. */
  readonly partial: string | null;
  /** Folder with the files of the run. Null if the run was not stored. */
  readonly folder: string | null;
  /** Path of the HTML report. Missing if the file was not written. */
  readonly htmlFile?: string;

  readonly document: unknown;
  readonly suites: readonly TestSuite[];
  readonly csvTable: { readonly columns: readonly string[]; readonly rows: readonly (readonly Field[])[] };
  readonly points: readonly ChartPoint[];
  /** Reads the recorded latencies from files. Missing if the command records no latencies. */
  readonly histograms?: () => readonly StoredHistograms[];
  /** What the charts show. Default: a lock */
  readonly subject?: Subject;
  /** The known flaws of the compared locks by name, such as "never expires". A chart's legend shows them. */
  readonly flaws?: ReadonlyMap<string, string>;
  /** Missing unless the clients mostly waited for jobs. Only the HTML report draws them. */
  readonly waitBars?: Bars;
  /** Missing without thresholds. Only the HTML report draws them. */
  readonly thresholdBars?: Bars;
  /** For each lock with unfinished requests, the percentile up to which its waits are exact. 0 if none is. */
  readonly exactWaitsUpTo?: ReadonlyMap<string, number>;
  /** The curve of the waits that a replayed log has recorded. */
  readonly recordedWaitsMs?: readonly number[] | undefined;
  /** Number of locks that each client got. Missing if the command does not count this. */
  readonly shares?: readonly ClientShares[];
  /** Timelines of runs without faults or outages. Only the HTML report shows them. */
  readonly overTime?: Timeline['locks'];
  /** Charts that show how an option changes a result. Missing if the command does not vary an option. */
  readonly trends?: readonly Trend[];
  /** Missing unless the servers were in zones. Only the HTML report draws them. */
  readonly zones?: ZoneMap;
  /** Missing without the fault `failover`. Only the HTML report draws them. */
  readonly failovers?: Bars;
}

/** A page before its verdict, which can depend on the page's content. */
export type PageContent = Omit<Page, 'verdict'>;

/** A bar for each cell that has a value. */
export interface Bars {
  readonly title: string;
  readonly hint: string;
  /** The name of each row. */
  readonly labels: readonly string[];
  readonly columns: readonly BarColumn[];
}

export interface BarColumn extends Column {
  /** The value of a bar that fills the column. */
  readonly full: number;
  /** The limit of a threshold, which is drawn as a line. */
  readonly limit?: Cell;
}

export interface Note {
  readonly text: string;
  /** Says when the short report prints this note. It counts the others, and the full report has all notes. */
  readonly shown: 'always' | 'in full report';
  /** True if it only describes the method. The HTML report then folds it. Default: false */
  readonly isMethod?: boolean;
}

export interface ZoneMap {
  /** Round trip from the clients to each zone. */
  readonly roundTripsMs: readonly number[];
  /** Round trip between each two zones. */
  readonly betweenMs: readonly (readonly number[])[];
  /** Index of the zone that the faults hit. Null if they hit none, or several. */
  readonly lostZone: number | null;
  /** A text such as "the loss of zone 1 (kill)". */
  readonly faultTitle: string;
  readonly designs: readonly {
    readonly label: string;
    /** The names of the servers in each zone. */
    readonly servers: readonly (readonly string[])[];
    /** Null if no fault has hit this design. */
    readonly course: {
      readonly series: readonly SeriesPoint[];
      readonly faultMs: readonly [from: number, until: number];
      readonly outageMs: readonly [from: number, until: number] | null;
      readonly text: string;
    } | null;
  }[];
}

/** A chart that shows how a result changes with the value of an option, or with the load. */
export interface Trend {
  readonly title: string;
  /** Explains how to read the chart. */
  readonly hint: string;
  /** The option values that all curves share, such as "--ttl 2s". Empty unless the results are split across charts. */
  readonly others: string;
  /** Unit of the measured values. */
  readonly unit: MetricUnit;
  /** An array gives evenly spaced labels. A string gives the unit of a logarithmic axis, such as "locks per second". */
  readonly xAxis: readonly string[] | string;
  readonly curves: readonly TrendCurve[];
}

export interface TrendCurve {
  readonly label: string;
  /** The option values that distinguish this curve, such as "full-jitter:5ms-100ms". Empty if there are none. */
  readonly detail: string;
  /** The data points. `x` is an index into the labels of the x-axis, or a value on a logarithmic x-axis. */
  readonly points: readonly {
    readonly x: number;
    readonly value: number;
    readonly median?: number;
    /** The 95 % confidence interval of `value`. */
    readonly interval?: readonly [low: number, high: number];
  }[];
  /** The `x` of each point whose run had a violation or missed a threshold. */
  readonly failed?: readonly number[];
  /** The `x` of each point whose run ended in WARN. */
  readonly warned?: readonly number[];
  /** The `x` of each point whose value is only a lower bound. */
  readonly bounded?: readonly number[];
  /** Index of the point at which waiting times begin to rise sharply. Missing if they never do. */
  readonly bend?: number;
  /** The highest rate that a ramp has sustained. Missing if it has not found the limit. */
  readonly capacityHz?: number;
}

/**
 * Each client's number of acquires and waiting time. A repeated measurement has one entry per client and repetition.
 */
export interface ClientShares {
  readonly label: string;
  readonly grantsOf: readonly number[];
  /** Average waiting time of each client in us, ordered like `grantsOf`. Null if unknown. Empty if not recorded. */
  readonly waitUsOf: readonly (number | null)[];
}

export type Block = Table | Matrix | Timeline | Facts | Lanes | Trace | Findings | Diagnostic | LabelledLines;

/**
 * Severity of a finding in a report:
 * - violation: a lock broke one of its guarantees.
 * - protected: something went wrong, but the data was protected.
 * - warning: a result is doubtful.
 * - note: useful information.
 */
export const levels = ['violation', 'protected', 'warning', 'note'] as const;
export type Level = (typeof levels)[number];

export interface Table extends AnyBlock {
  readonly kind: 'table';
  /** Printed above the table. Default: none */
  readonly title?: string;
  /** Replaces `title` below an overview that describes the load. Default: `title` */
  readonly shortTitle?: string;
  readonly label: string;
  /** True if the rows are labelled with values, which mean nothing without `label`. Default: false */
  readonly hasValueLabels?: boolean;
  readonly rows: readonly Row[];
  readonly columns: readonly Column[];
  readonly remarks: readonly string[];
  /** True if the HTML report shows it above the charts, although it is not the first block. */
  readonly isLeading?: boolean;
  /** True if the HTML report shows it directly below the overview, in place of the first chart. Default: false */
  readonly isFinding?: boolean;
  /** True if the HTML report shows the table unfolded, although it is a detail. Default: false */
  readonly isUnfolded?: boolean;
  /** True if the HTML report must wrap the titles and cells, however few columns there are. Default: false */
  readonly isWide?: boolean;
  /** Explains the words in the cells, below the table. */
  readonly legend?: readonly { readonly cell: Cell; readonly meaning: string }[];
}

interface Row {
  readonly label: string;
  /** Stands above this row. Neighbouring rows with the same heading share it. */
  readonly heading?: string;
  /** Replaces `heading` below an overview that describes the load. Default: `heading` */
  readonly shortHeading?: string;
  /** The result of the whole group, printed next to the heading. Only read from the first row of a group. */
  readonly headingResult?: Cell;
  /** True if two compared versions differ in this row. Default: false */
  readonly hasChanged?: boolean;
  /** True if the short report omits this row. Default: false */
  readonly isDetail?: boolean;
  readonly remark?: string;
  /** The folder of the run that this row shows. The HTML report links to its report. */
  readonly link?: string | null;
  /** Explains the label in a few words. Only the HTML report shows it. */
  readonly about?: string;
}

export interface Column {
  readonly title: string;
  /** A line that explains the title. The builder of the table adds it to the remarks. */
  readonly meaning?: string;
  /** Heading above this column. Neighbouring columns with the same heading share it. */
  readonly group?: string;
  /** True if the HTML report draws this column as one part of a stacked bar for each row. Default: false */
  readonly isStacked?: boolean;
  /** True for a column of text. Default: false */
  readonly isLeftAligned?: boolean;
  /** True if the column helps to identify a row, so that each part of a split table needs it. Default: false */
  readonly isLabel?: boolean;
  /** True if a terminal wraps the text of this column to fit its width. Default: false */
  readonly isWrapped?: boolean;
  /** A shorter title in two lines, for terminals. */
  readonly head?: readonly [top: string, bottom: string];
  /** If the table is too wide, the columns with the lowest rank are dropped first. Default: never dropped */
  readonly rank?: number;
  /** True if the HTML report draws a bar below each number. Default: false */
  readonly hasBars?: boolean;
  readonly cells: readonly Cell[];
}

export interface Cell {
  readonly text: string;
  /** The number that `text` shows, for sorting. Missing if the cell shows no number. */
  readonly value?: number;
  /** True if the real value is at least `value`, because requests were unfinished. Default: false */
  readonly isLowerBound?: boolean;
  readonly level?: Level;
  /** True for a good result, which the HTML report shows in green. Default: false */
  readonly isGood?: boolean;
  /** A short explanation, which the HTML report shows below the text. */
  readonly remark?: string;
  /** Explanation that the HTML report shows after a click on the cell. */
  readonly detail?: {
    readonly title: string;
    readonly texts: readonly string[];
    readonly story?: readonly string[];
    readonly command?: string;
  };
}

/** A table of test results, with a row for each test and a column for each lock. */
export interface Matrix extends AnyBlock {
  readonly kind: 'matrix';
  readonly label: string;
  readonly columns: readonly { readonly label: string; readonly summary: string }[];
  readonly rows: readonly { readonly label: string; readonly text: string; readonly cells: readonly MatrixCell[] }[];
}

export interface MatrixCell extends Cell {
  /** Explanation of the result. Empty if none is needed. */
  readonly note: string;
}

export interface Timeline extends AnyBlock {
  readonly kind: 'timeline';
  readonly title: string;
  readonly locks: readonly {
    readonly label: string;
    readonly windowMs: number;
    readonly series: readonly SeriesPoint[];
    readonly faults: readonly FaultRecord[];
    readonly outages?: readonly Outage[];
    readonly limits?: readonly RampLimit[];
    /** See `TrendCurve.capacityHz`. */
    readonly capacityHz?: number;
    /** Start of the measurement, in ISO 8601. Missing if unknown, or if the timeline joins several measurements. */
    readonly startedAt?: string;
    readonly isJoined?: true;
    /** Set if the series is one of several rounds. */
    readonly rounds?: { readonly shown: number; readonly all: number };
    /** Default: a lock */
    readonly subject?: Subject;
  }[];
}

export interface Facts extends AnyBlock {
  readonly kind: 'facts';
  readonly title: string;
  readonly facts: readonly Fact[];
}

export interface Fact {
  /** Names of the strategies that this text describes. Empty if it describes the whole run. */
  readonly labels: readonly string[];
  readonly text: string;
}

interface Findings extends AnyBlock {
  readonly kind: 'findings';
  readonly title: string;
  readonly findings: readonly Finding[];
}

export interface Finding extends Fact {
  readonly level: Level;
  readonly evidence: readonly EvidenceItem[];
  /** True if the summary at the top of the report already contains this finding. */
  readonly isInAnswer?: boolean;
  /** The code of a warning of the result's assessment. */
  readonly code?: string;
}

export type { DiagramItem, EvidenceItem } from './diagnostic-blocks.js';

export interface TestSuite {
  readonly name: string;
  readonly summary: string;
  readonly durationMs: number;
  readonly properties: Readonly<Record<string, string | number | boolean>>;
  readonly cases: readonly JunitCase[];
}

export interface JunitCase {
  readonly name: string;
  /** Kind of the test case, such as "check" or "threshold". */
  readonly group: string;
  /** `error` means that the test could not run. It does not mean that the lock is wrong. */
  readonly outcome: 'passed' | 'failure' | 'error' | 'skipped';
  readonly message: string;
  readonly evidence?: readonly EvidenceItem[];
  /** The line of the user's code that has caused a failure. `file` is a path from the current folder. */
  readonly place?: { readonly file: string; readonly line: number };
  readonly durationMs?: number;
}

/** A value in a table for spreadsheets. Null is an empty field. */
export type Field = string | number | boolean | null;

export interface ChartPoint {
  readonly name: string;
  readonly unit: string;
  readonly value: number;
  readonly range?: readonly [low: number, high: number];
  readonly extra: string;
  readonly better: 'smaller' | 'bigger';
}

export interface ReportStyle {
  readonly columns: number;
  readonly colour: boolean;
  readonly brief?: boolean;
  /** Reads a file for a code frame. Only the terminal of a new run gets it, so no shared report has source code. */
  readonly readSource?: (file: string) => string | null;
  /** Returns the address of the HTML report in a run's folder, as seen from this report. Null if there is none. */
  readonly linkTo?: (folder: string) => string | null;
}

/** An output format for reports, such as CSV or HTML. Each file directly in `src/reports/` exports one. */
export interface Reporter {
  readonly name: string;
  /** Description for `bench list reporters`, in one line. */
  readonly help: string;
  /** Set if this format needs recorded latencies. Then it works only with commands that record them. */
  readonly needs?: 'histograms';
  render(page: Page, style: ReportStyle): string;
}

/** Creates a table cell that shows a number. Null is an unknown number. */
export function numberCell(value: number | null, format: (value: number | null) => string): Cell {
  return value === null ? { text: format(null) } : { text: format(value), value };
}

export const highestOf = (cells: readonly Cell[]): number => Math.max(0, ...cells.map(({ value = 0 }) => value));

/** Returns the title of a column together with the heading of its group. */
export function fullTitleOf({ title, group = '' }: Column): string {
  return title.startsWith(group) ? title : `${group}: ${title}`;
}

/** Returns the heading that begins at a row. Undefined if the row continues the one before it, or has none. */
export function headingAt(rows: Table['rows'], at: number): string | undefined {
  return rows[at].heading === rows[at - 1]?.heading ? undefined : rows[at].heading || undefined;
}
