import type { LockTest } from '../../contract/index.js';
import type { ScorecardCell } from '../../scorecard/cell.js';
import type { LoadResult } from '../../scorecard/load.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import type { LabelledLines } from '../shared/diagnostic-blocks.js';
import type { Page } from '../shared/page.js';
import { scorecardPage } from './page.js';
import type { EventName } from '../../scorecard/event-names.js';

export const cleanSearch: LockTest = {
  coverage: null,
  handOverMs: null,
  ttlMs: 1000,
  findings: [],
  untested: [],
  renews: false,
  keyParts: null,
  usedServers: [0],
};

export function cell(
  fault: string,
  outcome: ScorecardCell['outcome'],
  more: Partial<ScorecardCell> = {},
): ScorecardCell {
  return {
    fault,
    outcome,
    prediction: null,
    outageMs: null,
    refusedOperations: 0,
    trials: 1,
    why: '',
    command: 'again',
    folder: null,
    ...more,
  };
}

export function event(
  name: EventName,
  outcome: ScorecardCell['outcome'],
  more: Partial<ScorecardCell> = {},
): ScorecardCell {
  return cell('failover', outcome, { event: name, ...more });
}

export function row(strategy: string, cells: ScorecardCell[] = [], more: Partial<ScorecardRow> = {}): ScorecardRow {
  return {
    strategy,
    cells,
    backend: 'redis',
    servers: 1,
    topology: 'single',
    setUp: null,
    hasTokens: false,
    hasMistake: false,
    freeLockUs: 300,
    ...more,
  };
}

export function pageOf(rows: ScorecardRow[], more: Partial<Scorecard> = {}, exitCode = 0): Page {
  return scorecardPage(
    { schemaVersion: 1, startedAt: '', trials: 1, partial: false, full: false, rows, ...more },
    exitCode,
    '',
  );
}

export function loadResult(more: Partial<LoadResult> = {}): LoadResult {
  const waitUs = { p50: 1200, p99: 31_000 };
  return {
    time: 'virtual',
    carries: true,
    mostHz: 250,
    isLowerBound: false,
    waitUs,
    why: '',
    command: 'again',
    ...more,
  };
}

/** Returns the lines under each heading, as "label | text". */
export function groupsOf({ lines }: Pick<LabelledLines, 'lines'>): string[][] {
  return [...Map.groupBy(lines, ({ heading = '' }) => heading)].map(([, own]) =>
    own.map(({ label, text, code }) => `${label} | ${text ?? code}`),
  );
}
