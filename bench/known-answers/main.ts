/**
 * `npm run bench:known-answers`: holds lockbench's figures against answers from outside, and writes
 * results/published/known-answers.md. Arguments select parts, such as `queue freeze`, and the other sections stay.
 * Needs `redis-benchmark` on the PATH, an idle machine, and about 90 minutes.
 */
import { formatNumber } from '../../src/base/units.js';
import { originOf, published, writePage } from '../publish.js';
import { firstScreenParts } from './first-screen.js';
import { loadParts } from './load.js';
import { ownLockParts } from './own-lock.js';
import { versions, within, type Part } from './part.js';
import { zoneParts } from './zones.js';

const parts = { ...firstScreenParts, ...ownLockParts, ...zoneParts, ...loadParts };
const [holds, missed] = ['holds', '**missed**'];

async function sectionOf(name: string, part: Part): Promise<string> {
  versions.clear();
  const found = await part.rows();
  const { rows, remark } = 'rows' in found ? found : { rows: found, remark: null };
  const lines = rows.map(([what, expected, measured, tolerance = within(15)]) => {
    const ratio = expected === 0 ? '' : (measured / expected).toFixed(2);
    return `| ${what} | ${formatNumber(expected)} | ${formatNumber(measured)} | ${ratio} | ${tolerance.text} | ${tolerance.holds(expected, measured) ? holds : missed} |`;
  });
  const head = '| figure | expected | measured | ratio | tolerance | verdict |\n| --- | --: | --: | --: | --- | --- |';
  const origin = `${originOf(`bench:known-answers -- ${name}`)} Servers: ${[...versions].join(', ')}.`;
  const paragraphs = [`## ${part.title}`, part.method, [head, ...lines].join('\n'), remark ?? [], origin];
  return `${paragraphs.flat().join('\n\n')}\n`;
}

function replaceSection(section: string): void {
  const known = [section, ...published('known-answers').split(/\n(?=## )/)];
  const body = Object.values(parts)
    .flatMap(({ title }) => known.find((one) => one.startsWith(`## ${title}\n`)) ?? [])
    .join('\n');
  const counted = body
    .split(/\n(?=## )/)
    .filter(
      (one) => !Object.values(parts).some(({ title, isOwnAnswer }) => isOwnAnswer && one.startsWith(`## ${title}\n`)),
    )
    .join('\n');
  const count = (verdict: string): number => counted.split(`| ${verdict} |`).length - 1;
  const head = `# Known answers\n\nlockbench's figures beside answers from a formula or another program. ${count(holds)} of ${count(holds) + count(missed)} rows hold. This count leaves out the sections that compare lockbench with itself.\n`;
  writePage('known-answers', `${head}\n${body}`);
}

const chosen = process.argv.slice(2);
if (chosen.some((name) => !(name in parts))) throw new Error(`the parts are ${Object.keys(parts).join(', ')}`);
for (const [name, part] of Object.entries(parts)) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  const section = await sectionOf(name, part);
  console.log(section);
  replaceSection(section);
}
