/**
 * Gets the description of a lock from the user's own file. A child process imports the file, because the import may
 * crash or never finish.
 */
import {
  LockbenchError,
  type ErrorData,
  type Guarantees,
  type AdapterStrategy,
  type Options,
  type Topology,
} from '../contract/index.js';
import { backendOfVariables } from '../backends/registry.js';
import { RequestChild } from '../user-code/child-process.js';
import { loadLimitMs, whileLoading } from '../user-code/load-limit.js';
import { slowLoadHint, ThrownOnImport } from '../user-code/lock-file.js';
import type { Spread } from '../verify/own-lock/lock-spread.js';
import type { GivenOptions } from './read-options.js';
import type { StrategyText } from './strategy-text.js';
import { compiledFolder } from '../user-code/compiled-folder.js';

export type StrategyDescription = Omit<AdapterStrategy, 'open' | 'scripts'> & {
  /** How an adapter uses the Redis servers that it is offered. Missing if it uses only one, or was not checked. */
  readonly spread?: Spread | undefined;
};

export interface DescribeRequest {
  readonly kind: 'describe';
  /** The path as the user typed it. */
  readonly path: string;
  /** The absolute path. */
  readonly file: string;
  readonly texts: readonly StrategyText[];
  readonly given: GivenOptions;
}

export type DescribeAnswer = Description | { readonly kind: 'described'; readonly thrownOnImport: ErrorData };

interface Description {
  readonly kind: 'described';
  readonly facts: Omit<StrategyDescription, 'guarantees'>;
  /** Cached results of the lock's `guarantees()` function. The field `of` is the cache key: the arguments as JSON. */
  readonly evaluated: readonly { readonly of: string; readonly guarantees: Guarantees }[];
}

/** Timeout in ms for starting the child process. It is added to the timeout for loading the user's file. */
const startLimitMs = 3_000;

export async function describeStrategyFile(order: Omit<DescribeRequest, 'kind'>): Promise<StrategyDescription> {
  const { path } = order;
  const lostError = (reason: string): LockbenchError =>
    new LockbenchError(
      'BAD_PLUGIN',
      `the strategy ${path} cannot be loaded: ${reason}`,
      `The file must not exit or block the process when it is imported, or when its function guarantees() is called. ${slowLoadHint}`,
    );
  const { tsconfigWithMetadata } = await import('../user-code/project-compiler.js');
  if (tsconfigWithMetadata(order.file) !== null) compiledFolder();
  const main = new URL('./strategy-file-main.js', import.meta.url);
  const child = new RequestChild<DescribeRequest, DescribeAnswer>(path, main, {
    lostError,
    env: process.env,
    extraEnv: order.given.envValues,
    quiet: true,
  });
  try {
    const answer = await whileLoading(
      path,
      child.ask({ kind: 'describe', ...order }, loadLimitMs() + startLimitMs, 'described'),
    );
    if ('thrownOnImport' in answer) {
      const { code, message, hint } = answer.thrownOnImport;
      throw new ThrownOnImport(code, message, hint);
    }
    const { facts, evaluated } = answer;
    return {
      ...facts,
      guarantees(options, topology) {
        const found = evaluated.find(({ of }) => of === argumentsOf(options, topology));
        if (found !== undefined) return found.guarantees;
        throw new LockbenchError(
          'INTERNAL',
          `there is no stored result of guarantees() of ${path} for the arguments ${argumentsOf(options, topology)}`,
        );
      },
    };
  } catch (error) {
    // Other errors have their own hint. A file that hangs would hang again.
    const hasRun = error instanceof LockbenchError && (child.hasExited || error instanceof ThrownOnImport);
    if (!hasRun) throw error;
    const { file, given } = order;
    const topology = { kind: 'single', nodes: 1, replicas: 0 } as const;
    const { withEnvHint } = await import('../verify/own-lock/env-hint.js');
    throw await withEnvHint(error, {
      label: path,
      file,
      env: given.env ?? [],
      envValues: given.envValues,
      backend: given.backend ?? backendOfVariables(given.env ?? []) ?? 'redis',
      topology,
    });
  } finally {
    await child.kill();
  }
}

export function argumentsOf(options: Options, topology: Topology): string {
  return JSON.stringify([options, topology]);
}
