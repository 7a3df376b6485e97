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
import { formatRetry } from '../rules/retry-name.js';
import { defaultRetry, defaultTtlMs, meanRetryMs } from '../contract/plan.js';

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
  /** True if the value names a path that lockbench writes. No report may replace a file that another option names. */
  readonly isOutput?: boolean;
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
const asArgument = { help: 'the same as naming the lock as an argument. See "list strategies"' } as const;
const thinkInComparison = { help: "think time between a client's release and its next acquire", default: 0 } as const;
const oneLockEach = { defaultText: 'one key per client' } as const;
const ownServers = {
  ...text,
  commands: comparing,
  whyNot: {
    conform: 'it stops servers and deletes all their data',
    simulate: 'it wipes its servers before each test case, so it must start its own',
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
      help: 'up to 32 locks to test, such as single,redlock@quorum=all or ./my-lock.js, or application tests, such as ./a.calls.mjs,./b.calls.mjs. The same as naming them as arguments. Options for one lock follow its name after @. See "list strategies" for all locks and their options',
      commands: ['run', 'scorecard', 'calibrate', 'conform', 'worker'],
      byCommand: {
        scorecard: { help: 'the locks to test, next to the one in the argument', defaultText: 'the most common locks' },
        conform: asArgument,
        calibrate: asArgument,
        worker: {
          help: 'adapters that a run may execute on this machine, such as ./my-lock.js. Built-in locks are always allowed',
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
      help: 'environment variables that your code reads server addresses from, such as REDIS_URL. Other examples: REDIS_HOST,REDIS_PORT or DATABASE_URL. lockbench points them at the servers under test. With a value, as in --env RETRY_MS=20, sets one variable for your code. In a benchmark, RETRY_MS=20,50 measures each value. Repeatable',
      commands: testing,
    },
    dotenv: {
      ...text,
      help: 'file with environment variables for your code, such as .env. --env and the real environment win over it',
      commands: testing,
    },
    backend: {
      kind: 'choice',
      default: 'redis',
      choices: backendNames,
      help: 'backend that your own lock uses',
      defaultText: 'inferred from your lock or the names in --env, otherwise redis',
      commands: [...testing, 'init'],
      byCommand: { init: { defaultText: 'redis' } },
    },
    sql: {
      ...text,
      help: 'SQL file that creates the PostgreSQL tables for your lock or application',
      commands: testing,
    },
    accept: {
      kind: 'texts',
      default: '',
      separator: /[\s,]+/,
      help: 'findings in your lock or application that should not fail the run, such as fails-open. Use the name shown in the report. compare also accepts cost limits, such as cost.roundTrips=2',
      commands: ['run', 'scorecard', 'simulate', 'conform', 'compare'],
    },
    topology: {
      kind: 'choice',
      default: 'single',
      choices: ['single', 'quorum', 'replicated', 'sentinel', 'redis-cluster'],
      help: 'server topology for your own lock or a library: single (one server), quorum (independent servers), replicated (a primary with replicas), sentinel (a primary with replicas and sentinels) or redis-cluster (a Redis Cluster)',
      defaultText: 'single, or quorum if the lock gets more than one server',
      commands: ['run', 'scorecard', 'simulate'],
      whyNot: { compare: 'it belongs to each lock. Write it as in ./our-lock.mjs@topology=sentinel' },
      severalValues: 'commas',
    },
    nodes: {
      kind: 'integer',
      default: 5,
      min: 1,
      max: 99,
      help: 'number of servers, for locks that use several. etcd and ZooKeeper: 1, 3 or 5 nodes. Redis Cluster: number of primaries',
      defaultText: '5, or 3 in a cluster. Your own Redis lock gets 3 if it locks on all its servers, and otherwise 1',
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
      help: 'Redis client library, such as ioredis or node-redis. The pipelined client is built into lockbench',
      defaultText: 'ioredis, or another client if the lock needs it',
      commands: ['run', 'simulate', 'compare', 'calibrate', 'conform'],
      severalValues: 'commas',
    },
    repeat: {
      kind: 'integer',
      default: 1,
      min: 1,
      max: 1000,
      help: 'how many times to measure each lock. Locks run in random order',
    },
    trials: {
      kind: 'integer',
      default: 0,
      min: 1,
      max: 1000,
      help: 'repeat the whole run this many times on fresh servers, and count the trials that fail',
      defaultText: '1',
      commands: ['run', 'scorecard'],
    },
  }),
  ...group('Servers', {
    servers: {
      kind: 'choice',
      default: 'auto',
      choices: ['auto', 'process', 'container', 'external'],
      help: 'where the servers run: as processes on this machine, in containers, or on your own servers (external). With auto, lockbench uses containers only if it finds no server binary',
      commands: ['run', 'compare', 'calibrate', 'conform'],
    },
    ...addressOptions,
    'redis-auth-file': {
      ...ownServers,
      help: 'credentials file for your own Redis servers, with the lines username=... and password=...',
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
      help: 'run each worker as a thread or as a separate process. Application tests always run in processes',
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
      help: 'distribute the workers over this many other machines. Start "worker --join" on each of them first',
      defaultText: 'none',
    },
    join: {
      ...text,
      help: 'address of a Redis server that coordinates the machines, such as redis://host:6379. It must not be one of the servers under test',
      commands: ['run', 'worker'],
      worksWithPlan: true,
    },
    clients: {
      kind: 'integer',
      default: 8,
      min: 1,
      max: mostClients,
      help: 'total number of concurrent clients. Also -c',
      defaultText: '--contenders for each worker, or as many as --rate needs',
      commands: ['run', 'scorecard'],
      byCommand: {
        scorecard: {
          help: 'with --rate: number of jobs that your system can run concurrently',
          defaultText: '8, or with --threshold as many as the rate needs',
        },
      },
      whyNot: { compare: 'it uses a single worker. Set the number of clients with --contenders' },
      severalValues: 'commas',
    },
    contenders: {
      kind: 'integer',
      default: 4,
      min: 1,
      max: 4096,
      help: 'number of clients per worker. The total is this number times --workers',
      byCommand: { compare: { help: 'number of clients' }, calibrate: { help: 'number of clients' } },
      ...comparable,
    },
    keys: {
      kind: 'integer',
      default: 1,
      min: 1,
      max: 1_000_000,
      help: 'number of distinct keys (lock names)',
      defaultText: 'three phases: one key per client, then one shared key, then a test of late releases',
      byCommand: {
        compare: oneLockEach,
        calibrate: oneLockEach,
        scorecard: { help: 'with --rate: number of distinct keys (lock names) in your system', defaultText: '1' },
      },
      ...comparable,
      commands: [...comparing, 'scorecard'],
    },
    'key-choice': {
      kind: 'choice',
      default: 'uniform',
      choices: ['hot', 'uniform', 'zipf', 'own'],
      help: "how requests are distributed over the keys. hot: 90 % go to one key; uniform: evenly; zipf: skewed, following Zipf's law; own: one key per client",
      ...comparable,
      commands: [...comparing, 'scorecard'],
    },
    load: {
      kind: 'text',
      default: 'closed',
      help: 'load model. closed: each client waits for --think after a release, then acquires again; rate: --rate requests per second in total, evenly spaced; random: that rate with random arrivals; bursts: that rate in one burst per --think interval; or a file of recorded requests to replay, as CSV or JSON lines, with a time, a key and optionally a duration in each row',
      defaultText: 'closed, or rate with --rate',
      commands: ['run', 'scorecard', 'compare'],
      byCommand: {
        compare: {
          help: 'with --against: a file of recorded requests, to replay on the simulated clock',
          defaultText: 'none',
        },
        scorecard: {
          help: 'a file of recorded requests to replay. Or, with --rate, whether jobs arrive evenly spaced (rate), randomly (random) or in bursts (bursts)',
          defaultText: 'rate',
        },
      },
    },
    columns: {
      kind: 'text',
      default: '',
      help: 'the columns of --load FILE, such as released=Date,key=lock,wait=wait_ms,duration=held:ms. The time is requested, acquired or released',
      defaultText: 'found by plain headers, such as timestamp, lockKey and durationMs',
      commands: ['run', 'scorecard', 'compare'],
    },
    where: {
      kind: 'texts',
      default: '',
      help: "the rows of --load FILE to replay, such as 'msg=lock released'. Repeatable: a row needs one of the values of each field",
      defaultText: 'all',
      commands: ['run', 'scorecard', 'compare'],
    },
    rate: {
      kind: 'number',
      default: 0,
      min: 0.001,
      max: 1_000_000,
      help: 'lock requests per second (open loop). Requests start on schedule, even if earlier ones have not finished. 100..5000 ramps the rate up during the run. max finds the highest sustained rate that meets every --threshold. With --load FILE, it speeds up or slows down the arrivals',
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
      help: 'how long to measure. With --load FILE, the length of the busiest part to replay. Also -d',
      defaultText:
        '10s, at least 30s for jobs of 20ms or more, and 60s for a ramp. Up to 60s for --rate max with rare long jobs, and for --load FILE',
      commands: ['run', 'scorecard', 'compare'],
      byCommand: {
        compare: { help: 'with --load FILE: the length of the busiest part to replay', defaultText: '60s' },
      },
    },
    warmup: {
      ...duration,
      default: 1000,
      defaultText: 'until performance is steady',
      help: 'how long to run before measuring',
    },
    operations: {
      kind: 'integer',
      default: 0,
      min: 1,
      max: 1_000_000_000,
      help: 'stop measuring after this many acquires. Also -n',
      defaultText: 'no limit',
    },
  }),
  ...group('Lock and holder', {
    ttl: {
      ...duration,
      default: defaultTtlMs,
      minMs: 1,
      help: 'lease duration. The lock expires after this time unless the holder releases or renews it',
      ...comparable,
    },
    hold: {
      ...duration,
      default: 2,
      help: 'how long a client holds the lock. Also accepts a range, such as 10ms..50ms, or percentiles, such as p50=30ms,p99=800ms',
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
      help: "think time between a client's release and its next acquire. With --load bursts: the interval between bursts, 1s by default",
      byCommand: {
        compare: thinkInComparison,
        calibrate: thinkInComparison,
        scorecard: { help: 'with --load bursts: the interval between bursts', default: 1000 },
      },
      ...comparable,
      commands: [...comparing, 'scorecard'],
    },
    wait: {
      ...duration,
      default: 5000,
      help: 'acquire timeout: how long a client waits for a busy lock',
      ...comparable,
      commands: [...comparing, 'scorecard', 'init'],
    },
    retry: {
      kind: 'text',
      default: formatRetry(defaultRetry),
      help: 'delay between acquire attempts, such as fixed:200ms or full-jitter:5ms-500ms. fixed is a constant delay, uniform is a random delay in its range, and full-jitter is exponential backoff with jitter',
      ...comparable,
      commands: [...comparing, 'init'],
      byCommand: {
        init: {
          help: "with --like: the generated lock's average delay between acquire attempts",
          defaultText: `${meanRetryMs}ms`,
        },
      },
    },
    retries: {
      kind: 'integer',
      default: 0,
      min: 0,
      max: 1_000_000,
      help: 'maximum number of retries per acquire',
      defaultText: 'no limit',
      ...comparable,
    },
    'extend-every': {
      ...duration,
      default: 0,
      minMs: 1,
      help: 'interval at which a holder renews its lease, such as 500ms',
      defaultText: 'never',
      severalValues: 'commas',
    },
    'auto-extend': {
      kind: 'boolean',
      default: false,
      help: 'renew each lease whenever a third of its TTL has passed',
    },
    'max-extensions': {
      kind: 'integer',
      default: 10,
      min: 0,
      max: 1_000_000,
      help: 'maximum number of renewals per lease. To override it for one lock, use redlock@maxExtensions=5',
      severalValues: 'commas',
    },
    workload: {
      kind: 'text',
      default: 'hold',
      help: 'the job that a client runs while it holds the lock. See "list workloads"',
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
      help: 'what the protected storage rejects: nothing (off), operations with a stale fencing token (writes, reads+writes), or duplicate work, as a unique constraint would (unique)',
      severalValues: 'commas',
    },
    holder: {
      kind: 'choice',
      default: 'auto',
      choices: ['auto', 'guarded', 'naive'],
      help: 'whether a job stops when its lease ends: always (guarded), never (naive), or only after a stall or a fault (auto). With auto, a job that is longer than its lease runs for its whole --hold',
      severalValues: 'commas',
    },
  }),
  ...group('Faults', {
    fault: {
      kind: 'texts',
      default: '',
      // Splits at spaces, except before a unit, as in `kill@2s+500 ms`.
      separator: /\s+(?!(?:us|ms)\b)(?=[a-z][a-z-])/,
      help: 'fault to inject during the run. Example: cut:2@1s+500ms disconnects one worker from 2 servers after 1s, for 500ms. Repeatable. See "list faults"',
      commands: ['run', 'simulate'],
      byCommand: {
        simulate: {
          help: 'fault to inject into each test case, such as clock-jump, restart-empty or promote-lagging. Repeatable',
          defaultText: 'the faults that every lock should survive, such as crashes, stalls and lost replies',
        },
      },
      plugin: 'fault',
    },
    latency: {
      ...text,
      help: 'additional network latency (round trip) from the clients to each server, such as 1ms,1ms,20ms,80ms',
      severalValues: 'repeated',
      commands: ['run', 'scorecard', 'compare'],
      byCommand: {
        scorecard: { help: 'with --rate: round-trip time from your clients to the servers' },
        compare: { help: 'with --load FILE: round-trip time from your clients to the servers' },
      },
    },
    zones: {
      ...text,
      help: 'round-trip time from the clients to each zone, such as 2ms,35ms,80ms. Spreads the servers over the zones, and also delays the connections between them',
      severalValues: 'repeated',
      commands: ['run', 'scorecard'],
      byCommand: {
        scorecard: {
          help: 'round-trip time from the clients to each zone, such as 2ms,35ms,80ms. The first table then has the latency of each lock across these zones. The fault tests do not change',
        },
      },
    },
  }),
  ...group('Run and output', {
    threshold: {
      kind: 'texts',
      default: '',
      separator: /\n/,
      help: "pass/fail criterion, such as 'wait.p99<5ms' or 'redlock:violations==0'. If it fails, the exit code is 4. Repeatable",
      commands: ['run', 'scorecard', 'compare'],
      byCommand: {
        scorecard: { help: "limit that a lock must meet under your load, such as 'wait.p99<250ms'. Repeatable" },
        compare: {
          help: "limit for the new version. With --against, a cost such as 'cost.roundTrips<=1'. With a stored baseline, any metric, such as 'wait.p99<5ms'. Repeatable",
        },
      },
      isNeverIgnored: true,
    },
    'abort-on-fail': {
      kind: 'boolean',
      default: false,
      help: 'stop the run as soon as a threshold is certain to fail',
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
        simulate: { help: 'seed that selects the fault pairs and random test cases', defaultText: '0' },
      },
    },
    scenario: {
      ...text,
      help: 'use a predefined set of options. See "list scenarios"',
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
      isOutput: true,
      worksWithPlan: true,
    },
    format: {
      kind: 'text',
      default: 'table',
      help: 'format of the printed report, such as markdown or json (also --json). See "list reporters"',
      commands: [...testing, 'check', 'report'],
      isInConfigFile: false,
      worksWithPlan: true,
      plugin: 'reporter',
    },
    report: {
      kind: 'texts',
      default: '',
      help: 'also write the report to a file, such as result.html or junit=out.xml (FORMAT=FILE). Repeatable',
      commands: [...testing, 'check', 'report'],
      isOutput: true,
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
export function ownLockOptions({ env, dotenv, backend, sql, accept }: RawOptions): RawOptions {
  return { env, dotenv, backend, sql, accept };
}

/** The options of a benchmark run, by name. */
export const runOptions: Readonly<Record<string, Option>> = table;

export const configFile = 'bench.config.json';

export const comparisonOptions: Readonly<Record<string, Option>> = group('Comparing versions or locks', {
  against: {
    ...text,
    help: "git revision to compare your lock or application with, such as main. lockbench uses that revision's files and dependencies",
    commands: ['compare'],
  },
  build: {
    ...text,
    help: "with --against: command that builds your app in a temporary checkout of that revision, such as 'npm run build'",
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
    help: 'time budget for the measurement',
    byCommand: {
      compare: {
        help: 'time budget for the timed measurement. With --against, 0 skips it',
        defaultText: '75s, or 30s with --against',
      },
    },
    commands: ['compare', 'calibrate'],
  },
  inconclusive: {
    kind: 'choice',
    default: 'pass',
    choices: ['pass', 'fail'],
    help: 'whether timings that are too noisy to decide exit with 0 (pass) or 4 (fail). A comparison that is invalid or incomplete exits with 6, and so does by default a noisy result that looks ten times slower',
    commands: ['compare'],
  },
});

/** Options that are not saved with the settings of a benchmark run, such as `--quiet`. */
export const otherOptions: Readonly<Record<string, Option>> = group('Run and output', {
  'load-timeout': {
    ...duration,
    default: usualLoadLimitMs,
    minMs: 1_000,
    help: 'timeout for loading your adapter and its imports',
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
    help: 'test all locks and installed lock libraries with all faults. This takes up to an hour. If you interrupt it, run the same command again to resume',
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
    min: 0,
    max: 1e9,
    help: 'with simulate: run exactly this many test cases, starting with those most likely to find a bug. A benchmark accepts only 0, which runs just the base cases',
    defaultText: 'each default fault at every injection point, plus a sample of fault pairs and random test cases',
    commands: ['run', 'simulate'],
    byCommand: {
      run: {
        help: '0 shortens the search for bugs before the benchmark: it runs only the test cases without faults',
        defaultText: 'the whole search for bugs',
      },
      simulate: { help: 'run exactly this many test cases, starting with those most likely to find a bug' },
    },
    whyNot: { compare: 'it must search both versions for bugs' },
    isNeverIgnored: true,
  },
  pairs: {
    kind: 'choice',
    default: '100',
    choices: ['all'],
    integers: { min: 0, max: 1e9 },
    help: 'how many fault pairs to test: a number, or all',
    commands: ['simulate'],
  },
  for: {
    ...duration,
    default: 0,
    minMs: 1_000,
    help: 'run test cases on all cores for this long, instead of a fixed number of them',
    defaultText: 'none',
    commands: ['simulate'],
  },
  story: {
    ...text,
    help: 'replay one test case, copied from the Replay line of a report. A number instead selects that fault category, at every injection point',
    defaultText: 'all test cases',
    commands: ['simulate'],
  },
  'real-time': {
    kind: 'boolean',
    default: false,
    help: 'run test cases in real processes on the wall clock, instead of the simulated clock. Always on for backends other than Redis',
    commands: ['simulate'],
  },
  once: {
    kind: 'boolean',
    default: false,
    help: 'exit after one run instead of waiting for the next one',
    commands: ['worker'],
  },
  'allow-other-servers': {
    kind: 'boolean',
    default: false,
    help: 'let your lock connect to servers that lockbench did not provide, without asking for confirmation. The test will put load on them',
    commands: [...testing, 'ci', 'worker'],
  },
  'allow-programs': {
    kind: 'boolean',
    default: false,
    help: 'let your code start other programs while it loads or in the calls of a load test, without asking for confirmation. lockbench cannot keep them from changing your files or servers',
    commands: [...testing, 'ci', 'worker'],
  },
  'allow-startup-writes': {
    kind: 'boolean',
    default: false,
    help: 'let your code change or delete data on your own Redis or PostgreSQL while it loads, in its first call and when it closes',
    commands: [...testing, 'ci', 'worker'],
  },
  like: {
    kind: 'choice',
    default: 'single',
    choices: ['single', 'single-fair', 'failover-sentinel', 'redlock', 'postgres-lease', 'unique-key'],
    help: 'generate a TypeScript lock of this design for your app, with tests',
    defaultText: 'a small example adapter',
    commands: ['init'],
    isInConfigFile: false,
  },
  calls: {
    kind: 'boolean',
    default: false,
    help: 'create an example application test',
    commands: ['init'],
    isInConfigFile: false,
  },
  'dry-run': {
    kind: 'boolean',
    default: false,
    help: 'check all options and print the plan, but do not run it. In a pipe, the plan is JSON',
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
  help: 'print this help. Also -h',
  version: 'print the version',
} as const;
