/** The round trips of an adapter must explain its time across a network. */
import { run, type Part, type Row } from './part.js';

const fileOf = (name: string): string => `./test-data/round-trips/${name}.mjs`;
const latencyMs = 20;

function tripsRow(name: string): Row {
  const command = `--strategy ${fileOf(name)} --duration 2s`;
  const here = run(command);
  const away = run(`${command} --latency ${latencyMs}ms`);
  const addedMs = ((away.freeLockUs ?? NaN) - (here.freeLockUs ?? NaN)) / 1000;
  return [`round trips of \`${name}\``, addedMs / latencyMs, here.freeKey?.acquireWaits ?? NaN];
}

export const ownLockParts: Readonly<Record<string, Part>> = {
  trips: {
    title: 'Round trips against a slow network',
    isOwnAnswer: true,
    subject: `Does the counted number of round trips predict the time on a slow network? Three adapters send three commands each: one after another, with \`Promise.all\`, and in a pipeline. The measured value is lockbench's count. The expected value is the time that \`--latency ${latencyMs}ms\` adds to an uncontended acquire, divided by ${latencyMs} ms.`,
    rows: () => ['three', 'three-at-once', 'three-piped'].map(tripsRow),
  },
};
