/** Prints CSV for spreadsheets. */
import { assessmentOf, codesOf } from './shared/assessment.js';
import { csvLine } from '../base/csv.js';
import type { Reporter } from './shared/page.js';

export default {
  name: 'csv',
  help: 'a CSV table for spreadsheets, with one row for each lock, metric or test case',
  render(page) {
    const { columns, rows } = page.csvTable;
    const { status, warnings } = assessmentOf(page);
    const overall = [status, codesOf(warnings).join(';')];
    const lines = [[...columns, 'overallStatus', 'overallWarnings'], ...rows.map((row) => [...row, ...overall])];
    return lines.map(csvLine).join('');
  },
} satisfies Reporter;
