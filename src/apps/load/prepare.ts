/** Runs `setup` and the quiet run before a load test of calls, and `check` after it. */
import { foreignServerError } from '../../backends/postgres/foreign-servers.js';
import { closeConnection, openConnection } from '../../backends/postgres/postgres-connection.js';
import { readCatalog } from '../simulation/snapshot/app-catalog.js';
import { runSqlFile, skippedText } from '../../backends/postgres/postgres-tables.js';
import { serverUrl } from '../../backends/registry.js';
import { RequestChild } from '../../user-code/child-process.js';
import type { Observer } from '../../base/observer.js';
import { setupError, withOutput } from '../../user-code/app-errors.js';
import { refusalIn } from '../../user-code/guard/guard-folder.js';
import { loadLimitMs, whileLoading } from '../../user-code/load-limit.js';
import {
  isGuardStop,
  LockbenchError,
  type CallsRun,
  type Plan,
  type StrategyPlan,
  type TestedLock,
  type Verdict,
} from '../../contract/index.js';
import { BypassedPolicies } from '../simulation/start-state.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { AppAnswer, AppRequest } from './app-main.js';
import type { AppSource } from './load-app.js';
import { learnLocks } from './quiet-run.js';
import { mostOutcomes, type CallsTally } from './session.js';
import { thresholdsFor } from '../../measure/metrics/thresholds.js';

async function ask({ label, envValues }: StrategyPlan, request: AppRequest, signal: AbortSignal): Promise<AppAnswer> {
  const child = new RequestChild<AppRequest, AppAnswer>(label, new URL('./app-main.js', import.meta.url), {
    env: process.env,
    extraEnv: envValues,
    quiet: true,
    isApp: true,
    lostError: (reason) =>
      new LockbenchError(
        'BAD_PLUGIN',
        `${label} failed while it was loaded, or in ${request.kind}: ${reason}`,
        'If it needs more time, set --load-timeout.',
      ),
  });
  const kill = (): void => void child.kill();
  signal.addEventListener('abort', kill);
  try {
    const answer = await whileLoading(label, child.ask(request, 2 * loadLimitMs(), 'ran'));
    if (request.kind !== 'setup' || answer.thrown === undefined) return answer;
    throw foreignServerError(answer.thrown.text) ?? setupError(label, answer.thrown);
  } catch (error) {
    // The output is complete only when the process has ended.
    await child.kill();
    throw refusalIn(request.app.folder) ?? withOutput(error, child.output);
  } finally {
    signal.removeEventListener('abort', kill);
    await child.kill();
  }
}

const sourceOf = ({ file, calls }: StrategyPlan, urls: CallsRun['urls'], folder: string): AppSource => ({
  file: file!,
  calls: calls!,
  urls,
  folder,
});

async function hasPolicies(endpoint: NodeEndpoint): Promise<boolean> {
  const client = await openConnection(endpoint, 10_000, 'lockbench');
  const { relations } = await readCatalog(client).finally(() => closeConnection(client));
  return relations.some((table) => table.hasPolicies);
}

/** @param earlier The result for the same file in an earlier round, whose trial run is not repeated. */
export async function prepareCalls(
  strategy: StrategyPlan,
  plan: Plan,
  endpoints: Readonly<Partial<Record<'redis' | 'postgres', NodeEndpoint>>>,
  folder: string,
  observer: Observer,
  signal: AbortSignal,
  earlier?: CallsRun,
): Promise<CallsRun> {
  const { label, file, calls, envValues, sql = null } = strategy;
  const { keys } = plan;
  const thresholds = thresholdsFor(plan, strategy);
  const ids = Array.from({ length: keys }, (_, at) => at + 1);
  const urls = Object.fromEntries(
    Object.entries(endpoints).map(([server, one]) => [server, serverUrl(one, server as 'redis')]),
  );
  observer.phase(`${label}: running setup for ${keys.toLocaleString('en')} ${keys === 1 ? 'id' : 'ids'}`);
  const failure = new AbortController();
  const stop = (): void => failure.abort();
  signal.addEventListener('abort', stop);
  const learn = (): Promise<{ locks: CallsRun['locks']; error?: Error }> =>
    learnLocks({ file: file!, label, variables: calls!, env: envValues, sql, folder }, ids, failure.signal).then(
      (locks) => ({ locks }),
      (error: Error) => ({ locks: [], error }),
    );
  let learning = calls!.redis.length === 0 || earlier !== undefined ? null : learn();
  try {
    // The quiet run calls `setup` too. Two at once could damage the files that it writes.
    await learning;
    signal.throwIfAborted();
    if (sql !== null)
      for (const text of skippedText(sql, await runSqlFile(endpoints.postgres!, sql))) observer.note(text);
    const { given } = await ask(
      strategy,
      { kind: 'setup', app: sourceOf(strategy, urls, folder), ids, thresholds },
      signal,
    );
    if (earlier !== undefined) return { ...earlier, given, urls, folder };
    // The quiet run also shows whether the calls bypass row-level security.
    if (learning === null && (await hasPolicies(endpoints.postgres!))) learning = learn();
    const { locks = [], error } = (await learning) ?? {};
    if (error instanceof LockbenchError && isGuardStop(error.code)) throw error;
    const whyUndecided = error instanceof BypassedPolicies ? error.message : null;
    return {
      given,
      urls,
      folder,
      locks,
      whyUndecided,
      whyUnlearned: whyUndecided === null ? (error?.message ?? null) : null,
    };
  } finally {
    stop();
    signal.removeEventListener('abort', stop);
    await learning;
  }
}

/** Runs `check` with the outcomes of all workers. Returns no verdict if the file has no `check`. */
export async function checkCalls(
  strategy: TestedLock,
  tallies: readonly CallsTally[],
  workers: number,
  signal: AbortSignal,
): Promise<readonly Verdict[]> {
  const { given, urls, folder, whyUndecided } = strategy.callsRun!;
  const verdictOf = (check: string, verdict: Verdict['verdict'], text: string | null): readonly Verdict[] => [
    {
      check,
      verdict,
      claimed: true,
      violations: Number(verdict === 'fail'),
      samples: 1,
      evidence: text === null ? [] : [{ kind: 'text', text }],
    },
  ];
  if (whyUndecided !== null) return verdictOf('check-ran', 'undecided', whyUndecided);
  if (tallies.every(({ outcomes }) => outcomes === null)) return [];
  const notRun = (why: string): readonly Verdict[] =>
    verdictOf('check-ran', 'undecided', `check did not run, because ${why}`);
  const outcomes = tallies.flatMap(({ outcomes: one }) => (typeof one === 'object' && one !== null ? one : []));
  if (signal.aborted) return notRun('the run was interrupted');
  if (tallies.length < workers) return notRun('a worker has failed');
  if (tallies.some(({ running }) => running > 0)) return notRun('calls were still running at the end');
  if (outcomes.length < workers)
    return notRun(
      `a worker had more than ${mostOutcomes.toLocaleString('en')} different results or effects. Use a shorter --duration`,
    );
  try {
    const { error } = await ask(
      strategy,
      { kind: 'check', app: sourceOf(strategy, urls, folder), outcomes, given },
      signal,
    );
    if (error !== null && /\b(ECONNREFUSED|ECONNRESET)\b/.test(error))
      return notRun(`it could not reach its server (${error})`);
    return verdictOf('check', error === null ? 'pass' : 'fail', error);
  } catch (error) {
    return notRun((error as Error).message);
  }
}
