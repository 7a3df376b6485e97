/** Generates the last section of `docs/verdicts.md`. */
import type { WarningCode } from '../../contract/index.js';
import { wordings } from '../../measure/metrics/warnings/sentences.js';
import { thresholdsOfWarnings } from '../../measure/metrics/warnings/troubles.js';
import { capitalised } from '../../reports/shared/text.js';

const heading = '## Warning codes';

/** Keeps the hand-written part of the page, and replaces everything from the heading "Warning codes" on. */
export function withWarningCodes(page: string): string {
  const [handWritten] = page.split(`\n${heading}\n`);
  return `${handWritten}\n${warningCodesSection()}`;
}

function warningCodesSection(): string {
  const codes = Object.keys(wordings) as WarningCode[];
  const troubles = codes.filter((code) => wordings[code].brief !== undefined);
  const cells = (code: WarningCode): string =>
    `| \`${code}\` | ${capitalised(wordings[code].meaning).replace(/(?<!`)--[a-z-]+/g, '`$&`')} |`;
  const thresholdOf = (code: WarningCode): string => {
    const threshold = thresholdsOfWarnings[code];
    return threshold === undefined ? '' : `\`${threshold.text}\``;
  };
  return `${heading}

Each warning of a benchmark has a code. These tables are generated from the source code. The warnings of a simulation have [names of their own](findings.md).

### Warnings that end in WARN

A threshold on the same metric takes the place of the warning: the run then passes or fails by that threshold.

| Code | Meaning | Threshold that fails on it |
| --- | --- | --- |
${troubles.map((code) => `${cells(code)} ${thresholdOf(code)} |`).join('\n')}

### Other warnings

These leave the status as it is, except that \`exclusion-untested\`, \`recovery-untested\` and \`data-unchecked\` can make [a benchmark](#benchmarks) \`INCONCLUSIVE (exit 0)\`.

| Code | Meaning |
| --- | --- |
${codes
  .filter((code) => !troubles.includes(code))
  .map(cells)
  .join('\n')}
`;
}
