/**
 * `npm run bench:known-answers`: compares lockbench's measurements with known values, and writes
 * results/published/known-answers.md. Arguments select parts, such as `queue freeze`, and the other sections stay.
 * Needs `redis-benchmark` on the PATH, an idle machine, and about 100 minutes.
 */
import { originOf, published, writePage } from '../publish.js';
import { firstScreenParts } from './first-screen.js';
import { loadParts } from './load.js';
import { observerParts } from './observer.js';
import { ownLockParts } from './own-lock.js';
import { pageText, rowText, sectionText } from './page.js';
import { versions, type Part } from './part.js';
import { realJobParts } from './real-jobs.js';
import { zoneParts } from './zones.js';

const parts = { ...firstScreenParts, ...ownLockParts, ...zoneParts, ...loadParts, ...realJobParts, ...observerParts };

async function sectionOf(name: string, part: Part): Promise<string> {
  versions.clear();
  const found = await part.rows();
  const { rows, remark } = 'rows' in found ? found : { rows: found, remark: null };
  const origin = `${originOf(`bench:known-answers -- ${name}`)} Servers: ${[...versions].join(', ')}.`;
  return sectionText(part, rows.map(rowText), remark, origin);
}

const chosen = process.argv.slice(2);
if (chosen.some((name) => !(name in parts))) throw new Error(`the parts are ${Object.keys(parts).join(', ')}`);
for (const [name, part] of Object.entries(parts)) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  const section = await sectionOf(name, part);
  console.log(section);
  writePage('known-answers', pageText(Object.values(parts), `${section}\n${published('known-answers')}`));
}
