import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { bugRules, noteNames } from '../../contract/finding-names.js';
import type { LockFinding, Simulation } from '../../contract/index.js';
import html from '../html.js';
import markdown from '../markdown.js';
import { recordOf } from '../screens/screens.testing.js';
import { simulationPage } from '../simulation/page.js';
import table from '../table.js';
import { codeFrame, readSource } from './code-frame.js';
import { diagnosticOf } from './diagnostic.js';
import type { Block, Reporter } from './page.js';
import { statusOf, verdictText } from './status.js';

const failed = recordOf<Simulation>('simulate-bug');
const [bug] = failed.findings;
const style = { columns: 80, colour: false, readSource: () => 'privateCode();\n'.repeat(20) };
const render = (reporter: Reporter, ...blocks: Block[]): string =>
  reporter.render({ ...simulationPage(failed, 5, 'simulate'), blocks }, style);

it.each([
  [0, true, 'PASS'],
  [0, false, 'INCONCLUSIVE (exit 0)'],
  [4, false, 'FAIL'],
  [5, true, 'FAIL'],
  [6, true, 'INCONCLUSIVE'],
  [130, true, 'INCONCLUSIVE'],
])('exit code %i, conclusive %s, is %s', (exitCode, isConclusive, verdict) => {
  expect(verdictText(statusOf({ exitCode, isConclusive, subject: 'lock' }))).toBe(verdict);
});

it.each([
  [0, true, 'WARN (exit 0)'],
  [0, false, 'INCONCLUSIVE (exit 0)'],
  [4, true, 'FAIL'],
  [6, true, 'INCONCLUSIVE'],
])('exit code %i with a warning, conclusive %s, is %s', (exitCode, isConclusive, verdict) => {
  expect(verdictText(statusOf({ exitCode, isConclusive, hasWarning: true, subject: 'lock' }))).toBe(verdict);
});

it('shows a warning in the colour of an inconclusive result', () => {
  const status = statusOf({ exitCode: 0, hasWarning: true, subject: 'lock' });
  const page = { ...simulationPage(failed, 0, ''), verdict: { kind: 'status', outcome: 'passed', status } } as const;
  expect(table.render(page, { ...style, colour: true })).toContain('\u001B[33mWARN (exit 0)  lock');
  expect(html.render(page)).toContain('<b class="pill warning">WARN (exit 0)</b>');
  expect(markdown.render(page)).toContain('**WARN (exit 0)');
});

it('names the accepted bugs of a pass in its headline, and what was skipped below it', () => {
  const findings = [{ ...bug, isMistake: false, isAccepted: true as const }];
  const coverage = { ...failed.coverage, singles: [10, 30] as const, undecided: 2, isRenewalUnseen: true as const };
  expect(table.render(simulationPage({ ...failed, findings, coverage }, 0, ''), style).split('\n', 2)).toEqual([
    'PASS  our-lock: no unaccepted bugs found, 1 accepted bug. Inconclusive: 2 test cases.',
    'Skipped: 20 of 30 single-fault test cases, renewal.',
  ]);
});

it.each([table, markdown, html])('$name has all labels, and source code only in a terminal', (reporter) => {
  const text = render(reporter, diagnosticOf(bug));
  expect(text).toMatch(/FAIL.*late-release.*lock\.mjs:11.*Cause.*Trigger.*Fix.*Trace.*Replay.*Docs/s);
  expect(text.includes('privateCode')).toBe(reporter === table);
  expect(render(reporter, diagnosticOf(bug, { trace: 'none' }))).not.toContain('Trace');
});

it.each([table, markdown, html])("$name escapes the user's text in a diagnostic", (reporter) => {
  const text = '<img>\u001b[2J';
  const finding = { ...bug, calls: [text], explanation: { summary: text, cause: text } };
  expect(render(reporter, diagnosticOf(finding))).not.toContain(reporter === table ? '\u001b' : '<img>');
});

it('escapes control characters, hides passwords and cuts long lines in a code frame', () => {
  const source = ['\ta("\u001b[31m");', '\t\tb("redis://me:hunter2@db");', `\t${'界'.repeat(50)}`].join('\r\n');
  expect(codeFrame(source, 2, 41)).toEqual([
    '  1 | a("\\u001b[31m");',
    expect.stringMatching(/^> 2 \| {3}b\("redis:(?!.*hunter2)/),
    `  3 | ${'界'.repeat(17)}…`,
  ]);
  expect([codeFrame(source, 4, 80), codeFrame('x'.repeat(5000), 1, 80)]).toEqual([[], []]);
  expect([readSource('missing.mjs'), readSource('.')]).toEqual([null, null]);
});

it('links each finding to a heading that exists', () => {
  const names = [...Object.keys(bugRules), ...noteNames].map((name) => ({ name }));
  for (const fields of [...names, { calls: ['pay'] }, { calls: ['pay'], excuse: 'leftover' }]) {
    const { actions } = diagnosticOf({ ...bug, ...fields } as LockFinding);
    const [file, anchor] = actions.find(({ label }) => label === 'Docs')!.code!.split('#');
    const headings = [...readFileSync(file, 'utf8').matchAll(/^#+ (.*)/gm)];
    expect(headings.map(([, text]) => text.toLowerCase().replaceAll(' ', '-'))).toContain(anchor);
  }
});

it('prints titles, group results, text columns, legends and grouped lines in every format', () => {
  const blocks: Block[] = [
    {
      kind: 'table',
      title: 'Costs',
      label: '',
      rows: [
        { label: 'trips', heading: 'Simulated', headingResult: { text: 'worse' } },
        { label: 'bytes', heading: 'Simulated' },
      ],
      columns: [{ title: 'change', isLeftAligned: true, cells: [{ text: 'twice as many' }, { text: 'ok' }] }],
      legend: [{ cell: { text: 'ok' }, meaning: 'unchanged' }],
      remarks: [],
    },
    {
      kind: 'lines',
      title: 'Mitigations',
      lines: [{ heading: 'fsync', label: 'cost', text: 'slower', code: 'run it' }],
    },
  ];
  expect(render(table, ...blocks)).toContain(`Costs
         change
Simulated        worse
  trips  twice as many
  bytes  ok

ok  unchanged

Mitigations
  fsync
    cost  slower
            run it
`);
  for (const reporter of [markdown, html])
    expect(render(reporter, ...blocks)).toMatch(
      /Costs.*Simulated.*worse.*unchanged.*Mitigations.*fsync.*cost.*slower.*run it/s,
    );
});
