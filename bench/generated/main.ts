/**
 * `npm run bench:generated -- SEED [COUNT] [--time] [--stories N]`: compares the verdicts about generated apps with the labels of their model.
 * Keeps the apps in results/generated/. Judges 200 by default, and writes results/published/generated.md from 50 on.
 * With `--time`, the apps also sleep, have leases, and queue jobs. That judges 100, and writes generated-time.md.
 */
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { freshSeed } from '../../src/base/random.js';
import { judgeApp, verdicts, type Judged } from './judge-app.js';
import { appsFolder, installPackages } from '../../src/cli/apps.testing.js';
import { publish } from '../publish.js';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { time: { type: 'boolean', default: false }, stories: { type: 'string' } },
});
const { time: hasTime, stories } = values;
const [seed = freshSeed(), count] = positionals.map(Number) as (number | undefined)[];
const results = join(import.meta.dirname, '../../../results');
const folder = join(results, hasTime ? 'generated-time' : 'generated');
mkdirSync(folder, { recursive: true });
if (hasTime) await installPackages();
if (hasTime && !existsSync(join(folder, 'node_modules')))
  symlinkSync(join(appsFolder, 'node_modules'), join(folder, 'node_modules'));
const queue = Array.from({ length: count ?? (hasTime ? 100 : 200) }, (_, number) => number);
const all: Judged[] = [];
await Promise.all(
  Array.from({ length: availableParallelism() }, async () => {
    for (let number; (number = queue.shift()) !== undefined;) {
      const judged = await judgeApp(seed, number, folder, {
        hasTime,
        ...(stories !== undefined && { stories: Number(stories) }),
      });
      const { label, verdict, message } = judged;
      const isWrong =
        verdict === 'no verdict' || (label !== 'neither' && (label === 'broken') !== (verdict === 'mistake'));
      all.push(judged);
      writeFileSync(join(folder, `${seed}-${number}.txt`), message);
      console.error(`${seed}-${number}: ${label}, ${verdict}${isWrong ? ' (wrong)' : ''}`);
      if (isWrong) process.exitCode = 1;
    }
  }),
);
const rows = ['broken', 'correct', 'neither'].map((label) => {
  const own = all.filter((one) => one.label === label);
  return `| ${[label, own.length, ...verdicts.map((verdict) => own.filter((one) => one.verdict === verdict).length)].join(' | ')} |`;
});
const share = (label: string, verdict: string): string => {
  const own = all.filter((one) => one.label === label);
  return `${own.filter((one) => one.verdict === verdict).length} of ${own.length}`;
};
const page = `# Verdicts about generated apps${hasTime ? ' with sleeps, leases and queued jobs' : ''}

The search finds ${share('broken', 'mistake')} broken apps, and asks a question about ${share('correct', 'question')} correct ones.

| label of the model | apps | mistake (exit 5) | question (exit 0) | no mistake (exit 0) | no verdict |
| --- | --: | --: | --: | --: | --: |
${rows.join('\n')}

${stories === undefined ? 'Each app gets the default search' : `Each search has at most ${stories} orders`}.

Each app has one or two calls that lock, read, check, write and cause an effect, in a sound order or with a slip. A model plays all their orders in memory, and shares no code with the judge.
**Broken** apps fail with two calls and two switches. **Correct** ones hold also with three calls, from any first value. The rest needs more than the search tries.

Each app is written out with choices that must not matter: misleading names, ten ways to store the state, three kinds of lock, six ways to refuse, an unrelated query, an audit row or counter, \`updated_at\` and UUIDs.
The rules were made with this generator in view, and its apps change only one number, so expect more misses with real apps.
`;
const script = `bench:generated -- ${seed} ${all.length}${hasTime ? ' --time' : ''}${stories === undefined ? '' : ` --stories ${stories}`}`;
if (all.length >= 50) publish(basename(folder), page, script);
console.log(page);
