/**
 * Reporter types of earlier versions, kept for backward compatibility. See `src/reports/shared/page.ts` for the current
 * design.
 */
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
