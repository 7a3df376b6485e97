import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..', '..');
const git = (...words: string[]): string => execFileSync('git', words, { cwd: root, encoding: 'utf8' }).trim();
const isChanged = git('status', '--porcelain', 'src', 'strategies', 'bench', 'docs/code') !== '';
const commit = `${git('rev-parse', '--short=8', 'HEAD')}${isChanged ? ' with changes' : ''}`;

const pathOf = (page: string): string => join(root, 'results', 'published', `${page}.md`);

/** Returns a path in `results/` for the parts of an interrupted measurement. Each commit has its own. */
export const unfinished = (name: string): string => join(root, 'results', `${commit.replaceAll(' ', '-')}-${name}`);

/** Returns the text of a page of `results/published/`. Empty if there is none. */
export const published = (page: string): string => (existsSync(pathOf(page)) ? readFileSync(pathOf(page), 'utf8') : '');

export const writePage = (page: string, text: string): void => writeFileSync(pathOf(page), `${text.trimEnd()}\n`);

export const originOf = (script: string): string =>
  `Written by \`npm run ${script}\` at commit ${commit}, with Node ${process.versions.node} on ${availableParallelism()} cores.`;

/** Writes a page, and ends it with the command and the commit that have made it. */
export function publish(page: string, text: string, script = `bench:${page}`): void {
  writePage(page, `${text.trimEnd()}\n\n${originOf(script)}`);
}
