import assert from 'node:assert/strict';
import type { Page, Reporter, JunitCase, TestSuite } from './page.js';
import type { Status } from './status.js';
import type { LoadTestVerdict, Overview } from './verdict.js';

export interface XmlNode {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: XmlNode[];
  text: string;
}

/** Parses simple XML. Throws if the XML is not well-formed. */
export function parseXml(xml: string): XmlNode {
  const root: XmlNode = { name: '', attributes: {}, children: [], text: '' };
  const open = [root];
  const unescaped = (text: string): string => {
    assert.doesNotMatch(text, /&(?!(amp|lt|gt|quot|#\d+);)|</);
    return text
      .replace(/&#(\d+);/g, (_, code: string) => String.fromCharCode(Number(code)))
      .replace(/&lt;/g, '<')
      .replace(/&gt;/g, '>')
      .replace(/&quot;/g, '"')
      .replace(/&amp;/g, '&');
  };
  const body = xml.replace(/^<\?xml version="1\.0" encoding="UTF-8"\?>\n/, '');
  const token = /<(\/?)([A-Za-z-]+)((?: [A-Za-z-]+="[^"]*")*)(\/?)>|([^<]+)/gy;
  let at = 0;
  for (const match of body.matchAll(token)) {
    assert.equal(match.index, at);
    at += match[0].length;
    const [, closing, name, attributes, selfClosing, text] = match;
    const top = open[open.length - 1];
    if (text !== undefined) top.text += unescaped(text);
    else if (closing === '/') assert.equal(open.pop()!.name, name);
    else {
      const pairs = [...attributes.matchAll(/ ([A-Za-z-]+)="([^"]*)"/g)].map(([, key, value]) => [
        key,
        unescaped(value),
      ]);
      assert.equal(new Set(pairs.map(([key]) => key)).size, pairs.length);
      const node: XmlNode = {
        name,
        attributes: Object.fromEntries(pairs) as Record<string, string>,
        children: [],
        text: '',
      };
      top.children.push(node);
      if (selfClosing === '') open.push(node);
    }
  }
  assert.deepEqual([at, open.length], [body.length, 1]);
  return root.children[0];
}

export function outcomesOf({ cases }: TestSuite): Readonly<Record<string, JunitCase['outcome']>> {
  return Object.fromEntries(cases.map(({ name, outcome }) => [name, outcome]));
}

/** Returns the report as plain text, without colours. */
export function printed(reporter: Reporter, page: Page, columns = 100): string {
  return reporter.render(page, { columns, colour: false });
}

export function statusIn({ verdict }: Page): Status {
  assert.ok(verdict.kind === 'status', `the page has a verdict of the kind ${verdict.kind}`);
  return verdict.status;
}

function loadTestVerdictIn({ verdict }: Page): LoadTestVerdict {
  assert.ok(verdict.kind === 'load-test', `the page has a verdict of the kind ${verdict.kind}`);
  return verdict;
}

export const overviewIn = (page: Page): Overview => loadTestVerdictIn(page).overview;
export const exitLineIn = (page: Page): string | undefined => loadTestVerdictIn(page).ending?.exitLine;
export const closingIn = (page: Page): readonly string[] | undefined => loadTestVerdictIn(page).ending?.conclusions;
