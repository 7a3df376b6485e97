/**
 * Defines all command-line options. The parser, `--help`, the configuration file, its schema and the tab completion all
 * read this table.
 */
import { availableParallelism } from 'node:os';
import type { BackendName, OptionField, OptionValue } from '../contract/index.js';
import { usualLoadLimitMs } from '../user-code/load-limit.js';
import { mostClients } from '../rules/needed-clients.js';
import type { PluginKind } from '../user-code/plugins.js';
import { allClients } from './resolve-client.js';
import { backendNames, backends } from '../backends/registry.js';

/** Options as the user wrote them, before they are checked. */
export type RawOptions = Readonly<Record<string, OptionValue | readonly OptionValue[] | undefined>>;

interface TextFieldOf<Kind> {
  readonly kind: Kind;
  readonly default: string;
  readonly help: string;
}

/** An option that can be repeated. Its value is a list. */
export interface TextsField extends TextFieldOf<'texts'> {
  /** Splits one argument into several values. Default: the argument is not split */
  readonly separator?: RegExp;
}

/** An option whose value is any text. */
export type TextField = TextFieldOf<'text'> | TextsField;

export type Command =
  | 'run'
  | 'scorecard'
  | 'simulate'
  | 'compare'
  | 'calibrate'
  | 'conform'
  | 'ci'
  | 'worker'
  | 'check'
  | 'report'
  | 'list'
  | 'init'
  | 'debate'
  | 'doctor';

type Entry = (OptionField | TextField) & {
  /** Replaces the default value in the help text. Without it, the help shows the value, or `none` for an empty one. */
  readonly defaultText?: string;
  /** Commands that accept this option. Default: only the main command, `run` */
  readonly commands?: readonly Command[];
  /** Overrides the help text or the default of this option for single commands. */
  readonly byCommand?: Readonly<
    Partial<Record<Command, { readonly help?: string; readonly default?: number; readonly defaultText?: string }>>
  >;
  /** Reasons why some commands cannot use this option, for the error message. */
  readonly whyNot?: Readonly<Partial<Record<Command, string>>>;
  /** Example arguments for commands that take the value without this option, for the error message. */
  readonly instead?: Readonly<Partial<Record<Command, string>>>;
  /**
   * Commands such as `list` normally ignore benchmark options, so that scripts can pass the same options to every
   * command. If true, these commands reject this option instead.
   */
  readonly isNeverIgnored?: boolean;
  /**
   * The syntax for benchmarking several values of this option: separated by commas (`--ttl 200ms,2s`), or by repeating
   * the option. Missing if the option takes only one value.
   */
  readonly severalValues?: 'commas' | 'repeated';
  /** Regular expression for the strings that a numeric option also accepts, such as `max` for `--rate`. */
  readonly otherTexts?: string;
  /** False if the configuration file must not contain this option, such as `--quiet`. Default: true */
  readonly isInConfigFile?: boolean;
  /** True if the option is allowed with `--plan` (repeat an earlier run), because it does not affect the results. */
  readonly worksWithPlan?: boolean;
  /** Set if the value is the name of a plug-in. The tab key completes these names. */
  readonly plugin?: PluginKind;
};

export type Option = Entry & {
  /** Title of a section in the help. */
  readonly group: string;
  readonly commands: readonly Command[];
};

/**
 * Adds the title of a help section to each option. The `const` type parameter keeps the exact types for `RunValues`.
 */
function group<const T extends Readonly<Record<string, Entry>>>(
  name: string,
  entries: T,
): { readonly [K in keyof T]: T[K] & Pick<Option, 'group' | 'commands'> } {
  return Object.fromEntries(
    Object.entries(entries).map(([key, entry]) => [key, { commands: ['run'], ...entry, group: name }]),
  ) as never;
}

const duration = { kind: 'duration', minMs: 0, maxMs: 86_400_000 } as const;
const text = { kind: 'text', default: '' } as const;
const comparing = ['run', 'compare', 'calibrate'] as const;
const comparable = { commands: comparing, severalValues: 'commas' } as const;
const testing = [...comparing, 'scorecard', 'simulate', 'conform'] as const;
const oneLockEach = { defaultText: 'one lock for each client' } as const;
const ownServers = {
  ...text,
  commands: comparing,
  whyNot: {
    conform: 'it stops servers and deletes all their data',
    simulate: 'it empties its servers before each story, so it starts its own',
  },
  worksWithPlan: true,
} as const;

/** One option for each backend, such as `--redis`, that lists the user's own servers. */
const addressOptions = Object.fromEntries(
  backendNames.map((name) => [name, { ...ownServers, help: backends[name].addressHelp }]),
) as Readonly<Record<BackendName, typeof ownServers & { readonly help: string }>>;

const table = {
  ...group('Locks', {
    strategy: {
      kind: 'texts',
      default: 'redlock',
      help: 'locks to test, separated by commas, such as single,redlock@quorum=all or ./my-lock.js. The command "list strategies" shows all locks',
      commands: ['run', 'scorecard', 'calibrate', 'conform', 'worker'],
      instead: { compare: './our-lock.mjs --against main', simulate: './our-lock.mjs' },
      byCommand: {
        scorecard: { defaultText: 'the most common locks' },
        worker: {
          help: 'your own locks that the test may start on this machine, such as ./my-lock.js. The locks that come with lockbench are always allowed',
          defaultText: 'none',
        },
      },
      plugin: 'strategy',
    },
    env: {
      kind: 'texts',
      default: '',
      // Splits only at commas between two names. A stray comma stays in the name and causes an error later.
      separator: /(?<=\w\s*),(?=\s*\w)/,
      help: 'environment variables from which your own lock or app reads the addresses of its servers, such as REDIS_URL, REDIS_HOST,REDIS_PORT or DATABASE_URL. lockbench sets them to the servers of the run',
      commands: testing,
    },
    backend: {
      kind: 'choice',
      default: 'redis',
      choices: backendNames,
      help: 'kind of server for your own lock',
      defaultText: 'the one that your lock or the names in --env suggest, or else redis',
      commands: [...testing, 'init'],
      byCommand: { init: { defaultText: 'redis' } },
    },
    sql: {
      ...text,
      help: 'file with the SQL statements that create the tables of your own lock or app on PostgreSQL',
      commands: testing,
    },
    accept: {
      kind: 'texts',
      default: '',
      separator: /[\s,]+/,
      help: 'names of findings that do not count for your own lock or calls, such as fails-open. Reports show the name of a mistake in brackets. compare also takes costs, such as cost.roundTrips=2',
      commands: ['run', 'scorecard', 'simulate', 'conform', 'compare'],
    },
    topology: {
      kind: 'choice',
      default: 'single',
      choices: ['single', 'quorum', 'replicated', 'sentinel', 'redis-cluster'],
      help: 'servers for your own lock or a library: single (one server), quorum (independent servers), replicated (a primary with replicas), sentinel (a primary with replicas and sentinels) or redis-cluster (a Redis Cluster)',
      defaultText: 'single, or quorum if --nodes is more than 1',
      commands: ['run', 'scorecard', 'simulate'],
      severalValues: 'commas',
    },
    nodes: {
      kind: 'integer',
      default: 5,
      min: 1,
      max: 99,
      help: 'number of servers, for locks that use several. etcd and ZooKeeper: 1, 3 or 5 nodes. Redis Cluster: number of primaries',
      defaultText: '5, or 3 in a cluster',
      commands: testing,
      severalValues: 'commas',
    },
    replicas: {
      kind: 'integer',
      default: 2,
      min: 1,
      max: 16,
      help: 'number of replicas of each primary, for locks such as failover',
      defaultText: '2; in a Redis Cluster, 1 for each primary',
      commands: testing,
      severalValues: 'commas',
    },
    client: {
      kind: 'choice',
      default: 'ioredis',
      choices: allClients,
      help: 'client library for Redis. The client pipelined is part of lockbench',
      defaultText: 'ioredis, or another client if the lock needs it',
      commands: ['run', 'simulate', 'compare', 'calibrate', 'conform'],
      severalValues: 'commas',
    },
    repeat: {
      kind: 'integer',
      default: 1,
      min: 1,
      max: 1000,
      help: 'how many times each lock is measured. The order of the locks is random',
    },
    trials: {
      kind: 'integer',
      default: 0,
      min: 1,
      max: 1000,
      help: 'repeat the whole run this many times, each time with new servers, and count the runs in which something went wrong',
      defaultText: '1',
      commands: ['run', 'scorecard'],
    },
  }),
  ...group('Servers', {
    servers: {
      kind: 'choice',
      default: 'auto',
      choices: ['auto', 'process', 'container', 'external'],
      help: 'where the servers run: as processes on this machine, in containers, or on your own servers (external). With auto, lockbench uses containers only if it finds no server program',
      commands: ['run', 'compare', 'calibrate', 'conform'],
    },
    ...addressOptions,
    'redis-auth-file': {
      ...ownServers,
      help: 'file with the login for your own Redis servers. It contains the lines username=... and password=...',
    },
    'key-prefix': {
      kind: 'text',
      default: 'lockbench:',
      help: 'prefix of all keys that lockbench writes',
      commands: comparing,
    },
    'allow-global-keys': {
      kind: 'boolean',
      default: false,
      help: 'allow tests on your own Redis servers even if the lock library writes keys without the --key-prefix',
      commands: comparing,
    },
    image: {
      kind: 'text',
      default: 'redis:8-alpine',
      help: 'container image for Redis servers',
      commands: ['run', 'compare', 'calibrate', 'conform'],
    },
    persistence: {
      kind: 'choice',
      default: 'none',
      choices: ['none', 'everysec', 'always'],
      help: 'how often Redis saves data to disk: never (none), every second (everysec) or after every write (always). none also turns off fsync in the other servers',
      ...comparable,
    },
  }),
  ...group('Load', {
    isolate: {
      kind: 'choice',
      default: 'thread',
      choices: ['thread', 'process'],
      help: 'run each worker as a thread or as a separate process. The calls of an app always run in processes',
      severalValues: 'commas',
    },
    workers: {
      kind: 'integer',
      default: Math.min(4, availableParallelism()),
      min: 1,
      max: 64,
      help: 'number of workers. Each worker runs several clients, which share its connections. Also --threads',
      defaultText: 'number of CPU cores, but at most 4. With --machines: 1 on each machine',
      severalValues: 'commas',
    },
    machines: {
      kind: 'integer',
      default: 0,
      min: 1,
      max: 1000,
      help: 'run the workers on this number of other machines. First start the command worker with --join on each of them',
      defaultText: 'none',
    },
    join: {
      ...text,
      help: 'address of a Redis server through which the machines exchange messages, such as redis://host:6379. It must not be one of the servers under test',
      commands: ['run', 'worker'],
      worksWithPlan: true,
    },
    clients: {
      kind: 'integer',
      default: 8,
      min: 1,
      max: mostClients,
      help: 'number of clients in all workers together. Also -c',
      defaultText: '--contenders for each worker, or as many as --rate needs',
      commands: ['run', 'scorecard'],
      byCommand: {
        scorecard: {
          help: 'with --rate: number of jobs that your system can work on at the same time',
          defaultText: '8',
        },
      },
      whyNot: { compare: 'it has one worker, whose clients --contenders sets' },
      severalValues: 'commas',
    },
    contenders: {
      kind: 'integer',
      default: 4,
      min: 1,
      max: 4096,
      help: 'number of clients in each worker. A run has this number times --workers',
      ...comparable,
    },
    keys: {
      kind: 'integer',
      default: 1,
      min: 1,
      max: 1_000_000,
      help: 'number of different locks that the clients use',
      defaultText: 'lockbench measures twice: with one lock for each client, and with one lock for all clients',
      byCommand: {
        compare: oneLockEach,
        calibrate: oneLockEach,
        scorecard: { help: 'with --rate: number of different locks in your system', defaultText: '1' },
      },
      ...comparable,
      commands: [...comparing, 'scorecard'],
    },
    'key-choice': {
      kind: 'choice',
      default: 'uniform',
      choices: ['hot', 'uniform', 'zipf', 'own'],
      help: 'how clients choose one of several locks. hot: usually the same lock; uniform: every lock equally often; zipf: some locks more often than others; own: each client has its own lock',
      ...comparable,
      commands: [...comparing, 'scorecard'],
    },
    load: {
      kind: 'text',
      default: 'closed',
      help: 'when clients ask for locks. closed: each client pauses for --think after a release and then asks again; rate: all clients together ask --rate times per second, at even intervals; random: the same at random moments; bursts: the same, but all at once after each pause of --think',
      defaultText: 'closed, or rate with --rate',
      commands: ['run', 'scorecard'],
      byCommand: {
        scorecard: {
          help: 'with --rate: whether jobs begin at even intervals (rate), at random moments (random) or all at once (bursts)',
          defaultText: 'rate',
        },
      },
    },
    rate: {
      kind: 'number',
      default: 0,
      min: 0.001,
      max: 1_000_000,
      help: 'number of lock requests per second. New requests start on time, even if earlier requests are not finished. 100..5000 raises the rate during the run. max searches for the highest rate that is sustained and meets each --threshold',
      defaultText: 'none',
      severalValues: 'commas',
      commands: ['run', 'scorecard'],
      byCommand: {
        scorecard: { help: 'jobs per second in your system. The scorecard then also tries each lock under this load' },
      },
      otherTexts: '^(max|[0-9.]+[.][.][0-9.]+)$',
    },
    duration: {
      ...duration,
      default: 10_000,
      minMs: 10,
      help: 'length of the measurement. Also -d',
      defaultText: '10s, or 60s for a ramp. Up to 60s for --rate max with rare long jobs',
    },
    warmup: {
      ...duration,
      default: 1000,
      defaultText: 'until their speed is steady',
      help: 'how long clients use the locks before the measurement starts',
    },
    operations: {
      kind: 'integer',
      default: 0,
      min: 1,
      max: 1_000_000_000,
      help: 'end the measurement when clients have acquired this number of locks. Also -n',
      defaultText: 'no limit',
    },
  }),
  ...group('Lock and holder', {
    ttl: {
      ...duration,
      default: 2000,
      minMs: 1,
      help: 'length of a lease. The lock expires after this time if the holder does not release or extend it',
      ...comparable,
    },
    hold: {
      ...duration,
      default: 2,
      help: 'how long a client holds a lock before it releases it. Also a range, such as 10ms..50ms, or percentiles, such as p50=30ms,p99=800ms',
      otherTexts: '^(p[0-9]|min|median|max)|[.][.]',
      byCommand: {
        compare: { default: 0 },
        calibrate: { default: 0 },
        scorecard: { help: 'with --rate: how long a job takes, such as 20ms, 10ms..50ms or p50=30ms,p99=800ms' },
      },
      ...comparable,
      commands: [...comparing, 'scorecard'],
    },
    think: {
      ...duration,
      default: 10,
      help: 'how long a client pauses after a release before it asks for the next lock. With --load bursts: the time from one burst to the next, 1s by default',
      byCommand: {
        compare: { default: 0 },
        calibrate: { default: 0 },
        scorecard: { help: 'with --load bursts: the time from one burst to the next', default: 1000 },
      },
      ...comparable,
      commands: [...comparing, 'scorecard'],
    },
    wait: {
      ...duration,
      default: 5000,
      help: 'how long a client waits for a busy lock before it gives up',
      ...comparable,
      commands: [...comparing, 'init'],
    },
    retry: {
      kind: 'text',
      default: 'full-jitter:5ms-500ms',
      help: 'delay before a client asks again for a busy lock: always the same (fixed:200ms), random (uniform:0-500ms), or random with a limit that doubles after each try (full-jitter:5ms-500ms)',
      ...comparable,
      commands: [...comparing, 'init'],
      byCommand: {
        init: {
          help: 'with --like: the average delay before the code asks again for a busy lock',
          defaultText: '20ms',
        },
      },
    },
    retries: {
      kind: 'integer',
      default: 0,
      min: 0,
      max: 1_000_000,
      help: 'how many times a client asks again for a busy lock before it gives up',
      defaultText: 'no limit',
      ...comparable,
    },
    'extend-every': {
      ...duration,
      default: 0,
      minMs: 1,
      help: 'interval at which a holder extends its lease, such as 500ms',
      defaultText: 'never',
      severalValues: 'commas',
    },
    'auto-extend': {
      kind: 'boolean',
      default: false,
      help: 'extend each lease whenever a third of its TTL has passed',
    },
    'max-extensions': {
      kind: 'integer',
      default: 10,
      min: 0,
      max: 1_000_000,
      help: 'how many times a holder can extend the same lease. To set another limit for one lock, use redlock@maxExtensions=5',
      severalValues: 'commas',
    },
    workload: {
      kind: 'text',
      default: 'hold',
      help: 'what a client does while it holds the lock. The command "list workloads" shows all workloads',
      severalValues: 'commas',
      plugin: 'workload',
    },
    resource: {
      kind: 'choice',
      default: 'memory',
      choices: ['memory', 'server'],
      help: 'where the data that the lock protects is stored: in shared memory (memory), or in a separate process that records the order of all operations (server)',
      defaultText: 'memory, or server if another option needs it',
    },
    fencing: {
      kind: 'choice',
      default: 'off',
      choices: ['off', 'writes', 'reads+writes', 'unique'],
      help: 'what the storage refuses: nothing (off), writes or reads and writes with an old fencing token, or work that is already done (unique), like a unique key in a database',
      severalValues: 'commas',
    },
    holder: {
      kind: 'choice',
      default: 'guarded',
      choices: ['guarded', 'naive'],
      help: 'whether a client checks before each operation that its lease is still valid (guarded) or not (naive)',
      severalValues: 'commas',
    },
  }),
  ...group('Faults', {
    fault: {
      kind: 'texts',
      default: '',
      // Splits at spaces, except before a unit, as in `kill@2s+500 ms`.
      separator: /\s+(?!(?:us|ms)\b)(?=[a-z][a-z-])/,
      help: 'fault to cause during the run. Example: cut:2@1s+500ms disconnects one client from 2 servers after 1s, for 500ms. Can be used several times. The command "list faults" shows all faults',
      commands: ['run', 'simulate'],
      byCommand: {
        simulate: {
          help: 'fault in each story, such as clock-jump, restart-empty or promote-lagging. Can be used several times',
          defaultText: 'all faults that a lock should survive',
        },
      },
      plugin: 'fault',
    },
    latency: {
      ...text,
      help: 'additional network latency (round trip) from the clients to each server, such as 1ms,1ms,20ms,80ms',
      severalValues: 'repeated',
      commands: ['run', 'scorecard'],
      byCommand: { scorecard: { help: 'with --rate: round trip from your clients to the servers' } },
    },
    zones: {
      ...text,
      help: 'round trip from the clients to each zone, such as 2ms,35ms,80ms. Spreads the servers over the zones, and also delays the connections between them',
      severalValues: 'repeated',
      commands: ['run'],
    },
  }),
  ...group('The run', {
    threshold: {
      kind: 'texts',
      default: '',
      separator: /\n/,
      help: "condition for the results, such as 'wait.p99<5ms' or 'redlock:violations==0'. If it is not met, the exit code is 4. Can be used several times",
      commands: ['run', 'compare'],
      byCommand: {
        compare: { help: "with --against: limit for a cost, such as 'cost.roundTrips<=1'. Can be used several times" },
      },
      isNeverIgnored: true,
    },
    'abort-on-fail': {
      kind: 'boolean',
      default: false,
      help: 'end the run as soon as it is certain that a threshold will not be met',
    },
    seed: {
      kind: 'integer',
      default: 0,
      min: 0,
      max: 4_294_967_295,
      help: 'seed for all random choices',
      defaultText: 'random',
      commands: [...comparing, 'simulate'],
      byCommand: {
        simulate: { help: 'each seed has other pairs of faults and other random stories', defaultText: '0' },
      },
    },
    scenario: {
      ...text,
      help: 'use a predefined set of options. The command "list scenarios" shows all sets',
      plugin: 'scenario',
    },
    plan: {
      ...text,
      help: 'repeat an earlier run with the same options. The value is the folder of that run, or its plan.json',
      isInConfigFile: false,
      worksWithPlan: true,
    },
    out: {
      kind: 'text',
      default: 'results',
      help: 'folder in which lockbench saves the results',
      commands: [...comparing, 'scorecard', 'ci'],
      worksWithPlan: true,
    },
    format: {
      kind: 'text',
      default: 'table',
      help: 'format of the printed report, such as markdown or json (also --json). The command "list reporters" shows all formats',
      commands: [...testing, 'check', 'report'],
      isInConfigFile: false,
      worksWithPlan: true,
      plugin: 'reporter',
    },
    report: {
      kind: 'texts',
      default: '',
      help: 'also write the report to a file, such as result.html, or as FORMAT=FILE, such as junit=out.xml. Can be used several times',
      commands: [...testing, 'check', 'report'],
      worksWithPlan: true,
    },
  }),
};

type ValueOf<F> = F extends { readonly kind: 'integer' | 'number' | 'duration' }
  ? number
  : F extends { readonly kind: 'boolean' }
    ? boolean
    : F extends { readonly kind: 'texts' }
      ? readonly string[]
      : F extends { readonly kind: 'choice'; readonly choices: readonly (infer Choice)[] }
        ? Choice
        : string;

/** The values of all options of a run. Durations are in ms. */
export type RunValues = { readonly [Name in keyof typeof table]: ValueOf<(typeof table)[Name]> };

/** Picks the options that configure a user's own lock, so that a command can pass them to each of its runs. */
export function ownLockOptions({ env, backend, sql, accept }: RawOptions): RawOptions {
  return { env, backend, sql, accept };
}

/** The options of a benchmark run, by name. */
export const runOptions: Readonly<Record<string, Option>> = table;

export const configFile = 'bench.config.json';

export const comparisonOptions: Readonly<Record<string, Option>> = group('Comparing two locks', {
  against: {
    ...text,
    help: 'git revision with which your own lock or your calls are compared, such as main. lockbench uses all files and packages of this revision',
    commands: ['compare'],
  },
  build: {
    ...text,
    help: "with --against: command that builds your app in the copy of the revision, such as 'npm run build'",
    commands: ['compare'],
  },
  baseline: {
    ...text,
    help: 'the lock that you use now. Example: redlock@git=main is the version of redlock on the git branch main. Can also be the folder or the JSON of a stored run',
    commands: ['compare'],
  },
  candidate: {
    ...text,
    help: 'the new lock that you want to compare with the baseline, such as redlock or ./my-lock.js, or a second stored run',
    commands: ['compare'],
  },
  budget: {
    ...duration,
    default: 75_000,
    minMs: 0,
    help: 'how long the whole measurement may take',
    byCommand: {
      compare: {
        help: 'how long the measurement in real time may take. With --against, 0 leaves it out',
        defaultText: '75s, or 30s with --against',
      },
    },
    commands: ['compare', 'calibrate'],
  },
  inconclusive: {
    kind: 'choice',
    default: 'pass',
    choices: ['pass', 'fail'],
    help: 'exit code if the measurement cannot show whether the candidate is slower: 0 (pass) or 4 (fail)',
    commands: ['compare'],
  },
});

/** Options that are not saved with the settings of a benchmark run, such as `--quiet`. */
export const otherOptions: Readonly<Record<string, Option>> = group('The run', {
  'load-timeout': {
    ...duration,
    default: usualLoadLimitMs,
    minMs: 1_000,
    help: 'how long your lock file and its imports may take to load',
    commands: testing,
  },
  case: {
    ...text,
    help: 'run only these test cases, separated by commas, such as refuses-a-held-lock',
    defaultText: 'all',
    commands: ['conform'],
  },
  config: { ...text, help: 'path of the configuration file', defaultText: configFile, commands: ['ci'] },
  explain: {
    ...text,
    help: 'test one lock with one fault, such as redlock:clock-jump, and print the details',
    commands: ['scorecard'],
  },
  full: {
    kind: 'boolean',
    default: false,
    help: 'test all locks and installed lock libraries with all faults. This takes up to an hour. If you interrupt it, run the same command again to continue',
    commands: ['scorecard'],
  },
  install: {
    kind: 'boolean',
    default: false,
    help: 'download missing servers into your cache folder. Works only on Debian and Ubuntu',
    commands: ['doctor'],
  },
  stories: {
    kind: 'integer',
    default: 0,
    min: 1,
    max: 1e9,
    help: 'play exactly this number of stories, the most promising ones first',
    defaultText: 'each fault at each step, and a sample of pairs and random stories',
    commands: ['simulate'],
  },
  pairs: {
    kind: 'choice',
    default: '100',
    choices: ['all'],
    integers: { min: 0, max: 1e9 },
    help: 'how many stories with two faults are played: a number, or all',
    commands: ['simulate'],
  },
  for: {
    ...duration,
    default: 0,
    minMs: 1_000,
    help: 'play stories on all cores for this time, instead of a fixed number',
    defaultText: 'none',
    commands: ['simulate'],
  },
  story: {
    ...text,
    help: 'play only this story, as a report prints it. A number plays the category of faults with this number at every step',
    defaultText: 'all stories',
    commands: ['simulate'],
  },
  'real-time': {
    kind: 'boolean',
    default: false,
    help: 'play the stories with real processes. Locks on other servers than Redis always run like this',
    commands: ['simulate'],
  },
  once: {
    kind: 'boolean',
    default: false,
    help: 'end after one run instead of waiting for the next one',
    commands: ['worker'],
  },
  'allow-other-servers': {
    kind: 'boolean',
    default: false,
    help: 'let your own lock use servers that lockbench has not named, without a question. The test then puts load on them',
    commands: [...testing, 'ci', 'worker'],
  },
  like: {
    kind: 'choice',
    default: 'single',
    choices: ['single', 'failover-sentinel', 'redlock', 'postgres-lease', 'unique-key'],
    help: 'write a lock for your app with this design, in TypeScript and with a test',
    defaultText: 'a small example',
    commands: ['init'],
    isInConfigFile: false,
  },
  calls: {
    kind: 'boolean',
    default: false,
    help: 'write an example for testing the calls of your app',
    commands: ['init'],
    isInConfigFile: false,
  },
  'dry-run': {
    kind: 'boolean',
    default: false,
    help: 'check all options and print the plan, but do not run it',
    commands: [...testing, 'ci'],
    isInConfigFile: false,
  },
  quiet: {
    kind: 'boolean',
    default: false,
    help: 'do not print progress',
    commands: [...testing, 'ci', 'worker', 'check'],
    isInConfigFile: false,
  },
  verbose: {
    kind: 'boolean',
    default: false,
    help: 'print the full report instead of the summary',
    commands: [...testing, 'check', 'report'],
    isInConfigFile: false,
  },
});

export const infoOptions = {
  help: 'print all options. -h prints the most used ones',
  version: 'print the version',
} as const;
