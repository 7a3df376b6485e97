/** Tries a seeded sample of Stryker's mutants against `npm test`. */
import { availableParallelism } from 'node:os';
import { seededRandom, shuffled } from '../../src/base/random.js';
import { copyProject, firstFailure } from './copy.js';
import { type Scope } from './core.js';
import { measureCoverage, type Coverage, type TestFile } from './coverage.js';
import { mutantVariable } from './coverage-hook.js';
import { instrumentCore, type Mutant } from './instrument.js';

const quickTestMs = 1000;
/** Tests hang if they take this much longer than without a mutant. */
const [hangFactor, hangMarginMs] = [5, 30_000];

export interface TriedMutant extends Mutant {
  /** Null if the mutant has survived. */
  readonly failure: string | null;
}

export interface Sample {
  readonly seed: number;
  /** The number of all mutants of the core. */
  readonly population: number;
  readonly tried: readonly TriedMutant[];
}

/** Returns the tests that can notice a mutant. The first group is cheap, and catches most mutants. */
function testGroups(mutant: Mutant, all: readonly Mutant[], { tests, atLoad }: Coverage): readonly TestFile[][] {
  const neighbours = all.filter(({ file }) => file === mutant.file);
  const relevant = tests.filter(({ reached }) => atLoad.has(mutant.id) || reached.has(mutant.id));
  const own = relevant.filter(({ path }) => path.startsWith(`dist/${mutant.file}`));
  const others = relevant.filter((test) => !own.includes(test));
  const near = others.filter(({ ms, reached }) => ms < quickTestMs && neighbours.some(({ id }) => reached.has(id)));
  return [own, near, others.filter((test) => !near.includes(test))].filter((group) => group.length > 0);
}

async function failureOf(copy: string, mutant: Mutant, groups: readonly TestFile[][]): Promise<string | null> {
  for (const group of groups) {
    const failure = await firstFailure(copy, {
      words: ['--project=quick', '--maxWorkers=1', ...group.map(({ path }) => path)],
      variables: { [mutantVariable]: mutant.id },
      limitMs: group.reduce((sum, { ms }) => sum + hangFactor * ms, hangMarginMs),
    });
    if (failure !== null) return failure;
  }
  return null;
}

export async function trySample(seed: number, scope: Scope): Promise<Sample> {
  const { sampleSize } = scope;
  const copy = copyProject();
  const all = await instrumentCore(copy, scope);
  console.log(`${all.length} mutants. Running the tests without them ...`);
  const coverage = await measureCoverage(copy);
  const queue = shuffled(all, seededRandom(seed, 'mutants')).slice(0, sampleSize).values();
  const tried: TriedMutant[] = [];
  async function work(): Promise<void> {
    for (const mutant of queue) {
      const failure = await failureOf(copy, mutant, testGroups(mutant, all, coverage));
      tried.push({ ...mutant, failure });
      console.log(`${tried.length}/${sampleSize} ${mutant.file} #${mutant.id}: ${failure ?? 'NOT CAUGHT'}`);
    }
  }
  await Promise.all(Array.from({ length: availableParallelism() + 1 }, work));
  return { seed, population: all.length, tried: tried.sort((a, b) => Number(a.id) - Number(b.id)) };
}
