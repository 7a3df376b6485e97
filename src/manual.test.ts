/** Tests the links of all documents, and the figures of the README. */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '..', '..');
const textOf = (document: string): string => readFileSync(join(root, document), 'utf8');
const documents = ['.', 'docs', 'docs/tutorials', 'results', 'results/published', 'strategies'].flatMap((folder) =>
  readdirSync(join(root, folder))
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name)),
);

function anchorsOf(document: string): readonly string[] {
  const titles =
    textOf(document)
      .replace(/```[^]*?```/g, '')
      .match(/(?<=^#+ ).*/gm) ?? [];
  return titles.map((title) =>
    title
      .toLowerCase()
      .replace(/[^\p{L}\d _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

it.each(documents)('%s links only to files and anchors that exist', (document) => {
  const broken = [...textOf(document).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]+))?\)/g)].filter(
    ([, path, anchor]) => {
      const target = path === '' ? document : join(dirname(document), path);
      return (
        !existsSync(join(root, target)) ||
        (anchor !== undefined && target.endsWith('.md') && !anchorsOf(target).includes(anchor))
      );
    },
  );
  expect(broken.map(([link]) => link)).toEqual([]);
});

it('the index links to every page', () => {
  const linked = [...textOf('docs/README.md').matchAll(/\]\(([^)#]*)/g)].map(([, path]) => join('docs', path));
  const pages = documents.filter((page) => /^(docs|results)\//.test(page));
  expect(pages.filter((page) => !linked.includes(page))).toEqual(['docs/README.md']);
});

const claims = /## What it has found\n\n([^]*?)\n\n/
  .exec(textOf('README.md'))![1]
  .trim()
  .split(/\n(?=- )/);

it.each(claims)('the published page has the figures of: %s', (claim) => {
  const pages = claim.match(/results\/published\/[\w-]+\.md/g) ?? [];
  const numbersIn = (text: string): readonly string[] => text.match(/\d+(?:[.,]\d+)*(?: of \d+)?/g) ?? [];
  const published = pages.flatMap((page) => numbersIn(textOf(page).replace(/^\|.*/gm, '')));
  expect(pages).not.toEqual([]);
  expect(numbersIn(claim.replace(/\]\(.*?\)/g, '')).filter((figure) => !published.includes(figure))).toEqual([]);
});

it('the README has no command that can fetch a package', () => {
  expect(textOf('README.md').match(/(^|`)npx .*/gm)).toBeNull();
});

it.each(documents.filter((page) => page.startsWith('docs')))('%s installs lockbench before it runs it', (page) => {
  const text = textOf(page);
  const firstRun = text.search(/^```sh\n(lock)?bench /m);
  const install = text.search(/install\.md|^export PATH/m);
  expect(firstRun === -1 || (install !== -1 && install < firstRun)).toBe(true);
});

it('messages link only to pages and anchors that exist', () => {
  const files = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' });
  const sources = files
    .filter((file) => /(?<!\.test|testing)\.ts$/.test(file))
    .map((file) => textOf(join('src', file)));
  // A page is named by a path, by `documentPath`, by the field `docs` of a diagnostic, or by `link(page, anchor)`.
  const pattern =
    /(?:documentPath\('|\bdocs\/|[dD]ocs(?::| =) '|[:?] '|link\(')([\w-]+\.md)(?:'\)\})?(?:(?:#|', ')([\w-]+))?/g;
  const links = [...sources.join('\n').matchAll(pattern)];
  const broken = links.filter(([, name, anchor]) => {
    const page = join('docs', name);
    return !documents.includes(page) || (anchor !== undefined && !anchorsOf(page).includes(anchor));
  });
  expect(links.map(([, , anchor]) => anchor)).toEqual(
    expect.arrayContaining(['your-files', 'how-outcomes-are-compared', 'violations', 'break-mutual-exclusion']),
  );
  expect(broken.map(([link]) => link)).toEqual([]);
});

it('a guide leaves its exact rules to the reference', () => {
  expect(documents.filter((page) => anchorsOf(page).includes('exact-rules'))).toEqual([]);
});
