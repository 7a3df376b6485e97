import type { Block, Finding, Page, ReportStyle, Table } from './shared/page.js';
import table from './table.js';

const emptyPage: Page = {
  title: 'lockbench',
  verdict: { kind: 'plain', outcome: 'passed' },
  answer: [],
  intro: [],
  blocks: [],
  repeat: null,
  environment: '',
  startedAt: null,
  partial: null,
  folder: null,
  document: null,
  suites: [],
  csvTable: { columns: [], rows: [] },
  points: [],
};
const inks: Readonly<Record<string, string>> = { 1: 'bold', 2: 'dim', 31: 'red', 32: 'green', 33: 'yellow' };

/** Returns the lines of a page in a terminal of 60 columns. Coloured text looks like `<red>text</>`. */
export function terminalLines(changes: Partial<Page>, style: Partial<ReportStyle> = {}): string[] {
  return (
    table
      .render({ ...emptyPage, ...changes }, { columns: 60, colour: false, ...style })
      // eslint-disable-next-line no-control-regex
      .replace(/\u001b\[(\d+)m/g, (_, code: string) => `<${inks[code] ?? '/'}>`)
      .split('\n')
      .slice(0, -1)
  );
}

/** Returns words of nine letters, so that each takes ten columns with its space. */
export const words = (count: number): string => Array.from({ length: count }, () => 'ninechars').join(' ');

export function finding(text: string, changes: Partial<Finding> = {}): Finding {
  return { level: 'warning', labels: [], text, evidence: [], ...changes };
}

export const findings = (...all: Finding[]): Block => ({ kind: 'findings', title: 'Found', findings: all });

export const speeds: Table = {
  kind: 'table',
  label: 'lock',
  rows: [{ label: 'a' }],
  columns: [{ title: 'speed', cells: [{ text: '7' }] }],
  remarks: [],
};
export const speedLines = ['lock  speed', 'a         7'];
