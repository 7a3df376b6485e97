/**
 * Checks that the verdict of a fault does not depend on the job's length. Runs each command line with jobs of 2 ms, 1 s
 * and 5 s, several at a time, because the runs mostly wait. Exits with 1 if the exit codes of a line differ.
 * `npm run bench:long-jobs -- --only lagging,crash --parallel 4 --out FOLDER` saves each screen in FOLDER.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { runCommandLine } from './screens/run-command-line.js';

const faults: Readonly<Record<string, string>> = {
  lagging: '--strategy failover --fault promote-lagging',
  sentinel: '--strategy failover-sentinel --fault sentinel-failover',
  split: '--strategy failover-sentinel --fault split-brain',
  empty: '--strategy single --fault restart-empty',
  flush: '--strategy single --fault flushall',
  evict: '--strategy single --fault evict',
  jump: '--strategy single --fault clock-jump',
  write: '--strategy single --workload inventory --fault pause-before-write',
  naive: '--strategy single --holder naive --fault pause-holder',
  crash: '--strategy single --fault crash-holder',
  kill: '--strategy redlock --fault kill:1',
  rempty: '--strategy redlock --fault restart-empty:3',
  acquire: '--strategy redlock --fault pause-acquire',
  freeze: '--strategy single --fault freeze@2s+1s',
};
const loads: Readonly<Record<string, string>> = { '2ms': '', '1s': '--hold 1s --ttl 3s', '5s': '--hold 5s --ttl 30s' };

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    parallel: { type: 'string', default: '6' },
    out: { type: 'string', default: 'results/long-jobs' },
  },
});
const names = values.only?.split(',') ?? Object.keys(faults);
const unknown = names.find((name) => !Object.hasOwn(faults, name));
if (unknown !== undefined) throw new Error(`--only: ${unknown} is not one of ${Object.keys(faults).join(', ')}`);

const exitCodes = new Map<string, number | null>();

async function runOne(name: string, job: string): Promise<void> {
  const folder = join(resolve(values.out), `${name}-${job}`);
  mkdirSync(folder, { recursive: true });
  const line = `${faults[name]} ${loads[job]}`.trim();
  const { exitCode, screen, problems } = await runCommandLine(line.split(' '), folder);
  writeFileSync(`${folder}.txt`, `# ${line}\n${screen}`);
  exitCodes.set(`${name} ${job}`, exitCode);
  process.stderr.write(`${line}: exit ${exitCode}${problems.map((problem) => `; BREAKS: ${problem}`).join('')}\n`);
  if (problems.length > 0) process.exitCode = 1;
}

/** @param parallel The number of runs at a time. */
async function runAll(job: string, parallel: number): Promise<void> {
  const open = [...names];
  const work = async (): Promise<void> => {
    for (let name = open.shift(); name !== undefined; name = open.shift()) await runOne(name, job);
  };
  await Promise.all(Array.from({ length: parallel }, work));
}

// Short jobs keep a core busy, so only two of those runs share the machine.
for (const job of Object.keys(loads)) await runAll(job, job === '2ms' ? 2 : Number(values.parallel));

const row = (cells: readonly string[]): string =>
  `${cells
    .map((cell) => cell.padEnd(10))
    .join('')
    .trimEnd()}\n`;
process.stdout.write(row(['exit code', ...Object.keys(loads)]));
for (const name of names) {
  const codes = Object.keys(loads).map((job) => String(exitCodes.get(`${name} ${job}`)));
  const isSame = new Set(codes).size === 1;
  process.stdout.write(row([name, ...codes, isSame ? '' : 'DIFFERS']));
  if (!isSame) process.exitCode = 1;
}
