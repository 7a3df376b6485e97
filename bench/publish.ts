import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..', '..');
const git = (...words: string[]): string => execFileSync('git', words, { cwd: root, encoding: 'utf8' }).trim();
const isChanged = git('status', '--porcelain', 'src', 'strategies', 'bench', 'docs/code') !== '';
const commit = `${git('rev-parse', '--short=8', 'HEAD')}${isChanged ? ' with changes' : ''}`;

/** Writes a page of `results/published/`, and ends it with the command and the commit that have made it. */
export function publish(page: string, text: string, script = `bench:${page}`): void {
  const origin = `Written by \`npm run ${script}\` at commit ${commit}, with Node ${process.versions.node} on ${availableParallelism()} cores.`;
  writeFileSync(join(root, 'results', 'published', `${page}.md`), `${text.trimEnd()}\n\n${origin}\n`);
}
