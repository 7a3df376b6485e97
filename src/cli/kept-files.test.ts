import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { allOptions } from '../plan/command-options.js';
import { whyKept } from './kept-files.js';
import { makeTempFolder, removeTempFolders } from './testing.js';

afterAll(removeTempFolders);

const folder = makeTempFolder();
function file(name: string, content: unknown): string {
  writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
  return join(folder, name);
}
const [traffic, report] = [file('mine.csv', 'time,key'), file('old.csv', 'an earlier report')];
const run = join(folder, 'run');
mkdirSync(run);
const plan = file('run/plan.json', { replay: { file: traffic } });
const isKept = (path: string, options: object): boolean => whyKept(path, { _: [], ...options }) !== null;

it('keeps the file of every option but the outputs', () => {
  expect(Object.keys(allOptions).filter((name) => !isKept(traffic, { [name]: traffic }))).toEqual(['out', 'report']);
});

it.each([
  ['a plan', { plan }],
  ['the folder of a run', { baseline: run }],
  ['another step', { config: file('steps.json', { run: [{ report }, { load: traffic }] }) }],
  ['the baseline of a step', { config: file('compare.json', { compare: { baseline: run, report } }) }],
  ['a variable', { env: ['REDIS_URL', `RATES=${traffic}`] }],
  ['a file that names itself', { plan: file('self.json', [join(folder, 'self.json'), traffic]) }],
])('keeps a file that %s names, and replaces an earlier report', (_, options) => {
  expect([traffic, report].map((path) => isKept(path, { ...options, report: [path] }))).toEqual([true, false]);
});

it('keeps an input under another name', () => {
  symlinkSync(traffic, join(folder, 'link.csv'));
  expect(isKept(join(folder, 'link.csv'), { load: traffic })).toBe(true);
});
