/** The measured ratios between several locks, with their intervals. */
import type { Comparison, Result, RunResult } from '../../contract/index.js';
import { ceilingOf } from '../../measure/metrics/capacity.js';
import { inWords, plural } from '../shared/text.js';
import { hasFaults } from './run-facts.js';
import { ceilingWords } from './diagnosis.js';

/** The report calls one lock faster than another only if the difference is more than 5 %. */
const leastRatio = 1.05;
/** Two locks are called equally fast only if the whole interval of their ratio lies within 10 %. */
const equalRatio = 1.1;
/** From this share of a ceiling, hold and think time take more time than the lock, and a ratio understates its speed. */
const pacedShare = 0.5;

export function speedAnswer(result: Result): readonly string[] {
  const { runs, comparisons } = result;
  const free = comparisons.filter(({ measurement }) => measurement === 'free');
  // At a given rate, all locks that keep up have the same throughput.
  const isRanked = !hasFaults(runs) && runs.every(({ load }) => load.targetHz === null);
  const loaded = isRanked ? comparisons.filter((one) => !free.includes(one)) : [];
  return [
    ...ratioTexts(free, 'Uncontended acquire'),
    ...ratioTexts(loaded, free.length > 0 ? 'Contended throughput' : 'Throughput'),
    ...(free.length === 0 && loaded.length > 0 ? ceilingTexts(runs, loaded[0]) : []),
    ...([...free, ...loaded].some(isApart) ? sharedCoresTexts(result) : []),
  ];
}

function ceilingTexts(runs: readonly RunResult[], { fastest }: Comparison): readonly string[] {
  return runs
    .filter((run) => run.strategy === fastest && (run.throughputHz ?? 0) >= pacedShare * ceilingOf(run).hz)
    .map((run) => `${ceilingWords(run)}. For the maximum throughput, use --hold 0 --think 0.`);
}

function sharedCoresTexts({ runs, environment: { cores, servers } }: Result): readonly string[] {
  const isNear = runs.every(({ zones, latencyMs }) => zones === undefined && !latencyMs.some(Boolean));
  if (!isNear || servers.every(({ mode }) => mode === 'external')) return [];
  return [
    `Clients and servers shared ${cores} ${plural(cores, 'core')}. On a network, the ratios will differ: try --latency 1ms.`,
  ];
}

const isApart = ({ ratio }: Comparison): boolean => ratio !== null && ratio.low > leastRatio;

type Ratio = NonNullable<Comparison['ratio']>;

const isEqual = ({ low, high }: Ratio): boolean => low >= 1 / equalRatio && high <= equalRatio;

function timesOf(ratio: Ratio, value: number): string {
  return value.toFixed(ratio.high - ratio.low < 0.2 || ratio.estimate < equalRatio ? 2 : 1);
}

function fasterText(ratio: Ratio, other: string, isFirst: boolean): string {
  const interval = `${isFirst ? '95 % interval: ' : ''}${timesOf(ratio, ratio.low)} to ${timesOf(ratio, ratio.high)}`;
  return `${timesOf(ratio, ratio.estimate)} times as fast as ${other} (${interval})`;
}

function ratioTexts(compared: readonly Comparison[], measure: string): readonly string[] {
  if (compared.length === 0) return [];
  const [{ fastest }] = compared;
  const [slower, equal, noisy, unknown]: string[][] = [[], [], [], []];
  for (const { ratio, other } of compared) {
    if (ratio === null) unknown.push(other);
    else if (ratio.low > leastRatio) slower.push(fasterText(ratio, other, slower.length === 0));
    else if (isEqual(ratio)) equal.push(other);
    else noisy.push(fasterText(ratio, other, noisy.length === 0));
  }
  const sentences: string[] = [];
  if (slower.length > 0) sentences.push(`${fastest} is ${inWords(slower)}`);
  if (equal.length === 1) sentences.push(`${fastest} and ${equal[0]} are within 10 % of each other`);
  if (equal.length > 1) sentences.push(`${inWords(equal)} are within 10 % of ${fastest}`);
  if (noisy.length > 0)
    sentences.push(
      `${fastest} was ${inWords(noisy)}, but this run is too noisy to confirm it. Use a longer --duration`,
    );
  if (unknown.length > 0) sentences.push(`there are too few samples to compare ${inWords([fastest, ...unknown])}`);
  return sentences.map((sentence) => `${measure}: ${sentence}.`);
}
