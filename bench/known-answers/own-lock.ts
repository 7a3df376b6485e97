/** A lock file must get the same figures as a full strategy, and its round trips must explain its time across a network. */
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
    [`\`${name}\`: round trips to lock`, ...figures('acquireWaits'), within(0)],
    [`\`${name}\`: round trips to unlock`, ...figures('releaseWaits'), within(0)],
    [`\`${name}\`: commands for each lock`, ...figures('commandsPerGrant'), within(1)],
    [`\`${name}\`: free locks/s`, ...figures('throughputHz'), warm],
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
    title: 'A lock file against a full strategy',
    isOwnAnswer: true,
    method: `\`${forms}\`. Expected is the full strategy, and measured its file. \`as-single\` uses ioredis as \`single\` does. \`like-single\` uses EVAL and the automatic pipelining of ioredis, so it has a full strategy of its own. Medians of ${turns.length} runs.`,
    rows: () => medians(turns.map(fileRows)),
  },
  trips: {
    title: 'Round trips against a slow network',
    isOwnAnswer: true,
    method: `Three lock files send three commands each: one by one, with \`Promise.all\`, and in a pipeline. Expected is the time that
\`--latency ${latencyMs}ms\` adds to a free lock, divided by ${latencyMs} ms.`,
    rows: () => ['three', 'three-at-once', 'three-piped'].map(tripsRow),
  },
};
