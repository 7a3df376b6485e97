/** Known answers for the figures of a default run. */
import { nowMs } from '../../src/base/clock.js';
import { formatNumber } from '../../src/base/units.js';
import type { RunResult } from '../../src/contract/index.js';
import { estimateUs } from '../../src/measure/metrics/estimate.js';
import { runPage } from '../../src/reports/benchmark/page.js';
import { statementsOf } from '../../src/reports/benchmark/answer.js';
import type { Column } from '../../src/reports/shared/page.js';
import { atMost, factorOf, freeKeys, lockbench, medians, run, turns, warm } from './part.js';
import type { Part, Row, Table } from './part.js';
import { plainRateHz } from './redis-benchmark.js';
import { serverCpuPart } from './server-cpu.js';

const three = '--strategy setnx,failover,redlock';

function threeLockRows(): readonly Row[] {
  const long = run(`--strategy redlock ${freeKeys} --warmup 5s --duration 5s`);
  const startMs = nowMs();
  const { runs } = lockbench(three);
  const seconds = (nowMs() - startMs) / 1000;
  const away = lockbench(`${three} --latency 1ms`).runs;
  const p50 = ({ freeLockUs }: RunResult): number => freeLockUs ?? NaN;
  return [
    ['free locks/s of Redlock, against a long warm run', long.throughputHz!, runs[2].freeKey!.throughputHz!, warm],
    ['seconds for the command, against our aim', 45, seconds, atMost],
    ...[1, 2].map((at): Row => [
      `estimated time of ${runs[at].strategy} / setnx, against \`--latency 1ms\``,
      p50(away[at]) / p50(away[0]),
      estimateUs(runs[at])! / estimateUs(runs[0])!,
    ]),
  ];
}

function firstScreenColumns(): readonly Column[] {
  const { blocks } = runPage(lockbench('--strategy single'));
  return blocks.flatMap((block) => (block.kind === 'table' && !block.isDetail ? block.columns : []));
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
    `Its second lowest rate was ${formatNumber(lowHz)} per second, and its second highest ${formatNumber(highHz)}. ` +
    `So a plain program varied by a factor of ${(highHz / lowHz).toFixed(2)} on this machine.`;
  return { rows: repeatRows(screens), remark };
}

function repeatRows(all: readonly (readonly Column[])[]): readonly Row[] {
  return all[0].flatMap(({ title, group, cells }, at): Row[] => {
    const values = all
      .map((columns) => (columns[at].title === title ? columns[at].cells[0].value! : 0))
      .sort((a, b) => a - b);
    return cells[0].value === undefined
      ? []
      : [[[group, title].filter(Boolean).join(': '), values[1], values[8], factorOf(title.endsWith('p99') ? 2 : 1.3)]];
  });
}

function twinRows(): readonly Row[] {
  const answers = Array.from({ length: 20 }, () =>
    statementsOf(lockbench('--strategy single,single@client=ioredis'))
      .map(({ text }) => text)
      .join(),
  );
  return [
    ['runs of 20 that call one faster', 3, answers.filter((text) => text.includes('times as fast')).length, atMost],
  ];
}

export const firstScreenParts: Readonly<Record<string, Part>> = {
  three: {
    title: 'Three locks',
    isOwnAnswer: true,
    method: `\`${three}\`. The long run is \`--strategy redlock ${freeKeys} --warmup 5s --duration 5s\`. Medians of ${turns.length} turns.`,
    rows: () => medians(turns.map(threeLockRows)),
  },
  cpu: serverCpuPart,
  repeat: {
    title: 'The first screen, ten times',
    isOwnAnswer: true,
    method:
      'Ten default runs of `single`. Expected is the second lowest value, and measured the second highest. Times are in µs.',
    rows: repeatTable,
  },
  twin: {
    title: 'A lock against itself',
    isOwnAnswer: true,
    method: 'Default runs of `single` under two names.',
    rows: twinRows,
  },
};
