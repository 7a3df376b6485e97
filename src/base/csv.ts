import { visible } from './terminal-text.js';

type Field = string | number | boolean | null | undefined;

/** Returns one line of CSV (RFC 4180). Missing values are empty fields. */
export function csvLine(fields: readonly Field[]): string {
  return `${fields.map(quoted).join(',')}\r\n`;
}

function quoted(field: Field): string {
  const text = typeof field === 'string' ? withoutFormula(visible(field)) : String(field ?? '');
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** Adds an apostrophe to text that a spreadsheet would run as a formula. Source: OWASP, "CSV Injection". */
function withoutFormula(text: string): string {
  return /^[=+\-@\t\r]/.test(text) ? `'${text}` : text;
}
