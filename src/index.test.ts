/** Keeps the exports of the package equal to the names in the manual. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import * as lockbench from './index.js';

const docs = join(import.meta.dirname, '../../docs');
const textOf = (file: string): string => readFileSync(join(docs, file), 'utf8');
const sorted = (names: readonly string[]): string[] => [...new Set(names)].sort();

it('exports the values that the examples and the tests of init import, and the class of its errors', () => {
  const files = readdirSync(docs, { recursive: true, encoding: 'utf8' }).filter((file) => /\.(md|mjs|ts)$/.test(file));
  const imports = /(?<=\{)[\w\s,]+(?=\}[^\n{]*'lockbench')/g;
  const imported = files.flatMap((file) => textOf(file).match(imports)?.join().match(/\w+/g) ?? []);
  expect(Object.keys(lockbench).sort()).toEqual(sorted([...imported, 'LockbenchError']));
});

it('exports the types that docs/api.md lists', () => {
  const listed = /\n## Types\n[^#]*?(\n\|[^]*\|)\n/.exec(textOf('api.md'))![1].match(/(?<=`)[A-Z]\w*(?=`)/g) ?? [];
  const declarations = readFileSync(join(import.meta.dirname, 'index.d.ts'), 'utf8').replace(/\/\*[^]*?\*\//g, '');
  const exported = declarations.match(/\w+(?=\s*[,}])/g) ?? [];
  expect(sorted(exported.filter((name) => !(name in lockbench)))).toEqual(sorted(listed));
  expect(declarations).not.toContain('*');
});
