import { LockbenchError, type Addresses, type Plan } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { freshSeed } from '../base/random.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import type { ComparePlan, SidePlan } from '../measure/compare/plan.js';
import type { Revisions } from '../measure/compare/revision.js';
import { catalogueFor, openCatalogue, type Catalogue, refuseCalls } from '../plan/catalogue.js';
import { allOptions, optionsOf } from '../plan/command-options.js';
import type { RawOptions } from '../plan/options.js';
import { missingUnits } from '../plan/missing-units.js';
import { clientsOf } from '../plan/resolve-client.js';
import { resolvePlan } from '../plan/resolve.js';
import { topologiesByOption } from '../plan/resolve-strategies.js';
import type { StrategyDescription } from '../plan/strategy-file.js';
import { fileKey, isPath, parseStrategies, type StrategyText, isCommand } from '../plan/strategy-text.js';
import { parsedOption, textOption, type Args } from './args.js';
import { refuseDifferentTopologies } from '../measure/compare/experiment.js';
import { refuseUnusableInputs } from '../measure/run/before-contact.js';
import { externalServers, givenOptions } from './make-plan.js';
import { backendNames } from '../backends/registry.js';
import { isCallsFile } from '../user-code/calls-file.js';

export interface Comparison {
  readonly plan: ComparePlan;
  /** Benchmark settings that both locks share. The comparison sets its own durations, from `--budget`. */
  readonly benchmark: Plan;
  /** Addresses of the user's own servers, with passwords. Kept apart from `plan`, which is written to a file. */
  readonly external: Addresses<NodeEndpoint>;
  readonly warnings: readonly string[];
  readonly inconclusiveFails: boolean;
}

/** The options of the replay in `compare --against`. */
export const trafficOptions = ['load', 'columns', 'where', 'duration', 'latency'] as const;

const { hold, think } = optionsOf('compare');
const defaults: RawOptions = { workers: 1, hold: hold!.default, think: think!.default };

/** @param catalogue The two locks, if they are loaded already. Each loading of a user's file starts a process. */
export async function chooseComparison(
  kind: 'compare' | 'calibrate',
  args: Args,
  revisions: Revisions,
  onPhase: (text: string) => void,
  catalogue?: Catalogue,
): Promise<Comparison> {
  const given = givenOptions(args);
  const [baseline, candidate] = textsOf(kind, args, given);
  refuseCalls(
    [...new Set([baseline, candidate])].filter((text) => isPath(text) && !isCommand(text) && isCallsFile(text)),
  );
  const { external, warnings } = externalServers(given);
  const { strategy: _, ...raw } = { ...defaults, ...given };
  const resolving = { raw, revisions, external, seed: freshSeed(), onPhase, catalogue, other: candidate };
  const named = kind === 'compare' ? (['--baseline', '--candidate'] as const) : (['--strategy', '--strategy'] as const);
  const first = await resolveSide(baseline, resolving).catch(renameOption(named[0]));
  const second =
    candidate === baseline
      ? first
      : await resolveSide(candidate, { ...resolving, other: baseline, seed: first.plan.seed }).catch(
          renameOption(named[1]),
        );
  await refuseUnusableInputs([first.side, second.side]);
  refuseDifferentTopologies({ baseline: first.side, candidate: second.side, external });
  const { seed, servers, image, persistence, keyPrefix, contenders, keyChoice } = first.plan;
  const { ttlMs, holdMs, holdSpread, thinkMs, waitMs } = first.plan;
  const keys = given['keys'] === undefined ? null : first.plan.keys;
  // If one lock needs a process, the other one gets a process too, so that both are measured alike.
  const isolate = first.plan.isolate === 'process' ? 'process' : second.plan.isolate;
  const ownKeys = { keys: contenders, keyChoice: 'own' } as const;
  return {
    plan: {
      seed,
      baseline: first.side,
      candidate: second.side,
      servers,
      image,
      persistence,
      external: first.plan.external,
      keyPrefix,
      contenders,
      keys,
      keyChoice,
      ttlMs,
      holdMs,
      ...(holdSpread !== undefined && { holdSpread }),
      thinkMs,
      waitMs,
      budgetMs: Number(parsedOption(args, 'budget') ?? allOptions['budget']!.default),
    },
    benchmark: { ...first.plan, isolate, strategies: [first.side, second.side], ...(keys === null ? ownKeys : {}) },
    external,
    warnings: [...warnings, ...missingUnits(given)],
    inconclusiveFails: parsedOption(args, 'inconclusive') === 'fail',
  };
}

/**
 * Returns an error handler. It replaces `--strategy` in error messages by the option that the user wrote, such as
 * `--baseline`.
 */
function renameOption(option: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof LockbenchError)) throw error;
    const { code, message, hint } = error;
    throw new LockbenchError(code, message.replaceAll('--strategy', option), hint, { cause: error });
  };
}

function textsOf(kind: 'compare' | 'calibrate', args: Args, given: RawOptions): readonly [string, string] {
  if (kind === 'calibrate') {
    const itself = textOption(given, 'strategy');
    return [itself, itself];
  }
  const texts = ['baseline', 'candidate'].map((name) => args[name]);
  if (texts.every((text) => typeof text === 'string')) return [texts[0] as string, texts[1] as string];
  throw new LockbenchError(
    'BAD_ARGUMENT',
    'lockbench compare needs one --baseline and one --candidate, or a lock and --against',
    `Examples: ${commandLine('compare ./our-lock.mjs --against main')}, or ${commandLine('compare --baseline single --candidate redlock')}`,
  );
}

interface Resolving {
  readonly raw: RawOptions;
  readonly revisions: Revisions;
  /** Addresses of external servers, with their passwords. */
  readonly external: Addresses<NodeEndpoint>;
  readonly seed: number;
  /** The other lock of the comparison, as the user wrote it, such as `redlock@git=main`. */
  readonly other: string;
  readonly catalogue: Catalogue | undefined;
  onPhase(text: string): void;
}

async function resolveSide(text: string, resolving: Resolving): Promise<{ plan: Plan; side: SidePlan }> {
  const { external, seed, catalogue } = resolving;
  const parsed = oneStrategy(text);
  const { resolvedText, commit } = await atRevision(text, parsed, resolving);
  const options = { ...(await applicable(resolvedText, resolving)), strategy: resolvedText };
  const plan = resolvePlan(options, catalogue ?? (await openCatalogue(options)), seed, external);
  const [strategy] = plan.strategies;
  return {
    plan,
    side: {
      ...strategy,
      label: labelOf(text, parsed, strategy.label),
      commit: commit ?? strategy.revision?.commit ?? null,
    },
  };
}

function oneStrategy(text: string): StrategyText {
  const found = parseStrategies([text]);
  if (found.length === 1) return found[0];
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `expected one strategy, but got ${found.length}: ${JSON.stringify(text)}`,
    'Example of one strategy with two options: redlock@quorum=all,client=node-redis',
  );
}

/**
 * Builds a built-in lock from a git revision, as in `redlock@git=main~3`, and returns the path of the built file.
 * Returns `text` unchanged if it has no `git` setting or names a user's file.
 */
async function atRevision(
  text: string,
  { name, settings }: StrategyText,
  { revisions, onPhase }: Resolving,
): Promise<{ readonly resolvedText: string; readonly commit: string | null }> {
  const revision = settings.find(([key]) => key === 'git')?.[1];
  if (revision === undefined || isPath(name)) return { resolvedText: text, commit: null };
  onPhase(`building ${name} from the git revision ${revision}`);
  const { file, commit } = await revisions.strategyFile(revision, name);
  const others = settings.filter(([key]) => key !== 'git').map(([key, value]) => `${key}=${value}`);
  return { resolvedText: others.length === 0 ? file : `${file}@${others.join(',')}`, commit };
}

/**
 * Returns the options that apply to one of the two compared locks. For example, removes --nodes if only the other lock
 * supports it. Keeps options that neither lock supports, so that validation reports them.
 */
async function applicable(strategy: string, resolving: Resolving): Promise<RawOptions> {
  const { raw, other } = resolving;
  const [ownDesign, otherDesign] = [await designOf(strategy, resolving), await designOf(other, resolving)];
  const supports: Record<string, (design: StrategyDescription) => boolean> = {
    nodes: ({ topology }) => topologiesByOption.nodes.includes(topology),
    replicas: ({ topology }) => topologiesByOption.replicas.includes(topology),
    client: (design) => clientsOf(design).length > 0,
    backend: ({ isModule }) => isModule === true,
    sql: ({ isModule }) => isModule === true,
    // An option such as --postgres applies only to a lock that uses this kind of server.
    ...Object.fromEntries(
      backendNames.slice(1).map((name) => [name, ({ backend }: StrategyDescription) => backend === name]),
    ),
  };
  const applies = (isSupported: (design: StrategyDescription) => boolean): boolean =>
    (ownDesign !== null && isSupported(ownDesign)) || otherDesign === null || !isSupported(otherDesign);
  if (ownDesign?.spread !== undefined) delete supports['nodes'];
  return Object.fromEntries(
    Object.entries(raw).filter(([key]) => supports[key] === undefined || applies(supports[key])),
  );
}

export async function designOf(
  strategy: string,
  { raw, catalogue }: Pick<Resolving, 'raw' | 'catalogue'>,
): Promise<StrategyDescription | null> {
  const [text] = parseStrategies([strategy]);
  const { name } = text;
  const { files, strategies } =
    catalogue ?? (await catalogueFor({ strategy, env: raw['env'], backend: raw['backend'] }));
  return files.get(fileKey(text))?.strategy ?? strategies.find((one) => one.name === name) ?? null;
}

/**
 * Returns the name of a lock for the report. A lock from a git revision keeps the name that the user typed, such as
 * `redlock@git=main`, instead of its temporary path.
 */
function labelOf(text: string, { name, settings }: StrategyText, resolved: string): string {
  return !isPath(name) && settings.some(([key]) => key === 'git') ? text : resolved;
}
