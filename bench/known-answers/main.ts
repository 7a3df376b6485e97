/**
 * `npm run bench:known-answers`: holds lockbench's figures against answers from outside, and writes
 * results/published/known-answers.md. Arguments select parts, such as `queue freeze`, and then nothing is written.
 * Needs `redis-benchmark` on the PATH, an idle machine, and about an hour and a half.
 */
import { formatNumber } from '../../src/base/units.js';
import { publish } from '../publish.js';
import { firstScreenParts } from './first-screen.js';
import { loadParts } from './load.js';
import { versions, within } from './part.js';

const parts = { ...firstScreenParts, ...loadParts };
const chosen = process.argv.slice(2);
if (chosen.some((name) => !(name in parts))) throw new Error(`the parts are ${Object.keys(parts).join(', ')}`);
const sections: string[] = [];
const verdicts: boolean[] = [];
for (const [name, part] of Object.entries(parts)) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  const lines = (await part.rows()).map(([what, expected, measured, tolerance = within(15)]) => {
    verdicts.push(tolerance.holds(expected, measured));
    const ratio = expected === 0 ? '' : (measured / expected).toFixed(2);
    return `| ${what} | ${formatNumber(expected)} | ${formatNumber(measured)} | ${ratio} | ${tolerance.text} | ${verdicts.at(-1) ? 'holds' : '**missed**'} |`;
  });
  const head = '| figure | expected | measured | ratio | tolerance | verdict |\n| --- | --: | --: | --: | --- | --- |';
  sections.push(`## ${part.title}\n\n${part.method}\n\n${head}\n${lines.join('\n')}\n`);
  console.log(sections.at(-1));
}
const head = `# Known answers\n\nlockbench's figures beside answers from a formula, another program or a long run. ${verdicts.filter(Boolean).length} of ${verdicts.length} rows hold. Servers: ${[...versions].join(', ')}.\n`;
if (chosen.length === 0) publish('known-answers', [head, ...sections].join('\n'));
