/** Writes the page of a sample. The figures of earlier samples stay on the page. */
import { commit, publish, published } from '../publish.js';
import { hang } from './copy.js';
import { scopes, type Scope } from './core.js';
import { strykerVersion } from './instrument.js';
import type { Sample, TriedMutant } from './sample.js';

const longestCode = 70;

const caught = (tried: readonly TriedMutant[]): string =>
  `${tried.filter(({ failure }) => failure !== null).length} of ${tried.length}`;

function codeText(code: string): string {
  const line = code.replace(/\s+/g, ' ').replaceAll('`', "'");
  return line.length > longestCode ? `\`${line.slice(0, longestCode)}…\`` : `\`${line}\``;
}

export function publishSample({ seed, population, tried }: Sample, scope: Scope): void {
  const earlier = published(scope.page).match(/^\| [\da-f]{8}\b.*/gm) ?? [];
  const hangs = tried.filter(({ failure }) => failure === hang).length;
  const samples = [...earlier, `| ${commit} | ${seed} | ${population} | ${caught(tried)} | ${hangs} |`];
  const areas = Object.entries(scope.parts).map(
    ([area, files]) => `| ${area} | ${caught(tried.filter(({ file }) => files.includes(file)))} |`,
  );
  const survivors = tried
    .filter(({ failure }) => failure === null)
    .map(({ file, right, wrong }) => `- \`${file}.ts\`: ${codeText(right)} becomes ${codeText(wrong)}`);
  const text = `# Bugs that \`npm test\` notices

\`npm test\` catches ${caught(tried)} small bugs ${scope.title}.

The instrumenter of Stryker ${strykerVersion} makes these bugs (_mutants_) in the files that \`bench/mutations/core.ts\` lists. A seed draws a sample.
Each mutant gets all test files of \`npm test\` that reach its code. It is caught if a test fails or hangs. No mutant is left out, although some cannot change any behaviour.

| commit | seed | all mutants | caught | of these, by a hang |
| --- | --: | --: | --: | --: |
${samples.join('\n')}

The first sample is drawn before any test is written for its mutants. Later tests know the survivors, so a later figure says nothing about other files, and little about other kinds of bugs.

## The last sample

| part | caught |
| --- | --: |
${areas.join('\n')}

Not caught:

${survivors.join('\n')}`;
  publish(scope.page, text, `bench:mutations -- --seed ${seed}${scope === scopes.core ? '' : ' verdicts'}`);
}
