/**
 * `lockbench compare --baseline results/RUN --candidate LOCK`: repeats the load of a stored run. The stored files give only
 * numbers and names of built-in parts, so they can neither choose a server nor run code.
 */
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { LockbenchError, type Result, type RunResult } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { loadOfPlan, loadOfResult, reusedLoad } from '../rules/load-options.js';
import { readSmallFile, whyUnreadable } from '../base/small-file.js';
import { hasContendedCosts, withBaseline, type Baseline } from '../measure/compare/count-changes.js';
import { currentResult } from '../stored/run.js';
import type { RawOptions } from '../plan/options.js';
import { parseJson } from '../plan/parse-json.js';
import { topologiesByOption } from '../plan/resolve-strategies.js';
import { retryOption } from '../plan/stored-plan.js';
import { parseStoredPlan } from '../stored/plan.js';
import { isPath, parseStrategies } from '../plan/strategy-text.js';
import { parsedOption, type Args } from './args.js';
import { givenOptions } from './make-plan.js';
import { prepareBenchmark } from './run.js';
import type { PreparedCommand } from './step.js';
import { clientsOf } from '../plan/resolve-client.js';
import { designOf } from './compare-options.js';
import type { Plan } from '../contract/plan.js';

const summaryFile = 'summary.json';

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/** Returns whether the value of `--baseline` or `--candidate` is meant as a stored run, and not as a lock. */
export function isStoredRun(value: unknown): boolean {
  if (typeof value !== 'string' || value.startsWith('exec:')) return false;
  const isMissingRun = /^(\.\/)?results\//.test(value) && !existsSync(value) && !/\.[cm]?[jt]s(@|$)/i.test(value);
  return (
    /\.json$/i.test(value) ||
    isMissingRun ||
    (isFolder(value) && (/[\\/]/.test(value) || existsSync(join(value, summaryFile))))
  );
}

function refuse(
  message: string,
  hint = `Example: ${commandLine('compare --baseline results/RUN --candidate redlock')}`,
): never {
  throw new LockbenchError('BAD_ARGUMENT', message, hint);
}

function textOf(file: string, option = 'baseline'): string {
  try {
    return readSmallFile(file);
  } catch (error) {
    return refuse(`--${option}: ${file} cannot be read: ${whyUnreadable(error)}`);
  }
}

export function readStoredRun(path: string, option: string): { result: Result; planFile: string | null } {
  const file = isFolder(path) ? join(path, summaryFile) : path;
  const hint = `Pass the folder of a benchmark run, its ${summaryFile}, or the output of --json.`;
  const stored = parseJson(textOf(file, option), file, hint) as Partial<Result> | null;
  if (stored?.runs?.[0]?.waitUs === undefined || stored.environment === undefined)
    refuse(`--${option}: ${file} is not the result of a lock benchmark`, hint);
  const planFile = join(dirname(file), 'plan.json');
  return {
    result: { ...currentResult(stored as Result, dirname(file)), folder: dirname(file) },
    planFile: basename(file) === summaryFile && existsSync(planFile) ? planFile : null,
  };
}

function chooseRun({ runs }: Result, text: string, name: string): RunResult {
  const alike = runs.filter(({ design, file }) =>
    isPath(name) ? basename(file ?? '') === basename(name) : design === name,
  );
  const found = runs.find(({ strategy }) => strategy === text) ?? [alike, runs].find(({ length }) => length === 1)?.[0];
  return (
    found ??
    refuse(
      `the stored run has several locks, and none is ${text}`,
      `Use one of ${runs.map(({ strategy }) => strategy).join(', ')} as --candidate.`,
    )
  );
}

/** Returns the load of a stored run. Without its plan, only the result is known. */
function loadOf(run: RunResult, planFile: string | null): RawOptions {
  if (planFile !== null) return loadOfPlan(parseStoredPlan(textOf(planFile)));
  if (run.faults.length > 0)
    refuse("a run's JSON report does not include its fault settings", "Pass the run's results folder instead.");
  return loadOfResult(run);
}

/** The number of servers belongs to the load, because the same lock sends more commands to more servers. */
function serversOf({ file, topology: { kind, nodes, replicas } }: RunResult): RawOptions {
  const wasChosen = kind === 'redis-cluster' || (file !== undefined && replicas > 0);
  return {
    ...(wasChosen && { topology: kind }),
    ...(topologiesByOption.nodes.includes(kind) && { nodes }),
    ...(topologiesByOption.replicas.includes(kind) && { replicas: replicas / nodes }),
  };
}

/** Keeps an adapter that would get several servers by default on the single server of the stored run. */
async function oneServerOf(candidate: string, { topology }: RunResult, args: Args): Promise<RawOptions> {
  if (topology.kind !== 'single' || args['topology'] !== undefined) return {};
  const design = await designOf(candidate, { raw: givenOptions(args), catalogue: undefined });
  return design?.spread !== undefined ? { nodes: 1 } : {};
}

function retryOf({ retry }: RunResult): RawOptions {
  return { retry: retryOption(retry), ...(retry.limit != null && { retries: retry.limit }) };
}

/** Leaves the retries to an adapter that has its own, although the stored policy has come as an option. */
function withOwnRetries(plan: Plan): Plan {
  const strategies = plan.strategies.map((lock) =>
    lock.env === undefined ? lock : { ...lock, retry: { ...lock.retry, onlyIfSingleAttempt: true as const } },
  );
  return { ...plan, strategies };
}

/** Returns the stored client, unless the candidate cannot use it. */
async function clientOf(candidate: string, { client }: RunResult, args: Args): Promise<RawOptions> {
  if (client === null) return {};
  const design = await designOf(candidate, { raw: givenOptions(args), catalogue: undefined });
  return design !== null && design.topology !== 'none' && clientsOf(design).includes(client) ? { client } : {};
}

export function limitsOf(args: Args): Pick<Baseline, 'accepted' | 'inconclusiveFails'> {
  return {
    accepted: [args['accept'] ?? []].flat().flatMap((one) => String(one).split(/[\s,]+/)),
    inconclusiveFails: parsedOption(args, 'inconclusive') === 'fail',
  };
}

export async function prepareStored(args: Args): Promise<PreparedCommand> {
  const path = String(args['baseline']);
  const texts = typeof args['candidate'] === 'string' ? parseStrategies([args['candidate']]) : [];
  if (texts.length !== 1) refuse('a comparison with a stored run needs one lock as --candidate');
  const unused = ['budget', 'build'].find((option) => args[option] !== undefined);
  if (unused !== undefined) refuse(`--${unused} has no effect, because the stored run sets the load and duration`);
  const { result, planFile } = readStoredRun(path, 'baseline');
  const [candidate, { name }] = [String(args['candidate']), texts[0]];
  const run = chooseRun(result, candidate, name);
  const load = reusedLoad(loadOf(run, planFile));
  const isSameLock = isPath(name) ? run.file !== undefined : run.design === name;
  const client = await clientOf(candidate, run, args);
  const options = {
    ...load,
    ...retryOf(run),
    ...(isSameLock && { ...serversOf(run), ...(await oneServerOf(candidate, run, args)) }),
    ...client,
    ...givenOptions(args),
  };
  const baseline = {
    path,
    result,
    run,
    ...limitsOf(args),
  };
  const typed = [...Object.keys(givenOptions(args)), ...texts[0].settings.map(([key]) => key)];
  const leavesRetries = run.retry.onlyIfSingleAttempt === true && !typed.some((key) => /^retr(y|ies)$/.test(key));
  return prepareBenchmark(
    { ...args, ...options, strategy: candidate },
    {
      amend: (now) => withBaseline(now, baseline),
      countsCosts: hasContendedCosts(run),
    },
    leavesRetries ? withOwnRetries : undefined,
  );
}
