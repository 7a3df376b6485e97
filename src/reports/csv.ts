/** Prints CSV for spreadsheets. */
import { csvLine } from '../base/csv.js';
import type { Reporter } from './shared/page.js';

export default {
  name: 'csv',
  help: 'a CSV table for spreadsheets, with one row for each lock, metric or test case',
  render: ({ csvTable }) => [csvTable.columns, ...csvTable.rows].map(csvLine).join(''),
} satisfies Reporter;
