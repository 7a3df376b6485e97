/** Known answers for the metrics of a default run. */
import { median } from '../../src/base/statistics.js';
import { formatNumber } from '../../src/base/units.js';
import { costTables } from '../../src/reports/benchmark/further-tables.js';
import { mainTable } from '../../src/reports/benchmark/main-table.js';
import type { Column } from '../../src/reports/shared/page.js';
import { atMost, factorOf, freeKeys, lockbench, medians, run, turns, warm } from './part.js';
import type { Part, Row, Table } from './part.js';
import { plainRateHz } from './redis-benchmark.js';
import { serverCpuPart } from './server-cpu.js';
import { isApart } from '../../src/reports/benchmark/ratios.js';

const three = '--strategy setnx,failover,redlock';

function threeLockRows(): readonly Row[] {
  const long = run(`--strategy redlock ${freeKeys} --warmup 5s --duration 5s`);
  const { runs } = lockbench(three);
  return [['uncontended throughput of Redlock, per second', long.throughputHz!, runs[2].freeKey!.throughputHz!, warm]];
}

const oneClient = '--strategy redlock -c 1 --key-choice own --hold 0 --think 0 --duration 3s';

const pairs = 10;

function freeLockRows(): readonly Row[] {
  const all = Array.from({ length: pairs }, () => [run('--strategy redlock').freeLockUs, run(oneClient).waitUs.p50]);
  const expected = median(all.map(([, dedicated]) => Number(dedicated)));
  const ratio = median(all.map(([usual, dedicated]) => Number(usual) / Number(dedicated)));
  return [['uncontended acquire in µs', expected, expected * ratio]];
}

/** Returns the columns of a default run whose first cell is an uncontended value. */
function firstScreenColumns(): readonly Column[] {
  const { runs } = lockbench('--strategy single');
  return [mainTable(runs), ...costTables(runs)].flatMap(({ columns }) => columns);
}

async function repeatTable(): Promise<Table> {
  const screens: (readonly Column[])[] = [];
  const plainHz: number[] = [];
  for (let turn = 0; turn < 10; turn += 1) {
    plainHz.push(await plainRateHz(8, 80_000));
    screens.push(firstScreenColumns());
  }
  plainHz.sort((a, b) => a - b);
  const [lowHz, highHz] = [plainHz[1], plainHz[8]];
  const remark =
    'As a control, `redis-benchmark` with 8 clients ran before each of these runs. ' +
    `Its second lowest rate was ${formatNumber(lowHz)} per second, and its second highest was ${formatNumber(highHz)}. ` +
    `So even without lockbench, throughput varied by a factor of ${(highHz / lowHz).toFixed(2)} on this machine.`;
  return { rows: repeatRows(screens), remark };
}

function repeatRows(all: readonly (readonly Column[])[]): readonly Row[] {
  return all[0].flatMap(({ title, group, cells }, at): Row[] => {
    const values = all
      .map((columns) => (columns[at].title === title ? columns[at].cells[0].value! : 0))
      .sort((a, b) => a - b);
    return !cells[0].value || title === 'max'
      ? []
      : [[[group, title].filter(Boolean).join(': '), values[1], values[8], factorOf(title.endsWith('p99') ? 2 : 1.3)]];
  });
}

function twinRows(): readonly Row[] {
  const results = Array.from({ length: 20 }, () => lockbench('--strategy single,single@client=ioredis'));
  const different = results.filter(({ comparisons }) => comparisons.some(isApart));
  return [['runs out of 20 that report a difference', 3, different.length, atMost]];
}

export const firstScreenParts: Readonly<Record<string, Part>> = {
  three: {
    title: 'A short run against a long one',
    isOwnAnswer: true,
    subject:
      'Does a default run warm up for long enough? The measured value is from a default run of three locks, and the expected value is from a long run of Redlock alone.',
    method: `The default run is \`${three}\`. The long run is \`--strategy redlock ${freeKeys} --warmup 5s --duration 5s\`. The values are medians of ${turns.length} runs.`,
    rows: () => medians(turns.map(threeLockRows)),
  },
  free: {
    title: 'Uncontended acquire with one client',
    isOwnAnswer: true,
    subject:
      'A default run reports the median time of an uncontended acquire with one client. Does a dedicated run with one client give the same value?',
    method: `The measured value is from \`npm start\`. The expected value is the wait p50 of \`${oneClient}\`, which ran directly afterwards. The ratio is the median of ${pairs} such pairs.`,
    rows: freeLockRows,
  },
  cpu: serverCpuPart,
  repeat: {
    title: 'Run-to-run variation',
    isOwnAnswer: true,
    subject:
      'How much do identical runs differ? The table has the uncontended metrics of ten default runs of `single`, without the lowest and the highest value of each metric. Here, "expected" is the lowest of the remaining eight values, and "measured" is the highest. So the ratio is the spread between runs. Times are in µs.',
    rows: repeatTable,
  },
  twin: {
    title: 'A lock against itself',
    isOwnAnswer: true,
    subject:
      'Does lockbench report a difference where there is none? Each default run compares `single` with itself under another name, and the row counts the reports that call one of them faster. A few may do so by chance.',
    rows: twinRows,
  },
};
