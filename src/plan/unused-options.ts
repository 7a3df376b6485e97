/** Finds valid options that have no effect on a run, because of its other options. */
import type { Plan } from '../contract/index.js';
import { defaultPartMs, isWholeFile } from '../rules/replay.js';
import { lockOptions } from './resolve-strategies.js';
import { parseStrategies } from './strategy-text.js';

interface Rule {
  readonly options: readonly string[];
  /** Completes the sentence "... has no effect, because". */
  readonly reason: string;
  applies(plan: Plan): boolean;
}

const startedBackends = ({ strategies, external }: Plan): readonly string[] =>
  strategies
    .filter(({ backend, topology }) => topology.kind !== 'none' && external[backend] === undefined)
    .map(({ backend }) => backend);

const hasOwnValue = (label: string, option: string): boolean =>
  parseStrategies([label]).some(({ settings }) => settings.some(([name]) => name === option));

const rules: readonly Rule[] = [
  {
    options: ['think'],
    reason: '--rate schedules the requests. Only --load bursts uses both options',
    applies: ({ load }) => load === 'rate' || load === 'random',
  },
  {
    options: ['think'],
    reason: 'the file in --load schedules the requests',
    applies: ({ replay }) => replay !== undefined,
  },
  {
    options: ['columns', 'where'],
    reason: '--load names no file',
    applies: ({ replay }) => replay === undefined,
  },
  {
    options: ['duration'],
    reason: 'the file in --load ends earlier, and is replayed once. For more samples, export a longer period',
    applies: ({ replay }) => replay !== undefined && isWholeFile(replay) && replay.lengthMs <= defaultPartMs,
  },
  {
    options: ['load'],
    reason: '--think 0 leaves no time between two bursts',
    applies: ({ load, thinkMs }) => load === 'bursts' && thinkMs === 0,
  },
  {
    options: ['key-choice'],
    reason: 'there is only one key. Use more, such as --keys 1000',
    applies: ({ keys, keyChoice }) => keys === 1 && (keyChoice === 'hot' || keyChoice === 'zipf'),
  },
  {
    options: ['keys'],
    reason: '--key-choice own gives each client one key',
    applies: ({ keyChoice }) => keyChoice === 'own',
  },
  {
    options: ['retry', 'retries', 'wait', 'latency', 'zones', 'persistence', 'servers', 'image', 'key-prefix'],
    reason: 'this run uses no lock and no server',
    applies: ({ strategies }) => strategies.every(({ topology, file }) => topology.kind === 'none' && file === null),
  },
  {
    options: ['retry'],
    reason: '--retries 0 allows no retry',
    applies: ({ strategies }) => strategies.every(({ retry }) => retry.limit === 0),
  },
  {
    options: ['retry', 'retries'],
    reason: '--wait 0 leaves no time for a retry',
    applies: ({ waitMs, strategies }) =>
      waitMs === 0 && strategies.every(({ claims }) => claims.honoursWaitTime !== false),
  },
  {
    options: ['ttl'],
    reason: 'none of the locks in this run has a TTL',
    // Faults and extensions take their times from the TTL.
    applies: ({ strategies, faults, extendEveryMs }) =>
      faults.length === 0 &&
      extendEveryMs === null &&
      strategies.every(({ claims }) => claims.exclusion && !claims.expires),
  },
  {
    options: ['persistence'],
    reason: 'lockbench does not change the settings of your own servers',
    applies: (plan) => startedBackends(plan).length === 0,
  },
  {
    options: ['image'],
    reason: 'this run does not start Redis in a container',
    applies: (plan) =>
      plan.servers === 'process' ||
      (plan.strategies[0].calls === undefined && !startedBackends(plan).includes('redis')),
  },
  {
    options: ['redis-auth-file', 'allow-global-keys'],
    reason: 'it is only for your own servers in --redis',
    applies: ({ external }) => external.redis === undefined,
  },
  {
    options: ['accept', 'dotenv', 'load-timeout', 'allow-other-servers', 'allow-programs'],
    reason: 'it is only for your own code, such as --strategy ./our-lock.mjs',
    applies: ({ strategies }) => strategies.every(({ file }) => file === null),
  },
  {
    options: ['allow-startup-writes'],
    reason: 'it is only for your own code on your own servers',
    applies: ({ strategies, external }) => strategies.every(({ file, backend }) => file === null || !external[backend]),
  },
  {
    options: ['stories'],
    reason: 'it is only for an adapter, such as ./our-lock.mjs',
    applies: ({ strategies }) => strategies.every(({ env, calls }) => env === undefined || calls !== undefined),
  },
  ...lockOptions.map((option): Rule => ({
    options: [option],
    reason: 'each lock in --strategy sets its own value',
    applies: ({ strategies }) => strategies.every(({ label }) => hasOwnValue(label, option)),
  })),
];

/** Returns one warning for each option that the user has set without effect. */
export function unusedOptions(given: Readonly<Record<string, unknown>>, plan: Plan): readonly string[] {
  return Object.entries(given).flatMap(([option, value]) => {
    if (value === undefined || value === false) return [];
    const rule = rules.find((one) => one.options.includes(option) && one.applies(plan));
    return rule === undefined ? [] : [`--${option} has no effect, because ${rule.reason}`];
  });
}
