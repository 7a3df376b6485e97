/** Formats results/published/known-answers.md. Each part is one section, which is measured and replaced on its own. */
import { formatNumber } from '../../src/base/units.js';
import { within, type Part, type Row } from './part.js';

const [match, miss] = ['match', '**miss**'];

interface Section {
  readonly part: Part;
  readonly text: string;
}

export function rowText([what, expected, measured, tolerance = within(15)]: Row): string {
  const ratio = expected === 0 ? '' : (measured / expected).toFixed(2);
  const verdict = tolerance.holds(expected, measured) ? match : miss;
  return `| ${what} | ${formatNumber(expected)} | ${formatNumber(measured)} | ${ratio} | ${tolerance.text} | ${verdict} |`;
}

export function sectionText(part: Part, rows: readonly string[], remark: string | null, origin: string): string {
  const head = '| metric | expected | measured | ratio | tolerance | verdict |\n| --- | --: | --: | --: | --- | --- |';
  const paragraphs = [
    `### ${part.title}`,
    part.subject,
    [head, ...rows].join('\n'),
    remark ?? [],
    part.method ?? [],
    origin,
  ];
  return `${paragraphs.flat().join('\n\n')}\n`;
}

function count(sections: readonly Section[], verdict: string): number {
  return sections.reduce((sum, { text }) => sum + text.split(`| ${verdict} |`).length - 1, 0);
}

function share(sections: readonly Section[], verdict: string): string {
  return `${count(sections, verdict)} of ${count(sections, match) + count(sections, miss)}`;
}

function linkTo({ part: { title } }: Section): string {
  const anchor = title
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');
  return `[${title}](#${anchor})`;
}

function missesText(sections: readonly Section[]): string {
  const withMisses = sections.filter((section) => count([section], miss) > 0);
  const places = withMisses.map((section) => `${count([section], miss)} in ${linkTo(section)}`);
  return places.length === 0 ? 'No row misses.' : `Misses: ${new Intl.ListFormat('en').format(places)}.`;
}

function overviewRow(section: Section): string {
  return `| ${linkTo(section)} | ${section.part.isOwnAnswer ? 'no' : 'yes'} | ${share([section], match)} |`;
}

/**
 * Returns the whole page.
 * @param source Markdown with the sections. If it has a section twice, the first one is used.
 */
export function pageText(parts: readonly Part[], source: string): string {
  const texts = source.split(/\n(?=#{1,3} )/);
  const sections = parts.flatMap((part): Section[] => {
    const text = texts.find((one) => one.startsWith(`### ${part.title}\n`));
    return text === undefined ? [] : [{ part, text }];
  });
  const external = sections.filter(({ part }) => !part.isOwnAnswer);
  const internal = sections.filter(({ part }) => part.isOwnAnswer);
  return `# Known answers

Does lockbench measure correctly? This page compares its measurements with values that are known in another way. It has two groups of checks, and only the first counts in the headline.

- **Against an independent reference, ${share(external, match)} rows match.** The expected value comes from a formula, a protocol or another program. ${missesText(external)}
- **In the consistency checks, ${share(internal, miss)} rows miss.** These compare lockbench with itself, so they show how consistent it is, but not whether it is right. ${missesText(internal)}

| section | counts in the headline | rows that match |
| --- | --- | --: |
${[...external, ...internal].map(overviewRow).join('\n')}

## How to read the tables

**ratio** is the measured value divided by the expected one. A row is a **match** if the two are within the **tolerance**, and a **miss** otherwise. The tolerance "at most" means that the measured value must not exceed the expected one.

Each section is measured on its own, and ends with its method, command, commit and machine. Sections can come from different machines, so do not compare their absolute values. Timings can vary more on a busy machine.

## Checks against an independent reference

These rows count in the headline.

${external.map(({ text }) => text).join('\n')}
## Consistency checks

These rows do not count in the headline, because they compare lockbench with itself.

${internal.map(({ text }) => text).join('\n')}`;
}
