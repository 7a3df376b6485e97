/** Generates command lines of a benchmark from a seed, so that they cover many pairs of options. */
import { seededRandom, type Random } from '../../src/base/random.js';

/** Stands for the addresses of Redis servers that the benchmark has not started itself. */
export const ownServers = 'OWN';

const each = (option: string, values: string): string[] => values.split(' ').map((value) => `${option} ${value}`);

/** A command line has at most one choice of each dimension. */
type Dimensions = readonly (readonly [chance: number, choices: readonly string[]])[];

const anyRun: Dimensions = [
  [
    1,
    [
      ...each('--strategy', 'single single-fair single-notify failover failover@waitReplicas=1'),
      ...each('--strategy', 'redlock redlock-fenced etcd postgres postgres-lease'),
      ...each('--strategy', 'redlock-v5 redlock-v4 redis-semaphore simple-redis-mutex ./docs/our-lock.mjs'),
      ...each('--strategy', 'single,redlock redlock,redlock-v5 single,postgres setnx,failover,redlock none,single'),
    ],
  ],
  [
    0.85,
    [
      ...each('--rate', '40 300 20..600'),
      '--rate 60 --load random',
      '--rate 40 --load bursts',
      '--rate 100 -c 32',
      '-n 100',
      '-c 1',
      '-c 24',
    ],
  ],
  [0.65, ['--keys 1', '--keys 20', '--keys 1000 --key-choice zipf', '--key-choice own']],
  [0.5, each('--fault', 'kill@1s kill@1s+500ms freeze@1s+500ms delay@1s+1s,by=20ms cut@1s+500ms crash-holder@1s')],
  [0.45, each('--hold', '0ms 10ms 2ms..20ms p50=3ms,p99=40ms')],
  [0.2, ['--hold 300ms --ttl 1s', '--hold 1s --ttl 3s', '--hold 800ms --ttl 500ms']],
  [0.35, ['--latency 2ms', '--latency 20ms', '--zones 1ms,5ms,10ms']],
  [0.35, each('--threshold', 'violations==0 wait.p90<2s wait.p99<500ms throughput>10 errors==0 failed==0 outage<1s')],
  [0.25, each('--workload', 'counter payments')],
  [0.25, each('--nodes', '3 5')],
  [0.2, each('--client', 'node-redis pipelined')],
  [0.15, ['--isolate process']],
  [0.15, ['--retries 0']],
  [0.15, [`--redis ${ownServers}`]],
  [0.1, each('--scenario', 'hot-key arrival-rate')],
];

/** Closed loops without faults, in which clients can starve. Little's law gives their mean wait. */
const closedLoop: Dimensions = [
  [
    1,
    each(
      '--strategy',
      'single single-fair single-notify redlock redlock-v5 postgres single,redlock setnx,single-fenced',
    ),
  ],
  [0.7, each('-c', '2 3 24 64')],
  [0.8, ['--keys 1', '--keys 1', '--keys 4']],
  [0.8, each('--hold', '0ms 10ms 50ms 300ms')],
  [0.6, ['--think 0']],
  [0.4, each('--wait', '200ms 1s')],
  [0.4, each('--threshold', 'wait.mean<50ms failed<1% wait.max<4s')],
];

/** A command line that matches both patterns of a pair makes no sense. */
const conflicts = [
  [/--client/, /etcd|postgres|-v\d|semaphore|mutex|\.mjs/],
  [/--nodes/, /--strategy (?!\S*(redlock|etcd))/],
  [/--redis/, /etcd|postgres|failover|mutex|--zones|kill|freeze/],
  [/--fault/, /-n 100/],
  [/--ttl/, /-n 100|--hold.*--hold|--rate/],
  [/crash-holder/, /-c 1\b/],
] as const;

const mostChoices = 7;
const candidatesPerLine = 200;

function drawChoices(dimensions: Dimensions, random: Random): readonly string[] {
  for (;;) {
    const given = dimensions.filter(([chance]) => random() < chance);
    const choices = given.map(([, all]) => all[Math.floor(random() * all.length)]);
    const line = choices.join(' ');
    const hasConflict = conflicts.some(([one, other]) => one.test(line) && other.test(line));
    if (choices.length <= mostChoices && !hasConflict) return choices;
  }
}

function pairsOf(choices: readonly string[]): readonly string[] {
  return choices.flatMap((one, at) => choices.slice(at + 1).map((other) => `${one} ${other}`));
}

function withTimes(line: string): string {
  if (line.includes('-n 100')) return line;
  if (line.includes('--ttl')) return `${line} -d 10s`;
  return line.includes('--fault') ? `${line} --ttl 1s -d 4s` : `${line} -d 3s`;
}

/** Returns the words of each command line. A higher `count` only adds lines. */
export function commandLines(seed: number, count: number, isClosedLoop = false): readonly (readonly string[])[] {
  const random = seededRandom(seed);
  const covered = new Set<string>();
  const newPairs = (choices: readonly string[]): number => pairsOf(choices).filter((pair) => !covered.has(pair)).length;
  return Array.from({ length: count }, (_, at) => {
    const candidates = Array.from({ length: candidatesPerLine }, () =>
      drawChoices(isClosedLoop ? closedLoop : anyRun, random),
    );
    const best = candidates.reduce((one, other) => (newPairs(other) > newPairs(one) ? other : one));
    for (const pair of pairsOf(best)) covered.add(pair);
    return `${withTimes(best.join(' '))} --warmup 300ms --seed ${at + 1}`.split(' ');
  });
}
