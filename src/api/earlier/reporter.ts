/** The types of report formats in earlier versions. Reports now have an intermediate form, see `src/reports/shared/page.ts`. */
import type { Result, StoredHistograms } from '../../contract/index.js';

export interface ReportStyle {
  readonly columns: number;
  readonly colour: boolean;
}

export interface DocumentReporter<Document> {
  readonly name: string;
  readonly help: string;
  render(document: Document, style: ReportStyle): string;
}

export interface Reporter {
  readonly name: string;
  readonly help: string;
  readonly needs?: 'histograms';
  render(result: Result, style: ReportStyle, histograms?: readonly StoredHistograms[]): string;
}
