/** Known answers for the figures of a default run. */
import { formatNumber } from '../../src/base/units.js';
import { runPage } from '../../src/reports/benchmark/page.js';
import { summaryOfRun } from '../../src/reports/benchmark/answer.js';
import type { Column } from '../../src/reports/shared/page.js';
import { atMost, factorOf, freeKeys, lockbench, medians, run, turns, warm } from './part.js';
import type { Part, Row, Table } from './part.js';
import { plainRateHz } from './redis-benchmark.js';
import { serverCpuPart } from './server-cpu.js';

const three = '--strategy setnx,failover,redlock';

function threeLockRows(): readonly Row[] {
  const long = run(`--strategy redlock ${freeKeys} --warmup 5s --duration 5s`);
  const { runs } = lockbench(three);
  return [
    [
      'uncontended throughput of Redlock, against a long warm run',
      long.throughputHz!,
      runs[2].freeKey!.throughputHz!,
      warm,
    ],
  ];
}

const oneClient = '--strategy redlock -c 1 --key-choice own --hold 0 --think 0 --duration 3s';

function freeLockRows(): readonly Row[] {
  return Array.from({ length: 10 }, (_, at): Row => {
    const { freeLockUs } = run('--strategy redlock');
    return [`pair ${at + 1}`, run(oneClient).waitUs.p50 ?? NaN, freeLockUs ?? NaN];
  });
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
    return !cells[0].value || title === 'max'
      ? []
      : [[[group, title].filter(Boolean).join(': '), values[1], values[8], factorOf(title.endsWith('p99') ? 2 : 1.3)]];
  });
}

function twinRows(): readonly Row[] {
  const answers = Array.from({ length: 20 }, () =>
    summaryOfRun(lockbench('--strategy single,single@client=ioredis'))
      .notes.map(({ text }) => text)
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
  free: {
    title: 'A free lock',
    isOwnAnswer: true,
    method: `Ten pairs. Measured is the free lock of \`npm start\`, and expected the wait p50 of \`${oneClient}\` directly after it. Times are in µs.`,
    rows: freeLockRows,
  },
  cpu: serverCpuPart,
  repeat: {
    title: 'The first screen, ten times',
    isOwnAnswer: true,
    method:
      'Ten default runs of `single`, with their uncontended figures. Expected is the second lowest value, and measured the second highest. Times are in µs.',
    rows: repeatTable,
  },
  twin: {
    title: 'A lock against itself',
    isOwnAnswer: true,
    method: 'Default runs of `single` under two names.',
    rows: twinRows,
  },
};
