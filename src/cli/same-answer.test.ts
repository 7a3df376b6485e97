/** A lock and its name mean the same in every command. These tests plan whole command lines. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { usualBackoff, type Plan, type RetryPlan } from '../contract/index.js';
import { root } from '../package.testing.js';
import { result, run } from '../reports/benchmark/testing.js';
import { prepareComparison } from './compare.js';
import { withLocksInPlace } from './lock-argument.js';
import { parseArguments } from './parse.js';
import { prepareRun } from './run.js';
import { prepareScorecard } from './scorecard.js';
import { dryRunText, type PreparedCommand } from './step.js';
import { withBackoff } from '../verify/virtual-time/virtual-runner.js';

const commands = { run: prepareRun, compare: prepareComparison, scorecard: prepareScorecard };
const adapter = join(root, 'docs/our-lock.mjs');

async function prepared(command: keyof typeof commands, ...words: string[]): Promise<PreparedCommand> {
  const names = Object.keys(commands);
  const args = await withLocksInPlace(await parseArguments([command, ...words], names), names);
  return commands[command](args, () => {});
}

it.each(['single', 'etcd', 'redlock'])('scorecard %s tests only that lock', async (lock) => {
  expect((await prepared('scorecard', lock)).plan).toMatchObject({ strategies: [lock] });
});

it('explains a cell that comes from an event', async () => {
  const plan = (await prepared('scorecard', '--explain', 'failover:split-brain')).plan as Plan;
  expect(plan.faults.map(({ name }) => name)).toEqual(['split-brain']);
});

it.each([
  [['single'], 'cost.roundTrips<=1', 'single is none. Use roundTripsPerGrant'],
  [[adapter, 'single', '--env', 'REDIS_URL'], 'growth.keys.commands<5', "'our-lock:growth.keys.commands<5'"],
])('refuses a limit on a cost that is not counted for %j', async (locks, threshold, text) => {
  await expect(prepared('run', ...locks, '--threshold', threshold)).rejects.toThrow(text);
});

it('accepts a limit on a cost that names its adapter', async () => {
  const { plan } = await prepared(
    'run',
    adapter,
    'single',
    '--env',
    'REDIS_URL',
    '--threshold',
    'our-lock:cost.roundTrips<=1',
  );
  expect((plan as Plan).thresholds).toHaveLength(1);
});

const ownFirst: RetryPlan = { ...usualBackoff, onlyIfSingleAttempt: true };
it.each<[string, string[], RetryPlan]>([
  ['an adapter', [adapter, '--env', 'REDIS_URL'], ownFirst],
  [
    'an adapter with retries in its name',
    [`${adapter}@retries=2`, '--env', 'REDIS_URL'],
    { ...usualBackoff, limit: 2 },
  ],
  ['a built-in lock', ['single'], usualBackoff],
  ['an adapter with --retries', [adapter, '--env', 'REDIS_URL', '--retries', '2'], { ...usualBackoff, limit: 2 }],
])("%s gets the retries of an adapter's stored baseline", async (_, candidate, retry) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'baseline-'));
  const file = join(folder.path, 'baseline.json');
  writeFileSync(file, JSON.stringify(result([run('our-lock', { file: './our-lock.mjs', retry: ownFirst })])));
  const { plan } = await prepared('compare', '--baseline', file, '--candidate', ...candidate);
  expect((plan as Plan).strategies[0].retry).toEqual(retry);
});

it.each([
  [['redlock'], /^seed \d+: redlock\nuncontended phase/],
  [['redlock', '--nodes', '1,3'], /^seed \d+: redlock\n2 runs/],
])('--dry-run of %j prints the opening lines in a terminal, and otherwise JSON', async (words, opening) => {
  const step = await prepared('run', ...words);
  expect(dryRunText(step, {}, true)).toMatch(opening);
  for (const text of [dryRunText(step, {}, false), dryRunText(step, { format: 'json' }, true)])
    expect(JSON.parse(text)).toHaveProperty('seed');
});

it.each<[string, Partial<RetryPlan>]>([
  ['single', usualBackoff],
  ['single@retries=2', { ...usualBackoff, limit: 2 }],
  ['single@retry=uniform:10ms-30ms', { kind: 'uniform' }],
])('the test cases of %s keep the delays of a stored --story', async (lock, retry) => {
  const { strategies } = (await prepared('run', lock)).plan as Plan;
  expect(withBackoff(strategies[0]).retry).toMatchObject(retry);
});

it('warns about a TTL that lacks its unit', async () => {
  expect((await prepared('run', 'single', '--ttl', '10')).warnings).toContainEqual(
    expect.stringContaining('--ttl 10s'),
  );
});
