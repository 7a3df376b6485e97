import { hang } from './copy.js';
import type { Scope } from './core.js';
import { strykerVersion } from './instrument.js';
import type { Sample, TriedMutant } from './sample.js';

const longestCode = 70;

const caught = (tried: readonly TriedMutant[]): string =>
  `${tried.filter(({ failure }) => failure !== null).length} of ${tried.length}`;
const codeText = (code: string): string => code.replace(/\s+/g, ' ').slice(0, longestCode);

export function sampleText({ seed, population, tried }: Sample, scope: Scope): string {
  const hangs = tried.filter(({ failure }) => failure === hang).length;
  const survivors = tried.filter(({ failure }) => failure === null);
  return [
    `npm test catches ${caught(tried)} small bugs ${scope.title}, ${hangs} of them by a hang.`,
    `Seed ${seed} has drawn them from ${population} mutants of Stryker ${strykerVersion}.`,
    ...Object.entries(scope.parts).map(
      ([area, files]) => `  ${area}: ${caught(tried.filter(({ file }) => files.includes(file)))}`,
    ),
    ...survivors.map(
      ({ file, right, wrong }) => `Not caught in ${file}.ts: ${codeText(right)} becomes ${codeText(wrong)}`,
    ),
  ].join('\n');
}
