/**
 * Runs generated command lines, and checks that the terminal, CSV, JSON and thresholds of each run agree.
 * `npm run bench:screens -- --seed 7 --count 40 --out FOLDER` saves each screen as `FOLDER/NUMBER.txt`.
 * `--only 3,17` runs some of the lines, and `--list` only prints them.
 * `--closed-loop` draws only loads in which clients can starve.
 * `--recheck` makes the screens again from the stored results.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { shellQuoted } from '../../src/base/shell-text.js';
import { commandLines } from './command-lines.js';
import { runCommandLine, recheck } from './run-command-line.js';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '40' },
    out: { type: 'string' },
    only: { type: 'string' },
    'closed-loop': { type: 'boolean' },
    list: { type: 'boolean' },
    recheck: { type: 'boolean' },
  },
});
const out = resolve(values.out ?? `results/screens-${values.seed}`);
const only = values.only?.split(',').map(Number);

const lines = commandLines(Number(values.seed), Number(values.count), values['closed-loop']);
for (const [at, words] of lines.entries()) {
  if (only !== undefined && !only.includes(at + 1)) continue;
  const number = String(at + 1).padStart(2, '0');
  const line = `${number} ${words.map((word) => shellQuoted(word)).join(' ')}`;
  process.stdout.write(`${line}\n`);
  if (values.list) continue;
  const folder = join(out, number);
  mkdirSync(folder, { recursive: true });
  const finished = values.recheck ? recheck(folder) : await runCommandLine(words, folder);
  if (finished === null) continue;
  const { exitCode, screen, problems } = finished;
  const verdict = `exit ${exitCode}, ${problems.length === 0 ? 'ok' : `BREAKS: ${problems.join('; ')}`}`;
  writeFileSync(`${folder}.txt`, `# ${line}\n# ${verdict}\n${screen}`);
  process.stdout.write(`   ${verdict}\n`);
  if (problems.length > 0) process.exitCode = 1;
}
