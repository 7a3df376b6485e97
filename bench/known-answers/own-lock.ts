/** A lock file must get the same figures as a full strategy, and its round trips must explain its time across a network. */
import type { FreeKey } from '../../src/contract/index.js';
import { lockbench, medians, run, turns, warm, within, type Part, type Row } from './part.js';

const fileOf = (name: string): string => `./test-data/round-trips/${name}.mjs`;
const forms = `--strategy single,${fileOf('like-single')},${fileOf('like-single-full')}`;
const latencyMs = 20;

function fileRows(): readonly Row[] {
  const [single, file, sameCode] = lockbench(forms).runs;
  const figures = (name: keyof FreeKey, full = single): readonly [number, number] => [
    Number(full.freeKey?.[name] ?? NaN),
    Number(file.freeKey?.[name] ?? NaN),
  ];
  return [
    ['round trips to lock', ...figures('acquireWaits'), within(0)],
    ['round trips to unlock', ...figures('releaseWaits'), within(0)],
    ['commands for each lock', ...figures('commandsPerGrant'), within(1)],
    ['free locks/s, against the same code as a full strategy', ...figures('throughputHz', sameCode), warm],
    ['free locks/s, against `single`', ...figures('throughputHz'), warm],
  ];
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
    method: `\`${forms}\`. The file has the design of \`single\`, whose counts are the expected ones. \`single\` is other code: it batches its commands itself, and uses EVALSHA. Medians of ${turns.length} runs.`,
    rows: () => medians(turns.map(fileRows)),
  },
  trips: {
    title: 'Round trips against a slow network',
    method: `Three lock files send three commands each: one by one, with \`Promise.all\`, and in a pipeline. Expected is the time that
\`--latency ${latencyMs}ms\` adds to a free lock, divided by ${latencyMs} ms.`,
    rows: () => ['three', 'three-at-once', 'three-piped'].map(tripsRow),
  },
};
