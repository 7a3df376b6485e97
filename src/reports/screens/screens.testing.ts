/** Compares whole terminal reports with the snapshots in `test-data/screens/`, where their wording is reviewed. */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { readSource } from '../shared/code-frame.js';
import type { Page } from '../shared/page.js';
import table from '../table.js';

const folder = join(import.meta.dirname, '../../../../test-data/screens');

/** Reads the stored result `NAME.json`. */
export function recordOf<T>(name: string): T {
  return JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8')) as T;
}

/** Compares the short report at 80 columns with `NAME.txt`. Code frames come from `sources/FILE.txt`. */
export async function expectScreen(name: string, page: Page): Promise<void> {
  const style = { columns: 80, colour: false, brief: true };
  const screen = table.render(page, {
    ...style,
    readSource: (file) => readSource(join(folder, 'sources', `${file}.txt`)),
  });
  expect(screen).not.toMatch(/ $/m);
  await expect(screen).toMatchFileSnapshot(join(folder, `${name}.txt`));
}

/** Returns the names of all stored results. */
export const storedScreens = (): string[] =>
  readdirSync(folder).flatMap((file) => (file.endsWith('.json') ? file.slice(0, -'.json'.length) : []));
