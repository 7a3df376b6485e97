/**
 * `npm run bench:mutations -- --seed N`: tries a sample of generated bugs in the core against `npm test`, and prints
 * those that pass. Without a seed, tries the chosen bugs in other files, and exits with 1 if one passes.
 * Further arguments select chosen bugs by a word of their name. With a seed, `verdicts` selects that scope.
 */
import { parseArgs } from 'node:util';
import { tryChosen } from './chosen.js';
import { scopes } from './core.js';
import { sampleText } from './sample-text.js';
import { trySample } from './sample.js';

const { values, positionals } = parseArgs({ options: { seed: { type: 'string' } }, allowPositionals: true });
// Only an orderly exit ends the tests and removes the copy.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(130));

const scope = positionals.includes('verdicts') ? scopes.verdicts : scopes.core;
if (values.seed === undefined) await tryChosen(positionals);
else if (/^\d+$/.test(values.seed)) console.log(sampleText(await trySample(Number(values.seed), scope), scope));
else throw new Error('--seed takes a whole number');
