/** Creates the text of `bench --help` without yargs, because loading yargs would make the command much slower. */
import { defaultOf, optionsOf } from '../plan/command-options.js';
import { commandLine } from '../base/command-line.js';
import { documentPath } from '../base/documents.js';
import { configFile, infoOptions, type Command, type Option } from '../plan/options.js';
import { wrap } from '../reports/shared/text.js';

type Words = readonly [words: string, help: string];

interface CommandHelp {
  readonly words: string;
  readonly help: string;
  readonly examples: readonly Words[];
}

export const commandHelp: Readonly<Record<Command, CommandHelp>> = {
  run: {
    words: '[run] [LOCK...]',
    help: 'benchmark locks, and check mutual exclusion',
    examples: [
      ['--strategy redlock --nodes 5', 'benchmark Redlock on five local Redis servers'],
      ['./our-lock.mjs --env REDIS_URL', 'search your own lock for bugs, and benchmark it'],
      [
        'single redlock redlock@fanout=sequential',
        'compare a single-server lock, Redlock with parallel requests, and Redlock contacting one server at a time',
      ],
      [
        'failover --fault promote-lagging@1s',
        'fail over to a lagging replica after 1 second, and check for two holders',
      ],
      [
        './payments.calls.mjs --env DATABASE_URL,REDIS_URL --rate 200',
        'load-test your application, and show where each call spends its time',
      ],
      ['--contenders 1,16,64 --ttl 200ms,2s', 'run a parameter sweep over all combinations of these values'],
    ],
  },
  scorecard: {
    words: 'scorecard [LOCK...]',
    help: 'inject the same faults into locks, and recommend one',
    examples: [
      ['scorecard', 'test the most common locks'],
      [
        'scorecard --clients 50 --hold 20ms --rate 300 --keys 20 --latency 1ms',
        'also find out which lock sustains your load, and with which settings',
      ],
      ['scorecard ./our-lock.mjs --env REDIS_URL', 'test your own lock against each fault, alongside a built-in lock'],
      [
        "scorecard ./our-lock.mjs single-fair redlock@nodes=3 --env REDIS_URL --load requests.csv --threshold 'wait.p99<250ms'",
        'decide which lock to ship for your traffic',
      ],
      ['scorecard --explain redlock:clock-jump', "show what happens to Redlock when a server's clock jumps"],
    ],
  },
  simulate: {
    words: 'simulate LOCK',
    help: 'find bugs in a lock, or race conditions in an app',
    examples: [
      [
        'simulate ./our-lock.mjs --env REDIS_URL',
        'inject crashes, stalls and lost replies at every injection point of your lock',
      ],
      [
        'simulate ./payments.calls.mjs --env DATABASE_URL,REDIS_URL',
        "run your application's calls concurrently, with their requests interleaved in different orders",
      ],
      ['simulate ./our-lock.mjs --env REDIS_URL --for 10m', 'run test cases for ten minutes, on all cores'],
      ['simulate ./our-lock.mjs --env REDIS_URL --pairs all', 'also try all pairs of faults, which can take an hour'],
      ['simulate redlock --fault clock-jump', 'inject a server clock jump into each test case'],
    ],
  },
  compare: {
    words: 'compare [LOCK...]',
    help: 'check a new version for regressions and new bugs',
    examples: [
      [
        'compare ./our-lock.mjs --env REDIS_URL --against main',
        'compare your own lock with its version on the git branch main',
      ],
      [
        'compare --baseline redlock@git=main --candidate redlock',
        'compare redlock in your working tree with redlock on the git branch main',
      ],
      [
        'compare single ./our-lock.mjs --env REDIS_URL --budget 20s',
        'compare your own lock with single, in 20 seconds',
      ],
      ['compare --baseline results/RUN-1 --candidate results/RUN-2', 'compare two stored runs'],
    ],
  },
  calibrate: {
    words: 'calibrate [LOCK]',
    help: 'find the smallest slowdown that this machine can detect',
    examples: [
      [
        'calibrate ./our-lock.mjs --env REDIS_URL',
        'compare your own lock with itself, to see how noisy this machine is',
      ],
      ['calibrate single --budget 5m', 'measure for 5 minutes, to detect smaller differences'],
    ],
  },
  conform: {
    words: 'conform [LOCK...]',
    help: 'test the guarantees that a strategy claims',
    examples: [
      ['conform ./our-lock.mjs --env REDIS_URL', 'test your own lock'],
      ['conform peers', 'test all lock libraries that are installed'],
    ],
  },
  ci: {
    words: 'ci',
    help: 'run all steps of a configuration file',
    examples: [
      ['ci', `run the steps in ${configFile}`],
      ['ci --config locks.json', 'use another configuration file'],
    ],
  },
  worker: {
    words: 'worker',
    help: 'generate load for a benchmark on another machine',
    examples: [
      ['worker --join redis://coordinator:6379', 'wait for work. Run this on each machine'],
      [
        '--strategy redlock --redis ... --machines 4 --join redis://coordinator:6379',
        'test a lock from four machines. Run this once, on any machine',
      ],
    ],
  },
  check: {
    words: 'check RUN',
    help: 'rerun the correctness checks on a stored run',
    examples: [
      ['check results/20260101T120000Z-redlock-42', 'check the run in this folder'],
      ['check results/20260101T120000Z-redlock-42 --format json', 'print the result as JSON'],
    ],
  },
  report: {
    words: 'report RUN...',
    help: 'print the report of stored runs or of a comparison',
    examples: [
      ['report results/20260101T120000Z-redlock-42 --verbose', 'print the full report instead of the summary'],
      [
        'report results/20260101T120000Z-redlock-42 --format markdown',
        'print Markdown, for example for a pull request',
      ],
      ['report results/RUN-1 results/RUN-2 --report html=both.html', 'write one HTML report for both runs'],
    ],
  },
  list: {
    words: 'list [KIND]',
    help: 'list the built-in strategies, faults, metrics and more',
    examples: [
      ['list strategies', 'list all locks with their options'],
      ['list faults', 'list all faults that lockbench can inject'],
      ['list', 'also list workloads, loads, checks, metrics, reporters and scenarios'],
    ],
  },
  init: {
    words: 'init FILE',
    help: 'create an adapter, an application test or a whole lock',
    examples: [
      ['init our-lock.mjs', 'create an example adapter: the file that connects your lock to lockbench'],
      ['init our-lock.mjs --backend postgres', 'create an example adapter for a lock in a PostgreSQL table'],
      ['init payments.calls.mjs --calls', 'create an example application test'],
      ['init lock.ts --like single', 'generate a complete lock for your app, with lease renewal and tests'],
      ['./our-lock.mjs', 'benchmark and test the lock behind this adapter'],
    ],
  },
  debate: {
    words: 'debate [FILE]',
    help: 'write an HTML page that replays the Redlock debate',
    examples: [
      ['debate', 'write redlock-debate.html, which you can open in a browser'],
      ['debate docs/', 'write the page to the docs folder'],
    ],
  },
  doctor: {
    words: 'doctor',
    help: 'check which servers are installed, or install them',
    examples: [
      ['doctor', 'check this machine'],
      ['doctor --install', 'install missing servers, without root'],
    ],
  },
};

/** These options come first in the help of their command. */
const mostUsed: Readonly<Partial<Record<Command, readonly string[]>>> = {
  run: [
    'strategy',
    'nodes',
    'env',
    'clients',
    'rate',
    'hold',
    'keys',
    'ttl',
    'duration',
    'fault',
    'threshold',
    'report',
  ],
  scorecard: ['load', 'threshold', 'rate', 'hold', 'keys', 'key-choice', 'clients', 'latency'],
  simulate: ['env', 'sql', 'story', 'accept', 'fault', 'for'],
  compare: ['against', 'env', 'build', 'threshold'],
};

const overviewExamples: readonly Words[] = [
  ['--strategy redlock --nodes 5', 'How fast is Redlock on five servers?'],
  ['./our-lock.mjs --env REDIS_URL', 'How fast is my lock?'],
  ['simulate ./our-lock.mjs --env REDIS_URL', 'Does my lock have a bug?'],
  ['scorecard ./our-lock.mjs single redlock --env REDIS_URL', 'Which lock should I use?'],
  ['compare ./our-lock.mjs --env REDIS_URL --against main', 'Has my change made the lock worse?'],
];

const overviewOptions: readonly Words[] = [
  ['--strategy single,redlock', 'the locks to test'],
  ['--env REDIS_URL', "variable for your code's server address"],
  ['--nodes 5', 'number of servers'],
  ['--redis host:6379', 'use your own servers'],
  ['--client node-redis', 'Redis client library'],
  ['--clients 50', 'number of concurrent clients'],
  ['--rate 300', 'requests per second (open loop)'],
  ['--keys 100', 'number of lock names'],
  ['--hold 20ms', 'how long a client holds the lock'],
  ['--ttl 2s', 'lease duration'],
  ['--retry fixed:200ms', 'delay between acquire attempts'],
  ['--duration 30s', 'how long to measure'],
  ['--fault kill@2s', 'inject a fault'],
  ["--threshold 'wait.p99<5ms'", 'fail if a limit is not met'],
  ['--report result.html', 'also write the report to a file'],
  ['--against main', 'compare: git revision of the old version'],
  ['--story CASE', 'simulate: replay one test case of a report'],
  ['--like single', 'init: generate a lock of this design'],
];

const footer = (): readonly string[] => [
  `To enable tab completion: ${commandLine('completion >> ~/.bashrc')}`,
  'Write durations with a unit, such as 500us, 20ms, 10s or 2m. A number without a unit is in milliseconds.',
];

const exitCodeHelp: readonly Entry[] = [
  { words: '0', help: 'nothing failed' },
  { words: '1', help: 'internal error in lockbench' },
  { words: '2', help: 'usage error' },
  { words: '3', help: 'environment problem, such as a missing or unreachable server' },
  { words: '4', help: 'a threshold failed, or a regression was found' },
  { words: '5', help: 'a bug or safety violation was found, or a client kept working after its lease expired' },
  { words: '6', help: 'the test was invalid or incomplete' },
  { words: '130, 143', help: 'interrupted by SIGINT or SIGTERM' },
];

const joined = (sections: readonly (readonly string[])[]): string =>
  `${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`;

/** Returns the text of `--help` without a command. */
export function overviewText(columns: number): string {
  const options = overviewOptions.map(([words, help]) => ({ words, help }));
  return joined([
    [`Usage: ${commandLine('[COMMAND] [LOCK...] [options]')}`],
    wrap(
      'LOCK is a built-in lock such as redlock, or the file that exports your own. The default command is run.',
      columns,
    ),
    ['Commands:', ...list(Object.values(commandHelp), columns)],
    ['Examples:', ...overviewExamples.flatMap(([words, question]) => [`  ${question}`, `    ${commandLine(words)}`])],
    ['Most used options:', ...list(options, columns)],
    [
      `All options of a command: ${commandLine('COMMAND --help')}`,
      `All options of a benchmark: ${commandLine('run --help')}`,
      `The manual: ${documentPath('README.md')}`,
    ],
  ]);
}

/** Returns the text of `COMMAND --help`. */
export function helpText(columns: number, command: Command): string {
  const { words: usage, help, examples } = commandHelp[command];
  const all = Object.entries(optionsOf(command));
  const first = (mostUsed[command] ?? []).flatMap((name) => all.filter(([one]) => one === name));
  const ordered = new Set([...first, ...all]);
  const groups = [...Map.groupBy(ordered, (one) => (first.includes(one) ? 'Most used options' : one[1].group))];
  const sections = [
    wrap(`lockbench ${usage}: ${help}.`, columns),
    [
      'Examples:',
      ...examples.flatMap(([words, text]) => [`  ${commandLine(words)}`, ...wrap(text, columns, '      ')]),
    ],
    ...groups.map(([title, fields]) => [`${title}:`, ...list(fields.map(entryOf), columns)]),
    ['Help and version:', ...list(Object.entries(infoOptions).map(questionOf), columns)],
    ['Exit codes:', ...list(exitCodeHelp, columns)],
    footer().flatMap((text) => wrap(text, columns)),
  ];
  return joined(sections);
}

interface Entry {
  readonly words: string;
  readonly help: string;
}

function list(entries: readonly Entry[], columns: number): readonly string[] {
  const leftWidth = Math.max(...entries.map(({ words }) => words.length));
  return entries.flatMap(({ words, help }) => wrap(help, columns, `  ${words.padEnd(leftWidth)}  `));
}

function entryOf([name, field]: readonly [string, Option]): Entry {
  const choices = field.kind === 'choice' && field.choices.length > 1 ? `${field.choices.join(' | ')}: ` : '';
  const usual = field.kind === 'boolean' ? '' : defaultOf(field);
  return { words: `--${name}`, help: `${choices}${field.help}${usual === '' ? '' : ` [default: ${usual}]`}` };
}

function questionOf([name, help]: readonly [string, string]): Entry {
  return { words: `--${name}`, help };
}
