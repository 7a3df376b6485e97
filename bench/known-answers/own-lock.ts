/** An adapter must get the same metrics as a full strategy, and its round trips must explain its time across a network. */
import type { FreeKey, RunResult } from '../../src/contract/index.js';
import { lockbench, medians, run, turns, warm, within, type Part, type Row } from './part.js';

const fileOf = (name: string): string => `./test-data/round-trips/${name}.mjs`;
const forms = `--strategy single,${['as-single', 'like-single-full', 'like-single'].map(fileOf).join()} --duration 4s`;
const latencyMs = 20;

function pairRows(name: string, full: RunResult, file: RunResult): readonly Row[] {
  const figures = (field: keyof FreeKey): readonly [number, number] => [
    Number(full.freeKey?.[field] ?? NaN),
    Number(file.freeKey?.[field] ?? NaN),
  ];
  return [
    [`\`${name}\`: round trips to acquire`, ...figures('acquireWaits'), within(0)],
    [`\`${name}\`: round trips to release`, ...figures('releaseWaits'), within(0)],
    [`\`${name}\`: commands per acquire and release`, ...figures('commandsPerGrant'), within(1)],
    [`\`${name}\`: uncontended throughput`, ...figures('throughputHz'), warm],
  ];
}

function fileRows(): readonly Row[] {
  const [single, asSingle, likeSingleFull, likeSingle] = lockbench(forms).runs;
  return [...pairRows('as-single', single, asSingle), ...pairRows('like-single', likeSingleFull, likeSingle)];
}

function tripsRow(name: string): Row {
  const command = `--strategy ${fileOf(name)} --duration 2s`;
  const here = run(command);
  const away = run(`${command} --latency ${latencyMs}ms`);
  const addedMs = ((away.freeLockUs ?? NaN) - (here.freeLockUs ?? NaN)) / 1000;
  return [`round trips of \`${name}\``, addedMs / latencyMs, here.freeKey?.acquireWaits ?? NaN];
}

export const ownLockParts: Readonly<Record<string, Part>> = {
  file: {
    title: 'An adapter against a full strategy',
    isOwnAnswer: true,
    subject:
      'Is a lock measured the same way when it is written as an adapter? The expected value is from a [full strategy](../../docs/full-strategy.md), and the measured value is from an adapter that sends the same commands.',
    method: `The command is \`${forms}\`. \`as-single\` uses ioredis in the same way as \`single\`, and is compared with it. \`like-single\` uses \`EVAL\` and the automatic pipelining of ioredis, so it is compared with a full strategy of its own. The values are medians of ${turns.length} runs.`,
    rows: () => medians(turns.map(fileRows)),
  },
  trips: {
    title: 'Round trips against a slow network',
    isOwnAnswer: true,
    subject: `Does the counted number of round trips predict the time on a slow network? Three adapters send three commands each: one after another, with \`Promise.all\`, and in a pipeline. The measured value is lockbench's count. The expected value is the time that \`--latency ${latencyMs}ms\` adds to an uncontended acquire, divided by ${latencyMs} ms.`,
    rows: () => ['three', 'three-at-once', 'three-piped'].map(tripsRow),
  },
};
