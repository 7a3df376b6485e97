/** Wrong command lines, in the process of the test. refusals.redis.test.ts shows how the program prints a refusal. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { errorCodes, type LockbenchError } from '../contract/index.js';
import { root } from '../package.testing.js';
import { prepareComparison } from './compare.js';
import { initCommand } from './init.js';
import { parseArguments } from './parse.js';
import { planSimulation } from './simulate-options.js';
import { prepareRun } from './run.js';

async function planOf(words: readonly string[]): Promise<unknown> {
  const args = await parseArguments(words, ['run', 'compare']);
  const step = await (args._[0] === 'compare' ? prepareComparison : prepareRun)(args, () => {});
  step.temporary?.[Symbol.dispose]();
  return step.plan;
}

it.each([
  [['--nodes', '0'], '--nodes: got "0"'],
  [['--ttl', '-5'], '--ttl: got "-5"'],
  [['--rate', '0'], '--rate: got "0"'],
  [['--strategy', 'single@quorum=all'], 'quorum'],
  [['--servers', 'process', '--redis', 'localhost:6379', '--strategy', 'single'], '--servers'],
  [
    ['--strategy', 'single', '--etcd', 'localhost:1'],
    '--etcd has no effect, because no strategy of this run uses these servers (strategies: single)',
  ],
  [['--format', 'tabel'], 'Did you mean table'],
  [['--scenario', 'nope'], 'there is no scenario'],
  [['--plan', 'nowhere.json'], 'the plan nowhere.json cannot be read: the file does not exist'],
  [['--plan', '/dev/zero'], 'is larger than 16 MB'],
  [['--durration', '3s'], 'Did you mean --duration'],
  [['--ttl'], 'ttl'],
  [['--ttl', '1s', '--ttl', '2s'], 'set 2 times'],
  [['redlok'], 'there is no command "redlok"'],
  [['./nowhere.mjs'], 'nowhere.mjs'],
  [['single', '--stories', '50'], 'a benchmark takes only 0'],
  [['single', '--ttl', '1s,2s', '--stories', '50'], 'a benchmark takes only 0'],
  [['compare', 'single', 'redlock', '--stories', '0'], 'compare does not support --stories'],

  [['compare', '--baseline', 'single'], 'compare needs one --baseline and one --candidate'],
  [
    ['compare', '--baseline', 'single', '--candidate', 'singel'],
    '--candidate: there is no strategy "singel". Did you mean single?',
  ],
  [['compare', '--baseline', 'single,redlock', '--candidate', 'single'], 'expected one strategy'],
  [['compare', '--baseline', 'single', '--candidate', 'single', '--workers', '2'], 'does not support --workers'],
  [['compare', '--baseline', 'single', '--candidate', 'single', '--budget', '3s'], '--budget 3s is too short'],
  [
    ['compare', '--baseline', 'single', '--candidate', 'single', '--keys', '1', '--retry', 'full-jitter'],
    'a shorter --retry',
  ],
  [['compare', '--baseline', 'single', '--candidate', 'single', '--inconclusive', 'no'], 'expected one of pass, fail'],
  [['compare', '--strategy', './a.js'], 'no git revision to compare with'],
  [['--baseline', 'single'], '--baseline works only with a command such as lockbench compare'],
  [['--contenders', '1,many'], '--contenders: got "many", expected a whole number'],
  [['--ttl', '1s', '--ttl', '2s'], '--ttl is set 2 times'],
  [['--ttl', '1s,2s', '--format', 'hgrm'], 'needs recorded latencies'],
  [['--rate', 'max', '--threshold', 'throughput>5'], 'is low at low rates too'],
  [
    ['--rate', 'max', '--ttl', '1s,2s', '--threshold', 'violations==0'],
    'cannot be combined with several values for --ttl',
  ],
])('%j gives exit code 2', async (words, text) => {
  const refusal = await planOf(words).catch(({ code, message, hint }: LockbenchError) => [
    errorCodes[code],
    `${message}\n${hint}`,
  ]);
  expect(refusal).toEqual([2, expect.stringContaining(text)]);
});

it.each([
  ['--hold 1ms..5ms', 10_000],
  ['--hold 10ms..50ms', 30_000],
  ['--hold 10ms..2s', 50_000],
  ['--hold 10ms..1s --duration 3s', 3000],
])('chooses the length of the runs of --rate max %s', async (words, durationMs) => {
  expect(await planOf(`--strategy single --rate max ${words}`.split(' '))).toMatchObject({ firstRun: { durationMs } });
});

it('refuses a threshold on the replay without a file of traffic', async () => {
  const lock = join(root, 'test-data/locks/loading/leader-of-a-process.mjs');
  const words = ['compare', lock, '--against', 'no-such-revision', '--env', 'REDIS_URL'];
  await expect(planOf([...words, '--threshold', 'replay.wait.p99<1s'])).rejects.toThrow('it needs --load FILE');
});

it('refuses a simulation without test cases', async () => {
  await expect(planSimulation('single', { stories: '0' })).rejects.toThrow('expected a whole number from 1');
});

it.each([
  ['single-notify', '--like has no code for single-notify', 'init lock.ts --like single-fair'],
  ['single-fair', 'already exists', 'Choose another name'],
])('init --like %s with an existing file is refused because of "%s"', async (design, message, hint) => {
  const args = await parseArguments(['init', join(root, 'src/index.ts'), '--like', design], ['init']);
  const refusal = (await initCommand(args).catch((error: unknown) => error)) as LockbenchError;
  expect(refusal.message).toContain(message);
  expect(refusal.hint).toContain(hint);
});
