/**
 * Prints JUnit XML for CI servers. The details of failures are also written to `system-out`, because some CI servers
 * show only that element.
 */
import { assessedSuites } from './shared/assessed-suites.js';
import { visible } from '../base/terminal-text.js';
import { linesOf } from './shared/diagram.js';
import type { Reporter, JunitCase, TestSuite } from './shared/page.js';
import { omit } from '../base/omit.js';
import { sum } from '../base/sum.js';

export default {
  name: 'junit',
  help: 'JUnit XML for CI servers, with one test suite for each lock',
  render(page) {
    const suites = assessedSuites(page);
    const { startedAt } = page;
    const attributes = {
      name: 'lockbench',
      // junit-10.xsd, against which Jenkins validates, allows `skipped` only on a single suite.
      ...omit(counts(suites.flatMap(({ cases }) => cases)), 'skipped'),
      time: seconds(sum(suites, ({ durationMs }) => durationMs)),
    };
    const lines = linesOfXml(
      element(
        'testsuites',
        attributes,
        suites.map((suite) => suiteXml(suite, startedAt)),
      ),
      '',
    );
    return `<?xml version="1.0" encoding="UTF-8"?>\n${lines.join('\n')}\n`;
  },
} satisfies Reporter;

function suiteXml({ name, summary, durationMs, properties, cases }: TestSuite, startedAt: string | null): Xml {
  const found = cases.flatMap(({ name: title, message, evidence = [] }) =>
    evidence.length === 0 ? [] : ['', `${title}: ${message}`, ...linesOf(evidence).map((line) => `  ${line}`)],
  );
  // The JUnit schema allows neither fractions of a second nor a time zone.
  const timestamp = startedAt === null ? {} : { timestamp: startedAt.replace(/\.\d+Z$/, '') };
  return element('testsuite', { name, ...counts(cases), time: seconds(durationMs), ...timestamp }, [
    element(
      'properties',
      {},
      Object.entries(properties).map(([key, value]) => element('property', { name: key, value })),
    ),
    ...cases.map((one) => caseXml(name, one)),
    element('system-out', {}, [summary, ...found].join('\n')),
  ]);
}

function caseXml(suite: string, { name, group, outcome, message, evidence = [], durationMs = 0 }: JunitCase): Xml {
  const attributes = { name, classname: `lockbench.${suite}.${group}`, time: seconds(durationMs) };
  if (outcome === 'passed') return element('testcase', attributes);
  const problem =
    outcome === 'skipped'
      ? element(outcome, { message })
      : element(outcome, { message, type: group }, linesOf(evidence).join('\n'));
  return element('testcase', attributes, [problem]);
}

function counts(cases: readonly JunitCase[]): Readonly<Record<string, number>> {
  const count = (outcome: JunitCase['outcome']): number => cases.filter((one) => one.outcome === outcome).length;
  return { tests: cases.length, failures: count('failure'), errors: count('error'), skipped: count('skipped') };
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(3);
}

interface Xml {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string | number | boolean>>;
  readonly content: readonly Xml[] | string;
}

function element(name: string, attributes: Xml['attributes'], content: Xml['content'] = []): Xml {
  return { name, attributes, content };
}

/** Returns the lines of an XML element. Text is not indented, because the spaces would become part of the text. */
function linesOfXml({ name, attributes, content }: Xml, indent: string): readonly string[] {
  const head = [name, ...Object.entries(attributes).map(([key, value]) => `${key}="${attribute(String(value))}"`)];
  const open = `${indent}<${head.join(' ')}`;
  if (content.length === 0) return [`${open}/>`];
  if (typeof content === 'string') return [`${open}>${escaped(content)}</${name}>`];
  return [`${open}>`, ...content.flatMap((child) => linesOfXml(child, `${indent}  `)), `${indent}</${name}>`];
}

/** Characters that are not allowed in XML. Source: XML 1.0 (fifth edition), 2.2, production Char. */
const forbidden = /[\v\f\ud800-\udfff\ufffe\uffff]/gu;

function escaped(text: string): string {
  return visible(text)
    .replace(forbidden, '\ufffd')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('\r', '&#13;');
}

/** Escapes line breaks and tabs, because XML parsers replace them with spaces in attributes. */
function attribute(text: string): string {
  return escaped(text).replaceAll('"', '&quot;').replaceAll('\n', '&#10;').replaceAll('\t', '&#9;');
}
