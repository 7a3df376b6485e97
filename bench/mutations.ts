/**
 * `npm run bench:mutations`: puts faults of one line into a copy of the compiled code, one at a time, and runs the tests of
 * `.ci/run` that concern each. Exits with 1 if a fault passes. Arguments select faults by a word of their name.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newTempFolder } from '../src/base/temp-folder.js';

type Mutation = readonly [name: string, file: string, right: string, wrong: string, tests: string];

// prettier-ignore
const mutations: readonly Mutation[] = [
  ['quorum: half is enough', 'strategies/redlock', 'Math.floor(nodes / 2) + 1', 'Math.ceil(nodes / 2)', 'strategies/redlock.test'],
  ['quorum: one vote less', 'strategies/redlock', 'if (yes >= this.quorum &&', 'if (yes >= this.quorum - 1 &&', 'strategies/redlock.test'],
  ['quorum: the judge counts one server', 'src/judge/stories/history', 'Math.floor(servers / 2) + 1', '1', 'stored-stories'],
  ['owner: release without a check', 'strategies/shared/scripts', "if call('GET', KEYS[1]) == ARGV[1]", 'if true', 'owner-commands'],
  ['owner: extend without a check', 'strategies/shared/scripts', "if redis.call('GET', KEYS[1]) == ARGV[1]", 'if true', 'owner-commands'],
  ['owner: a cure lets everybody through', 'src/judge/findings/cure', 'isOwner ? null : elsewhere', 'null', 'judge/findings'],
  ['percentile: too low', 'src/measure/record/histogram', 'seen >= ratio * total', 'seen >= 0.98 * ratio * total', 'record/histogram'],
  ['percentile: from one sample', 'src/measure/record/histogram', 'minSamplesAbove = 10', 'minSamplesAbove = 1', 'record/histogram'],
  ['percentile: a merge loses the last bucket', 'src/measure/record/histogram', 'i <= last', 'i < last', 'record/histogram'],
  ['overlap: never in a history', 'src/judge/checks/shared/overlaps', 'longestNs > enterNs)', 'false)', 'checks/checks.test'],
  ['overlap: never in the holder cell', 'src/measure/record/cell', 'if (validUntilNs > now)', 'if (false)', 'record/cell'],
  ['overlap: never in a story', 'src/judge/stories/exclusion', 'return job.leftMs > atMs &&', 'return false &&', 'stories/judge'],
  ['exit code: a violation passes', 'src/measure/run/conclude', 'return exitCodes.violation', 'return exitCodes.ok', 'run/conclude'],
  ['exit code: a missed threshold passes', 'src/measure/run/conclude', 'return exitCodes.threshold', 'return exitCodes.ok', 'run/conclude'],
  ['exit code: a mistake of simulate passes', 'src/cli/simulate', '? exitCodes.violation', '? exitCodes.ok', 'cli/calls.postgres'],
  ['guard: every address is ours', 'src/base/user-code/guard/own-network', 'if (this.rules.servers.includes(address))', 'if (true)', 'guard/guard'],
  ['guard: psql is not checked', 'src/base/user-code/guard/inspect-program', 'if (databaseClients.includes(name))', 'if (false)', 'user-code/guard'],
  ['outcomes: missing items do not count', 'src/judge/calls/rule/difference', 'extra.length + missing.length', 'extra.length', 'calls/rule'],
  ['outcomes: effects do not count', 'src/judge/calls/rule/items', '...effects.map(effectItem), ', '', 'calls/rule'],
  ['outcomes: changed values do not count', 'src/judge/calls/rule/items', 'fields.get(path) !== earlier.get(path)', 'false', 'calls/rule'],
];

const root = join(import.meta.dirname, '..', '..');
const copy = newTempFolder('lockbench-mutations-');
const words = process.argv.slice(2);
try {
  for (const name of readdirSync(root))
    if (/^(dist|package\.json|vitest\.config\.ts)$/.test(name))
      cpSync(join(root, name), join(copy, name), { recursive: true });
    else symlinkSync(join(root, name), join(copy, name));
  for (const [name, file, right, wrong, tests] of mutations) {
    if (words.length > 0 && !words.some((word) => name.includes(word))) continue;
    const path = join(copy, 'dist', `${file}.js`);
    const code = readFileSync(path, 'utf8');
    if (!code.includes(right)) throw new Error(`${file} no longer has "${right}"`);
    writeFileSync(path, code.replace(right, wrong));
    const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--tags-filter=!long', '--bail=1', tests];
    const { stdout } = spawnSync(process.execPath, vitest, { cwd: copy, encoding: 'utf8' });
    writeFileSync(path, code);
    const [, failure] = /^failed:\n\s*(.{1,150})/m.exec(stdout) ?? [];
    console.log(`${name}: ${failure === undefined ? 'NOT CAUGHT' : `caught by ${failure}`}`);
    if (failure === undefined) process.exitCode = 1;
  }
} finally {
  rmSync(copy, { recursive: true });
}
