/** Keeps words that the manual does not use out of file names and declarations. See results/README.md#stored-names. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
const privateWord =
  /^(stor(y|ies)|plots?|play(ed|er)?|tell(er|ing)?|told|mistakes?|cures?|judge(d|ment)?|excuse[sd]?|crowds?|contestants?|stud(y|ies)|relays?)$/i;
/** The animations in the browser do play stories, a timeline has a plot, and `earlier` keeps the older exports. */
const exempt = /player|debate|shared\/timeline/;
/** A variable may have the name of the stored field or the option that it stands for. `tell` sends a message. */
const fieldNames = new Set(
  'story stories mistake mistakes newMistakes oldMistakes cure cures excuse contestants relay study tell told'.split(
    ' ',
  ),
);

const hasPrivateWord = (name: string): boolean =>
  (name.match(/[A-Z]?[a-z]+/g) ?? []).some((word) => privateWord.test(word));

function privateNamesIn(source: string): string[] {
  const declarations = source.matchAll(
    /^ *(?:export )?(?:async )?(const|let|function|class|interface|type)\*? (\w+)(?! as )\b/gm,
  );
  return [...declarations].flatMap(([, , name]) => (hasPrivateWord(name) && !fieldNames.has(name) ? name : []));
}

const files = ['src', 'strategies', 'bench']
  .flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file)),
  )
  .filter((file) => file.endsWith('.ts') && !exempt.test(file));

it('recognises a private word, but not inside another word', () => {
  expect(privateNamesIn('export class StoryRunner {}\nconst history = replay();')).toEqual(['StoryRunner']);
});

it('no file or declaration is named with a private word', () => {
  expect(files.filter(hasPrivateWord)).toEqual([]);
  const names = files.flatMap((file) =>
    privateNamesIn(readFileSync(join(root, file), 'utf8')).map((name) => `${file}: ${name}`),
  );
  expect(names).toEqual([]);
});
