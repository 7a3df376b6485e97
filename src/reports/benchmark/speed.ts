/** The measured ratios between several locks, with their intervals. */
import type { Comparison, Result, RunResult } from '../../contract/index.js';
import { ceilingOf } from '../../measure/metrics/capacity.js';
import { inWords, plural } from '../shared/text.js';
import { hasFaults } from './contestant.js';
import { ceilingWords } from './diagnosis.js';

/** The report calls one lock faster than another only if the difference is more than 5 %. */
const leastRatio = 1.05;
/** From this share of a ceiling, hold and think time take more time than the lock, and a ratio understates its speed. */
const pacedShare = 0.5;

export function speedAnswer(result: Result): readonly string[] {
  const { runs, comparisons } = result;
  const free = comparisons.filter(({ measurement }) => measurement === 'free');
  // At a given rate, all locks that keep up have the same throughput.
  const isRanked = !hasFaults(runs) && runs.every(({ load }) => load.targetHz === null);
  const loaded = isRanked ? comparisons.filter((one) => !free.includes(one)) : [];
  return [
    ...ratioTexts(free, 'Uncontended wait p50'),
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

function ratioTexts(compared: readonly Comparison[], measure: string): readonly string[] {
  if (compared.length === 0) return [];
  const [{ fastest }] = compared;
  const [slower, equal, unknown]: string[][] = [[], [], []];
  for (const { ratio, other } of compared) {
    if (ratio === null) unknown.push(other);
    else if (ratio.low <= leastRatio) equal.push(other);
    else {
      const digits = ratio.high - ratio.low < 0.2 ? 2 : 1;
      slower.push(`${ratio.low.toFixed(digits)} to ${ratio.high.toFixed(digits)} times as fast as ${other}`);
    }
  }
  const parts = [
    slower.length > 0 && `${fastest} is ${inWords(slower)}`,
    equal.length > 0 && `${inWords([fastest, ...equal])} do not differ significantly`,
    unknown.length > 0 && `there are too few samples to compare ${inWords([fastest, ...unknown])}`,
  ];
  return [`${measure}: ${parts.filter(Boolean).join('; ')}.`];
}
