/**
 * `npm run bench:history -- --trials 1000 --seed 1`: measures how often the history of `report` attributes a change in
 * CPU time to the code, for simulated series with and without one. Prints the results in Markdown.
 */
import { parseArgs } from 'node:util';
import { seededRandom } from '../src/base/random.js';
import { timingHistories } from '../src/measure/compare/history.js';
import { machines, simulatedSeries, type Truth } from '../src/measure/compare/history.testing.js';

const { values: options } = parseArgs({
  options: { trials: { type: 'string', default: '1000' }, seed: { type: 'string', default: '1' } },
});
const trials = Number(options.trials);

const step =
  (factor: number, first: number): Truth =>
  (at) =>
    at < first ? 1 : factor;
const drift =
  (factor: number, last: number, runs: number): Truth =>
  (at) =>
    1 + (factor - 1) * Math.min(1, Math.max(0, (at - last) / runs));
/** Each case has its number of runs, the true cost of each run, and the first run after a step. */
const cases: Readonly<Record<string, readonly [runs: number, truth: Truth, stepAt?: number]>> = {
  'unchanged, 10 runs': [10, () => 1],
  'unchanged, 20 runs': [20, () => 1],
  'unchanged, 60 runs': [60, () => 1],
  'step of 1.3x at run 11 of 20': [20, step(1.3, 10), 10],
  'step of 1.5x at run 11 of 20': [20, step(1.5, 10), 10],
  'step of 2x at run 11 of 20': [20, step(2, 10), 10],
  'step of 2x at run 56 of 60': [60, step(2, 55), 55],
  'drift to 2x over all 15 runs': [15, drift(2, 0, 14)],
  'drift to 2x over 14 of 30 runs': [30, drift(2, 9, 14)],
};

const percent = (count: number, of = trials): string => `${((100 * count) / Math.max(1, of)).toFixed(1)} %`;

console.log('| machine | series | attributed to the code | only inconclusive | of those attributed: well placed |');
console.log('| --- | --- | --: | --: | --: |');
for (const [machineName, machine] of Object.entries(machines)) {
  for (const [name, [runs, truth, stepAt]] of Object.entries(cases)) {
    const random = seededRandom(Number(options.seed), machineName + name);
    const counts = { attributed: 0, inconclusive: 0, placed: 0 };
    for (let trial = 0; trial < trials; trial += 1) {
      const series = simulatedSeries(runs, truth, machine, random);
      const changes = timingHistories(series).flatMap((history) => history.changes ?? []);
      const attributed = changes.filter(({ doubt }) => doubt === null);
      if (attributed.length > 0) counts.attributed += 1;
      else if (changes.length > 0) counts.inconclusive += 1;
      const isPlaced = attributed.some(({ from, to, shape }) =>
        stepAt === undefined ? shape === 'drift' : series.indexOf(from) < stepAt && stepAt <= series.indexOf(to),
      );
      if (isPlaced) counts.placed += 1;
    }
    const placed = truth(runs) === 1 ? '' : percent(counts.placed, counts.attributed);
    console.log(
      `| ${machineName} | ${name} | ${percent(counts.attributed)} | ${percent(counts.inconclusive)} | ${placed} |`,
    );
  }
}
