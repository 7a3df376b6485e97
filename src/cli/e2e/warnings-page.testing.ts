/** Generates `docs/warnings.md`. */
import type { WarningCode } from '../../contract/index.js';
import { wordings } from '../../measure/metrics/warnings/sentences.js';
import { thresholdsOfWarnings } from '../../measure/metrics/warnings/troubles.js';
import { capitalised } from '../../reports/shared/text.js';

export function warningsPage(): string {
  const codes = Object.keys(wordings) as WarningCode[];
  const troubles = codes.filter((code) => wordings[code].brief !== undefined);
  const cells = (code: WarningCode): string =>
    `| \`${code}\` | ${capitalised(wordings[code].meaning).replace(/(?<!`)--[a-z-]+/g, '`$&`')} |`;
  const thresholdOf = (code: WarningCode): string => {
    const threshold = thresholdsOfWarnings[code];
    return threshold === undefined ? '' : `\`${threshold.text}\``;
  };
  return `# Warning codes

Each warning of a benchmark has a code, which [every report format](ci.md#status-and-warnings-in-each-format) prints. This page is generated from the source code. The warnings of a simulation have [names of their own](findings.md).

## Warnings that end in WARN

A threshold on the same metric takes the place of the warning: the run then passes or fails by that threshold.

| Code | Meaning | Threshold that fails on it |
| --- | --- | --- |
${troubles.map((code) => `${cells(code)} ${thresholdOf(code)} |`).join('\n')}

## Other warnings

These leave the status as it is, with one exception. If a run has a fault or a threshold on \`violations\`, it asks whether the lock is safe, so \`exclusion-untested\` makes it \`INCONCLUSIVE (exit 0)\`. So does \`data-unchecked\` under a fault without any threshold.

| Code | Meaning |
| --- | --- |
${codes
  .filter((code) => !troubles.includes(code))
  .map(cells)
  .join('\n')}
`;
}
