/** Bugs of one line outside the core. Each gets the tests of `.ci/run` that concern it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { copyProject, firstFailure } from './copy.js';

type Mutation = readonly [name: string, file: string, right: string, wrong: string, tests: string];

// prettier-ignore
const mutations: readonly Mutation[] = [
  ['quorum: one server counts as a majority', 'src/verify/test-cases/history', 'Math.floor(servers / 2) + 1', '1', 'stored-test-cases'],
  ['owner: a fix lets everybody through', 'src/verify/findings/fix', 'isOwner ? null : elsewhere', 'null', 'verify/findings'],
  ['overlap: never in a test case', 'src/verify/test-cases/exclusion', 'return job.leftMs > atMs &&', 'return false &&', 'test-cases/evaluate'],
  ['exit code: a violation passes', 'src/measure/metrics/assessment', 'return exitCodes.violation', 'return exitCodes.ok', 'run/conclude'],
  ['exit code: a missed threshold passes', 'src/measure/metrics/assessment', 'return exitCodes.threshold', 'return exitCodes.ok', 'run/conclude'],
  ['exit code: a bug in simulate passes', 'src/reports/simulation/common', 'return exitCodes.violation', 'return exitCodes.ok', 'screens/simulate'],
  ['guard: every address is ours', 'src/user-code/guard/own-network', 'if (this.rules.servers.includes(address))', 'if (true)', 'guard/guard'],
  ['guard: psql is not checked', 'src/user-code/guard/inspect-program', 'if (databaseClients.includes(name))', 'if (false)', 'user-code/guard'],
  ['outcomes: missing items do not count', 'src/apps/simulation/rule/difference', 'extra.length + missing.length', 'extra.length', 'simulation/rule'],
  ['outcomes: effects do not count', 'src/apps/simulation/rule/items', '...effects.map(effectItem), ', '', 'simulation/rule'],
  ['outcomes: changed values do not count', 'src/apps/simulation/rule/items', 'fields.get(path) !== earlier.get(path)', 'false', 'simulation/rule'],
];

export async function tryChosen(words: readonly string[]): Promise<void> {
  const copy = copyProject();
  for (const [name, file, right, wrong, tests] of mutations) {
    if (words.length > 0 && !words.some((word) => name.includes(word))) continue;
    const path = join(copy, 'dist', `${file}.js`);
    const code = readFileSync(path, 'utf8');
    if (!code.includes(right)) throw new Error(`${file} no longer has "${right}"`);
    writeFileSync(path, code.replace(right, wrong));
    const failure = await firstFailure(copy, { words: ['--tags-filter=!long', tests] });
    writeFileSync(path, code);
    console.log(`${name}: ${failure === null ? 'NOT CAUGHT' : `caught by ${failure}`}`);
    if (failure === null) process.exitCode = 1;
  }
}
