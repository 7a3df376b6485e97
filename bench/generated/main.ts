/**
 * `npm run bench:generated -- SEED [COUNT] [--time] [--stories N]`: compares the verdicts about generated apps with those of a brute-force model.
 * Keeps the apps in results/generated/. Tests 200 by default.
 * With `--time`, the apps also sleep, have leases, and queue jobs. That tests 100, and writes generated-time.md.
 */
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { freshSeed } from '../../src/base/random.js';
import { evaluateApp, verdicts, type Evaluated } from './evaluate-app.js';
import { appsFolder, installPackages } from '../../src/cli/e2e/apps.testing.js';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { time: { type: 'boolean', default: false }, stories: { type: 'string' } },
});
const { time: hasTime, stories: testCases } = values;
const [seed = freshSeed(), count] = positionals.map(Number) as (number | undefined)[];
const results = join(import.meta.dirname, '../../../results');
const folder = join(results, hasTime ? 'generated-time' : 'generated');
mkdirSync(folder, { recursive: true });
if (hasTime) await installPackages();
if (hasTime && !existsSync(join(folder, 'node_modules')))
  symlinkSync(join(appsFolder, 'node_modules'), join(folder, 'node_modules'));
const queue = Array.from({ length: count ?? (hasTime ? 100 : 200) }, (_, number) => number);
const all: Evaluated[] = [];
await Promise.all(
  Array.from({ length: availableParallelism() }, async () => {
    for (let number; (number = queue.shift()) !== undefined;) {
      const evaluated = await evaluateApp(seed, number, folder, {
        hasTime,
        ...(testCases !== undefined && { stories: Number(testCases) }),
      });
      const { label, verdict, message } = evaluated;
      const isWrong = verdict === 'no verdict' || (label !== 'neither' && (label === 'broken') !== (verdict === 'bug'));
      all.push(evaluated);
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
const page = `# Application tests compared with a brute-force model${hasTime ? ', with sleeps, leases and queued jobs' : ''}

A generator wrote ${all.length} small apps. A brute-force model labelled each one by trying all interleavings of its calls, and \`simulate\` then ran it as an [application test](../../docs/calls.md).

\`simulate\` found a bug in ${share('broken', 'bug')} broken apps, and in ${share('correct', 'bug')} correct ones. It raised a question about ${share('correct', 'question')} correct apps.

| label from the model | apps | bug (exit 5) | question (exit 0) | no bug (exit 0) | no verdict |
| --- | --: | --: | --: | --: | --: |
${rows.join('\n')}

## How to read the table

The rows are the model's labels, and the columns are the verdicts of \`simulate\`.

- A **broken** app has a race condition that two concurrent calls show within two context switches.
- A **correct** app has none, even with three concurrent calls, in any interleaving and from any initial value.
- **neither** means that the race condition needs more calls, more context switches or another initial value. \`simulate\` is not expected to find it.
- A **question** reports a difference between interleavings that may be harmless, and leaves the decision to you.
- **no verdict** means that the test ended with an error.

## Method and limits

- Each app has one or two calls that lock, read, check, write and cause a side effect, either in a safe order or with a bug. The model runs them in memory, and shares no code with lockbench's checks.
- The generator also varies details that must not change the verdict: misleading names, ten ways to store the state, three kinds of lock, six ways to reject a request, an unrelated query, an audit row or counter, \`updated_at\` and UUIDs.
- ${testCases === undefined ? 'Each app gets the default simulation' : `Each simulation was limited to ${testCases} test cases`}.
- **Expect more missed bugs with real apps.** The checks were developed with this generator, and its apps change only one number.
`;
console.log(page);
