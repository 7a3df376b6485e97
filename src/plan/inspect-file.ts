/** Finds out everything about a user's file that planning needs. The file itself runs only in child processes. */
import { dirname, resolve } from 'node:path';
import { backendOfVariables } from '../backends/registry.js';
import { LockbenchError, type BackendName, type StrategyPlan } from '../contract/index.js';
import { showInspection } from '../user-code/load-limit.js';
import { backendOfModule } from './module-backend.js';
import { Problems } from './problems.js';
import { defaultValues, readOptions, type GivenOptions } from './read-options.js';
import { describeStrategyFile, type StrategyDescription } from './strategy-file.js';
import { isCommand, revisionOf, type StrategyText } from './strategy-text.js';

export interface OwnFile extends Pick<StrategyPlan, 'revision'> {
  readonly file: string;
  readonly strategy: StrategyDescription;
  /** The kind of server that the user's lock talks to, such as Redis. Missing if it is unknown or does not matter. */
  readonly speaks?: BackendName | null;
}

/**
 * Returns what a file exports, which kind of server it talks to, and how it uses several servers.
 * @param texts The entries of `--strategy` that name the same version of this file
 */
export async function inspectFile(texts: readonly StrategyText[], given: GivenOptions): Promise<OwnFile> {
  showInspection(texts[0].name);
  const described = await describe(texts, given);
  const withBackend = await withProtocol(described, given);
  return withServerUse(withBackend, texts, given);
}

async function withProtocol(own: OwnFile, given: GivenOptions): Promise<OwnFile> {
  const { env = [], envValues, backend } = given;
  if (own.strategy.isModule !== true || backend !== undefined || backendOfVariables(env) === 'redis') return own;
  const { lookAtLock } = await import('../verify/own-lock/first-look.js');
  // Detects the lock's protocol by trying each likely server type. Each try passes the lock a URL of that type, because
  // a Redis client would not connect to a PostgreSQL URL.
  for (const guess of new Set([backendOfModule(given), 'redis'] as const)) {
    const topology = { kind: 'single', nodes: 1, replicas: 0 } as const;
    const { speaks } = await lookAtLock({
      label: own.strategy.name,
      file: own.file,
      env,
      envValues,
      backend: guess,
      topology,
    });
    if (speaks !== null) return { ...own, speaks };
  }
  return own;
}

async function withServerUse(own: OwnFile, texts: readonly StrategyText[], given: GivenOptions): Promise<OwnFile> {
  const { file, strategy, speaks } = own;
  const options = { ...given, ...readOptions(Object.fromEntries(texts[0].settings), new Problems()) };
  const { env = [], envValues, topology } = options;
  if (strategy.isModule !== true || backendOfModule(given, speaks) !== 'redis') return own;
  if (given.topology !== undefined && given.topology !== 'single' && given.topology !== 'quorum') return own;
  const nodes = options.nodes ?? (topology === 'quorum' ? defaultValues.nodes : 1);
  const { spreadOf } = await import('../verify/own-lock/first-look.js');
  const spread = await spreadOf({ label: strategy.name, file, env, envValues }, nodes);
  return { ...own, strategy: { ...strategy, spread } };
}

/** Loads the description of a user's lock file, from the work tree or from a git revision. */
async function describe(texts: readonly StrategyText[], given: GivenOptions): Promise<OwnFile> {
  const path = texts[0].name;
  const own = isCommand(path) ? path : resolve(path);
  const name = revisionOf(texts[0]);
  if (name === undefined) return { file: own, strategy: await describeStrategyFile({ path, file: own, texts, given }) };
  const { checkOut, errorInCopy, fileIn } = await import('./revisions/checkout.js');
  const checkout = await checkOut(dirname(own), name);
  const file = await fileIn(checkout, own);
  if (file === null)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `the git revision ${name} has no file ${path}`,
      'Choose a later revision.',
    );
  const strategy = await describeStrategyFile({ path, file, texts, given }).catch((error: unknown) => {
    throw error instanceof LockbenchError ? errorInCopy(checkout, error) : error;
  });
  return { file, strategy, revision: { name, commit: checkout.commit, file: own } };
}
