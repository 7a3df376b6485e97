/** Creates the text of `bench --help` without yargs, because loading yargs would make the command much slower. */
import { defaultOf, optionsOf } from '../plan/command-options.js';
import { commandLine } from '../base/command-line.js';
import { configFile, infoOptions, type Command, type Option } from '../plan/options.js';
import { groupBy, wrap } from '../reports/shared/text.js';

type Words = readonly [words: string, help: string];

interface CommandHelp {
  readonly words: string;
  readonly help: string;
  readonly examples: readonly Words[];
}

export const commandHelp: Readonly<Record<Command, CommandHelp>> = {
  run: {
    words: '(no command)',
    help: 'measure how fast locks are, and check that two clients never hold the same lock at the same time',
    examples: [
      ['--strategy redlock --nodes 5', 'measure Redlock on five local Redis servers'],
      ['--strategy single,redlock,redlock@quorum=all', 'compare three locks'],
      [
        '--strategy failover --fault promote-lagging@1s',
        'stop the Redis primary after 1 second, and check whether the lock is still safe',
      ],
      ['--strategy ./payments.calls.mjs --rate 200', 'load-test the calls of your app, and show where their time goes'],
      ['--contenders 1,16,64 --ttl 200ms,2s', 'measure all combinations of these values'],
    ],
  },
  scorecard: {
    words: 'scorecard [FILE]',
    help: 'test several locks with several faults, and recommend a lock',
    examples: [
      ['scorecard', 'test the most common locks'],
      [
        'scorecard --clients 50 --hold 20ms --rate 300 --keys 20 --latency 1ms',
        'also find out which lock sustains your load, and with which settings',
      ],
      ['scorecard ./our-lock.mjs', 'take your own lock through each event, beside a known one'],
      ['scorecard --explain redlock:clock-jump', 'show what happens to Redlock when the clock of a server jumps'],
    ],
  },
  simulate: {
    words: 'simulate LOCK',
    help: 'look for a story in which a lock or the calls of an app break',
    examples: [
      ['simulate ./our-lock.mjs', 'try every fault at every step of the lock in this file'],
      ['simulate ./payments.calls.mjs', 'run the calls of your app at once, in every order of their requests'],
      ['simulate ./our-lock.mjs --for 10m', 'search for ten minutes, on all cores'],
      ['simulate ./our-lock.mjs --pairs all', 'also try all pairs of faults, which can take an hour'],
      ['simulate redlock --fault clock-jump', 'let the clock of a server jump in each story'],
    ],
  },
  compare: {
    words: 'compare [FILE]',
    help: 'find out whether a new version of a lock is slower or less safe',
    examples: [
      ['compare ./our-lock.mjs --against main', 'compare your own lock with its version on the git branch main'],
      [
        'compare --baseline redlock@git=main --candidate redlock',
        'compare redlock in your current code with redlock on the git branch main',
      ],
      [
        'compare --baseline single --candidate ./my-lock.js --budget 20s',
        'compare your own lock with single, in 20 seconds',
      ],
      ['compare --baseline results/RUN-1 --candidate results/RUN-2', 'compare two stored runs'],
    ],
  },
  calibrate: {
    words: 'calibrate',
    help: 'find the smallest difference in speed that this machine can measure',
    examples: [
      ['calibrate', 'run this once on each machine, before you use the command compare'],
      ['calibrate --strategy single --budget 5m', 'measure for 5 minutes, to detect smaller differences'],
    ],
  },
  conform: {
    words: 'conform',
    help: 'test one by one whether a lock does what it promises',
    examples: [
      ['conform --strategy ./my-lock.js', 'test your own lock'],
      ['conform --strategy peers', 'test all lock libraries that are installed'],
    ],
  },
  ci: {
    words: 'ci',
    help: 'run all tests of a configuration file, and fail if a lock became slower or less safe',
    examples: [
      ['ci', `run all tests of the file ${configFile}`],
      ['ci --config locks.json', 'use another configuration file'],
    ],
  },
  worker: {
    words: 'worker',
    help: 'let this machine run clients for a benchmark that starts on another machine',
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
    help: 'check again whether the locks of an earlier run worked correctly',
    examples: [
      ['check results/20260101T120000Z-redlock-42', 'check the run in this folder'],
      ['check results/20260101T120000Z-redlock-42 --format json', 'print the result as JSON'],
    ],
  },
  report: {
    words: 'report RUN...',
    help: 'print the report of an earlier run or comparison, or of several runs',
    examples: [
      ['report results/20260101T120000Z-redlock-42 --verbose', 'print the full report instead of the summary'],
      [
        'report results/20260101T120000Z-redlock-42 --format markdown',
        'print Markdown, for example for a pull request',
      ],
      ['report results/RUN-1 results/RUN-2 --report html=both.html', 'write a web page that shows both runs'],
    ],
  },
  list: {
    words: 'list [KIND]',
    help: 'list all strategies (locks), workloads, loads, faults, checks, metrics, reporters or scenarios',
    examples: [
      ['list strategies', 'list all locks with their options'],
      ['list faults', 'list all faults that lockbench can cause'],
    ],
  },
  init: {
    words: 'init FILE',
    help: 'write an example file to test your own lock, or a complete lock for your app',
    examples: [
      ['init our-lock.mjs', 'create the file our-lock.mjs with an example lock'],
      ['init our-lock.mjs --backend postgres', 'the same for a lock in a PostgreSQL table'],
      ['init payments.calls.mjs --calls', 'an example for testing the calls of your app'],
      ['init lock.ts --like single', 'write a complete lock for your app, with renewal and a test'],
      ['--strategy ./our-lock.mjs', 'test the lock that is programmed in this file'],
    ],
  },
  debate: {
    words: 'debate [FILE]',
    help: 'write a web page on which you can play the debate about Redlock',
    examples: [
      ['debate', 'write redlock-debate.html, and open it in a browser'],
      ['debate docs/', 'write this file into the folder docs'],
    ],
  },
  doctor: {
    words: 'doctor',
    help: 'show which servers and tools are installed, and how to install the missing ones',
    examples: [
      ['doctor', 'check this machine'],
      ['doctor --install', 'install missing servers. This does not need root rights'],
    ],
  },
};

/** These options come first in the help of their command. */
const mostUsed: Readonly<Partial<Record<Command, readonly string[]>>> = {
  run: [
    'strategy',
    'nodes',
    'clients',
    'env',
    'rate',
    'hold',
    'keys',
    'ttl',
    'duration',
    'fault',
    'threshold',
    'report',
  ],
  scorecard: ['rate', 'hold', 'keys', 'key-choice', 'load', 'clients', 'latency'],
  simulate: ['env', 'sql', 'story', 'accept', 'fault', 'for'],
  compare: ['against', 'env', 'build', 'threshold'],
};

const footer = (): readonly string[] => [
  `To complete the commands and options with the tab key: ${commandLine('completion >> ~/.bashrc')}`,
  'Write durations with a unit, such as 500us, 20ms, 10s or 2m. A number without a unit is in milliseconds.',
  'Exit codes: 0: success. 1: error in lockbench. 2: wrong arguments. 3: something is missing on this machine, such as a server. 4: a threshold was not met, or a lock became slower. 5: a lock failed, or a client continued to work after its lease had ended. 6: the results are not valid. 130: interrupted.',
];

function usageOf(command: Command, columns: number): readonly string[] {
  if (command !== 'run') return wrap(`lockbench ${command}: ${commandHelp[command].help}.`, columns);
  return [`Usage: ${commandLine('[COMMAND] [options]')}`, '', ...list(Object.values(commandHelp), columns)];
}

const joined = (sections: readonly (readonly string[])[]): string =>
  `${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`;

/** Returns the text of `-h`. An option has only the first sentence of its help. */
export function shortHelpText(columns: number, command: Command = 'run'): string {
  const all = Object.entries(optionsOf(command));
  const options = (mostUsed[command] ?? [])
    .flatMap((name) => all.filter(([one]) => one === name))
    .map(([name, option]) => ({ words: `--${name}`, help: option.help.split('. ')[0] }));
  return joined([
    usageOf(command, columns),
    ['Examples:', ...commandHelp[command].examples.map(([words]) => `  ${commandLine(words)}`)],
    ...(options.length === 0 ? [] : [['Most used options:', ...list(options, columns)]]),
    [`All options: ${commandLine(command === 'run' ? '--help' : `${command} --help`)}`],
  ]);
}

export function helpText(columns: number, command: Command = 'run'): string {
  const { examples } = commandHelp[command];
  const all = Object.entries(optionsOf(command));
  const first = (mostUsed[command] ?? []).flatMap((name) => all.filter(([one]) => one === name));
  const groups = groupBy([...first, ...all.filter((one) => !first.includes(one))], (one) =>
    first.includes(one) ? 'Most used options' : one[1].group,
  );
  const sections = [
    usageOf(command, columns),
    [
      'Examples:',
      ...examples.flatMap(([words, text]) => [`  ${commandLine(words)}`, ...wrap(text, columns, '      ')]),
    ],
    ...groups.map(([title, fields]) => [`${title}:`, ...list(fields.map(entryOf), columns)]),
    ['This program:', ...list(Object.entries(infoOptions).map(questionOf), columns)],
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
  const choices = field.kind === 'choice' ? `${field.choices.join(' | ')}: ` : '';
  const usual = field.kind === 'boolean' ? '' : defaultOf(field);
  return { words: `--${name}`, help: `${choices}${field.help}${usual === '' ? '' : ` [default: ${usual}]`}` };
}

function questionOf([name, help]: readonly [string, string]): Entry {
  return { words: `--${name}`, help };
}
