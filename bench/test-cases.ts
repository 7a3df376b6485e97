/**
 * `npm run bench:stories`: measures how long `lockbench simulate` takes, and checks that it is deterministic.
 *
 * Arguments:
 * - paths of files that export a lock. Default: the built-in locks
 * - `--against FOLDER`: compares the speed with another lockbench version, which is already built in FOLDER
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { nowMs } from '../src/base/clock.js';
import { seededRandom } from '../src/base/random.js';
import { median } from '../src/base/statistics.js';
import { planSimulation } from '../src/cli/simulate-options.js';
import type { Simulation } from '../src/contract/index.js';
import { VirtualRunner } from '../src/verify/virtual-time/virtual-runner.js';
import { faultsFor } from '../src/verify/test-cases/enumerate.js';
import type { TracedRun } from '../src/verify/findings/traced-run.js';
import { randomTestCase } from '../src/verify/test-cases/base-cases.js';

const { values, positionals } = parseArgs({ options: { against: { type: 'string' } }, allowPositionals: true });
const root = join(import.meta.dirname, '..', '..');
const turns = 3;
const repeated = 300;

function search(folder: string, lock: string): { readonly seconds: number; readonly stories: number } {
  const startMs = nowMs();
  const words = [join(folder, 'src', 'bin.mjs'), 'simulate', lock, '--format', 'json'];
  const { stdout } = spawnSync(process.execPath, words, { encoding: 'utf8' });
  return { seconds: (nowMs() - startMs) / 1000, stories: (JSON.parse(stdout) as Simulation).stories };
}

/** Simulates a fixed sequence of random test runs in a new process, and returns their events and findings. */
async function runTestCase(lock: string): Promise<readonly TracedRun[]> {
  const { strategy } = await planSimulation(lock, {});
  const runner = await VirtualRunner.open({ strategy, signal: new AbortController().signal });
  const random = seededRandom(0);
  const printed: TracedRun[] = [];
  while (printed.length < repeated)
    printed.push(await runner.trace(randomTestCase(runner.facts, faultsFor(runner.facts, {}), random), {}));
  await runner.close();
  return printed;
}

for (const lock of positionals.length > 0 ? positionals : ['single', 'redlock', 'single-del']) {
  const times = Array.from({ length: turns }, () =>
    [root, values.against ?? []].flat().map((folder) => search(folder, lock)),
  );
  const ratio =
    values.against === undefined
      ? ''
      : `, ${median(times.map(([own, other]) => own!.seconds / other!.seconds)).toFixed(1)} times as long as the other version`;
  const [first, again] = [await runTestCase(lock), await runTestCase(lock)];
  const different = first.filter((testCase, at) => !isDeepStrictEqual(testCase, again[at])).length;
  process.stdout.write(
    `${lock}: ${times[0]![0]!.stories} test cases in ${median(times.map(([own]) => own!.seconds)).toFixed(1)} s${ratio}. On replay, ${different} of ${repeated} test cases differ\n`,
  );
}
