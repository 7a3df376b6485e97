/** Times whole commands of a clone of lockbench, in a small project that uses the tutorial's fixed lock. */
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, copyFileSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { median } from '../src/base/statistics.js';

/** Calls `use` with a git repository whose `lock.mjs` has a harmless uncommitted change. */
export function withProject<T>(root: string, use: (project: string) => T): T {
  const cwd = mkdtempSync(join(tmpdir(), 'lockbench-times-'));
  try {
    copyFileSync(join(root, 'docs/tutorials/fixed-lock.mjs'), join(cwd, 'lock.mjs'));
    symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'));
    writeFileSync(join(cwd, '.gitignore'), 'node_modules\nresults\n');
    for (const words of [
      'init -qb main',
      'add -A',
      '-c user.name=bench -c user.email=bench@example.com commit -qm lock',
    ])
      execFileSync('git', words.split(' '), { cwd });
    appendFileSync(join(cwd, 'lock.mjs'), 'export const version = 2;\n');
    return use(cwd);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** Throws if the command fails, because its time would then mean nothing. */
export function timeCommand(root: string, command: string, project: string): { seconds: number; stderr: string } {
  const startMs = performance.now();
  const { status, stdout, stderr } =
    command === 'npm test'
      ? spawnSync('npm', ['test'], { cwd: root, encoding: 'utf8' })
      : spawnSync(process.execPath, [join(root, 'src/bin.mjs'), ...command.split(' ')], {
          cwd: project,
          encoding: 'utf8',
        });
  if (status !== 0) throw new Error(`${command} exited with ${status} in ${root}:\n${stderr}${stdout}`);
  return { seconds: (performance.now() - startMs) / 1000, stderr };
}

const commands = [
  '--strategy redlock --nodes 5',
  'scorecard --strategy setnx,single,failover,redlock',
  'simulate ./lock.mjs --env REDIS_URL',
  'compare ./lock.mjs --env REDIS_URL --against main',
  'npm test',
];

/** Times the main commands of two built clones alternately. Prints their ratios, and the times of `root`. */
export function compareTimes(root: string, other: string, pairs: number): void {
  const rowOf = (command: string, project: string): string => {
    const seconds: number[][] = [[], []];
    for (let pair = 0; pair < pairs; pair += 1)
      for (const side of pair % 2 === 0 ? [0, 1] : [1, 0])
        seconds[side].push(timeCommand([root, other][side], command, project).seconds);
    const ratios = seconds[0].map((own, at) => own / seconds[1][at]);
    const [ratio, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((one) =>
      one.toFixed(2),
    );
    console.error(`${command}: ${ratio} times as long as in the other clone (${least} to ${most})`);
    return `| \`${command}\` | ${median(seconds[0]).toFixed(1)} s |`;
  };
  const rows = withProject(root, (project) => commands.map((command) => rowOf(command, project)));
  const text = `# How long the commands take

| command | time |
| --- | --: |
${rows.join('\n')}

Each time is ${pairs === 1 ? 'that of one run' : `the median of ${pairs} runs`} of the whole process, which was built beforehand. Times depend on the machine. \`lock.mjs\` is [the tutorial's fixed lock](../../docs/tutorials/fixed-lock.mjs), and \`compare\` sees a harmless change to it. A lock that renews its lease or uses several servers takes longer to simulate.
`;
  console.log(text);
}
