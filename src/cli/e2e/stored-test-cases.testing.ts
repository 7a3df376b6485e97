/** Runs test cases with the locks of `test-data/locks/`, without the shortening and the proofs of a search. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { seededRandom } from '../../base/random.js';
import { isBugName } from '../../contract/finding-names.js';
import type { StrategyPlan } from '../../contract/index.js';
import { faultsFor, singlesOf } from '../../verify/test-cases/enumerate.js';
import { faultKinds } from '../../verify/test-cases/faults.js';
import type { Outcome } from '../../verify/test-cases/outcome.js';
import { baseCasesFor } from '../../verify/test-cases/base-cases.js';
import { parseTestCase, testCaseText, type TestCase } from '../../verify/test-cases/test-case.js';
import { withRunner } from '../../verify/virtual-time/simulate.js';
import type { VirtualRunner } from '../../verify/virtual-time/virtual-runner.js';
import { lockFiles, locksFolder, type LockFile } from './locks.testing.js';
import { planSimulation } from '../simulate-options.js';

const locks = [...lockFiles('broken'), ...lockFiles('correct')];
export const lockNamed = (name: string): LockFile => locks.find((lock) => lock.name === name)!;
export const stored = JSON.parse(readFileSync(join(locksFolder, 'stories.json'), 'utf8')) as Readonly<
  Record<string, string>
>;

const planOf = (text: string): TestCase => parseTestCase(text, Object.keys(faultKinds));

const strategies = new Map<string, StrategyPlan>();

/**
 * Locks with the same options share one plan, because making it starts a process, and takes as long as the test cases.
 */
async function strategyOf({ name, path, options }: Omit<LockFile, 'expected'>): Promise<StrategyPlan> {
  const key = JSON.stringify(options);
  if (!strategies.has(key)) strategies.set(key, (await planSimulation(path, options)).strategy);
  return { ...strategies.get(key)!, name, label: name, file: path };
}

export async function withLock(
  lock: Omit<LockFile, 'expected'>,
  use: (runner: VirtualRunner) => Promise<void>,
): Promise<void> {
  await withRunner({ strategy: await strategyOf(lock), signal: new AbortController().signal }, use);
}

export async function expectStoredFinding(name: string): Promise<void> {
  const lock = lockNamed(name);
  let outcomes: readonly Outcome[] = [];
  await withLock(lock, async (runner) => void (outcomes = await runner.runTestCases([planOf(stored[name]!)], {})));
  expect(outcomes[0]!.suspects.map((one) => one.name)).toContain(lock.expected);
}

const sampledFaults = 6;

/**
 * Runs the base cases of a lock, the test case of its broken twin, and a seeded sample of the test cases with one
 * fault.
 */
export async function expectNoBug(lock: LockFile): Promise<void> {
  const finished: (readonly [story: string, mistakes: readonly string[]])[] = [];
  await withLock(lock, async (runner) => {
    const { facts } = runner;
    const runTestCase = async (testCases: readonly TestCase[]): Promise<readonly Outcome[]> => {
      const outcomes = await runner.runTestCases(testCases, {});
      for (const [at, { suspects }] of outcomes.entries())
        finished.push([testCaseText(testCases[at]!), suspects.map(({ name }) => name).filter(isBugName)]);
      return outcomes;
    };
    const baseCases = baseCasesFor(facts);
    const outcomes = await runTestCase(baseCases.map(({ testCase }) => testCase));
    const kinds = faultsFor(facts, {});
    const singles = singlesOf(
      baseCases.map((baseCase, at) => ({ ...baseCase, steps: outcomes[at]!.steps })),
      kinds,
      facts,
      true,
    );
    const fits = ({ ttlMs, faults, clients }: TestCase): boolean =>
      ttlMs === facts.ttlMs &&
      faults.every(({ kind }) => kinds.includes(kind)) &&
      clients.every((one) => one.jobMs < 20 * ttlMs && (one.extends === undefined || facts.canExtend));
    const ofTwin = stored[lock.name.replace(/^correct(.*)-repaired$/, 'broken$1')];
    const random = seededRandom(1, lock.name);
    await runTestCase([
      ...(ofTwin === undefined ? [] : [planOf(ofTwin)].filter(fits)),
      ...Array.from({ length: sampledFaults }, () => singles[Math.floor(random() * singles.length)]!.testCase),
    ]);
  });
  expect(finished.length).toBeGreaterThan(sampledFaults);
  expect(finished.filter(([, bugs]) => bugs.length > 0)).toEqual([]);
}

/** The test cases of `npm test`: the bugs that people make most often. */
export const commonBugs = [
  'fails-open',
  'plain-del-without-script',
  'setnx-then-expire',
  'heartbeat-by-set',
  'quorum-of-reachable',
  'random-fence',
  'zero-is-true',
  'pexpire-renewal',
].map((name) => `broken/${name}`);
