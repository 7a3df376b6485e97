/** Finds the lines of code that differ from the copy of a revision. */
import { join, relative, resolve } from 'node:path';
import { git } from './git.js';
import type { Trees } from './links.js';

const noCode = /^[+-]\s*(\/\/|\/?\*|import\b|$)/;

/** Reads a diff of one file without context. A removal counts for the line after it. */
export function linesInDiff(diff: string): readonly number[] {
  return diff
    .split(/^@@ -\S+ \+/m)
    .slice(1)
    .flatMap((hunk) => {
      const first = Number.parseInt(hunk, 10);
      const lines = hunk.split('\n');
      const added = lines.filter((text) => text.startsWith('+'));
      if (added.length === 0) return lines.some((text) => text.startsWith('-') && !noCode.test(text)) ? first + 1 : [];
      return added.flatMap((text, at) => (noCode.test(text) ? [] : first + at));
    });
}

export async function changedLines(
  { root, tree }: Trees,
  files: readonly string[],
): Promise<Readonly<Record<string, readonly number[]>>> {
  const command = 'diff --no-index --no-color --no-ext-diff --unified=0 --inter-hunk-context=0 -w --'.split(' ');
  const changed: Record<string, readonly number[]> = {};
  for (const file of files) {
    const versions = [join(tree, relative(root, file)), resolve(file)];
    // git exits with 1 if the files differ.
    const diff = await git(tree, [...command, ...versions]).catch((error: { stdout?: string }) => error.stdout ?? '');
    const lines = linesInDiff(diff);
    if (lines.length > 0) changed[file] = lines;
  }
  return changed;
}
