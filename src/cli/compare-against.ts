/** `lockbench compare LOCK --against REVISION`: compares a user's lock with its version at a git revision. */
import { existsSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { commandLine } from '../base/command-line.js';
import { omit } from '../base/omit.js';
import { hideSecrets } from '../base/passwords.js';
import { shellQuoted } from '../base/shell-text.js';
import { LockbenchError, costKinds, isReplayCost, type StrategyPlan, type ThresholdPlan } from '../contract/index.js';
import { catalogueFor, type Catalogue } from '../plan/catalogue.js';
import { Problems } from '../plan/problems.js';
import { readOptions } from '../plan/read-options.js';
import { resolvePlan } from '../plan/resolve.js';
import type { RawOptions } from '../plan/options.js';
import { resolveCostThresholds } from '../plan/resolve-thresholds.js';
import { changedLines } from '../plan/revisions/changed-lines.js';
import { isCommand, isPath, parseStrategies, strategyText, type StrategyText } from '../plan/strategy-text.js';
import { againstPage } from '../reports/comparison/against-page.js';
import { checkOut, commandIn, errorInCopy, fileIn, type Checkout } from '../plan/revisions/checkout.js';
import { isIgnored, workTreeOf } from '../plan/revisions/git.js';
import { isInside, realPath } from '../plan/revisions/links.js';
import { firstDifference } from '../plan/revisions/same-files.js';
import { compareAgainst, type AgainstPlan, type RealTimePlan } from '../measure/compare/against.js';
import { Revisions } from '../measure/compare/revision.js';
import { parsedOption, textOption, type Args } from './args.js';
import { chooseComparison, trafficOptions } from './compare-options.js';
import { givenOptions } from './make-plan.js';
import { planLoad } from './simulate-options.js';
import type { PrepareCommand } from './step.js';
import { chooseReports, saveAndPublish } from './write-reports.js';
import { isCallsFile } from '../user-code/calls-file.js';
import { growthKinds } from '../contract/growth.js';

const example = (): string => `Example: ${commandLine('compare ./our-lock.mjs --against main --env REDIS_URL')}`;
const usualBudgetMs = 30_000;

export const prepareAgainst: PrepareCommand = async (args, onPhase) => {
  const lock = lockOf(args);
  const name = onlyText(args, 'against')!;
  if (isCallsFile(lock.name))
    return (await import('./compare-calls.js')).prepareCallsAgainst(lock.name, name, args, {
      build: onlyText(args, 'build'),
      onPhase,
    });
  const reports = await chooseReports(args, false);
  const given = omit(givenOptions(args), 'threshold', ...trafficOptions);
  const raw = { ...given, strategy: strategyText(lock) };
  const withTraffic = { ...omit(givenOptions(args), 'threshold'), strategy: raw.strategy };
  const catalogue = await catalogueFor(withTraffic);
  const locks = omit(catalogue, 'trafficFile');
  const plan = resolvePlan(raw, locks, 0);
  const replay = replayOf(withTraffic, catalogue);
  const thresholds = thresholdsOf(args['threshold'], replay !== null);
  const limitsFailed = thresholds.some(({ metric }) => metric === 'replay.failed');
  const candidate = { ...plan.strategies[0]!, ...(limitsFailed && { limitsFailed }) };
  const command = isCommand(lock.name) ? lock.name.slice('exec:'.length) : null;
  const folder = command === null ? dirname(resolve(lock.name)) : process.cwd();
  const build = onlyText(args, 'build');
  const checkout = await checkOut(folder, name, { build, isBase: true, runsCommand: command !== null, onPhase });
  const { commit, tip } = checkout;
  const files = command === null ? [lock.name] : await filesOf(command, checkout);
  const found = await Promise.all(files.map((file) => fileIn(checkout, resolve(file))));
  const exists = files.length === 0 || found.some((file) => file !== null);
  const out = textOption(args, 'out');
  const difference = firstDifference(checkout, resolve(out));
  const isIdentical = exists && difference === null;
  const workTree = await workTreeOf(checkout.root);
  if (difference !== null && workTree.commit === commit && !workTree.hasChanges)
    onPhase(`git shows no change since ${name}, but ${difference} differs, and the lock may read it`);
  const old =
    command === null
      ? strategyText({ ...lock, settings: [['git', commit], ...lock.settings] })
      : `exec:${commandIn(checkout, command)}`;
  const oldRaw = { ...given, strategy: old };
  const oldFiles = exists ? (await catalogueFor(oldRaw)).files : [];
  const both = { ...locks, files: new Map([...catalogue.files, ...oldFiles]) };
  const ofOld = { label: `${candidate.name}@git=${name}`, ...(await oldTables(candidate, checkout)) };
  const baseline = exists ? resolvePlan(oldRaw, both, 0).strategies[0]! : null;
  const against: AgainstPlan = {
    strategy: candidate.label,
    revision: { name, commit, ...(tip === commit ? {} : { tip }) },
    workTree,
    isIdentical,
    whyNoBaseline: exists ? null : `${name} does not have ${files[0]} yet`,
    packages: checkout.packages,
    accepted: candidate.accepted ?? [],
    inconclusiveFails: parsedOption(args, 'inconclusive') === 'fail',
    baseline: baseline && { ...baseline, ...ofOld },
    candidate,
    servers: { servers: plan.servers, image: plan.image },
    thresholds,
    ...replay,
    realTime: exists
      ? await realTimePlans(
          { ...omit(args, 'threshold', ...trafficOptions), _: args._, baseline: old, candidate: raw.strategy },
          ofOld,
          both,
        )
      : [],
  };
  const ofThresholds = thresholds.length === 0 ? [] : [candidate];
  return {
    plan: { ...against, realTime: against.realTime.map((one) => one.plan) },
    locks: isIdentical ? ofThresholds : [candidate, ...(against.baseline === null ? [] : [against.baseline])],
    async run(progress, interruption, onReport) {
      const document = await compareAgainst(against, {
        out,
        observer: progress,
        signal: interruption.signal,
        interruptedExitCode: () => interruption.exitCode(),
        changedLines: (named) => changedLines(checkout, [...named, ...files.map((file) => relative('', file))]),
        planLoad,
        explain: (error) => errorInCopy(checkout, error),
      });
      progress.end();
      const page = againstPage(document);
      onReport?.(page);
      return saveAndPublish(reports, page, document.exitCode, (text) => progress.note(text));
    },
  };
};

/** Returns the revision's own version of the `--sql` file, if it has one. */
async function oldTables({ sql }: StrategyPlan, checkout: Checkout): Promise<Pick<StrategyPlan, 'sql'>> {
  if (sql === undefined || !isInside(checkout.root, realPath(sql))) return {};
  const old = await fileIn(checkout, sql).catch((error: unknown) => {
    // git ignores the file, and --build has not made it.
    if (error instanceof LockbenchError && error.code === 'BAD_ARGUMENT') return null;
    throw error;
  });
  return old === null ? {} : { sql: old };
}

/** Returns the files and folders of the repository that a shell command names, except those that it writes to. */
async function filesOf(command: string, { root }: Checkout): Promise<readonly string[]> {
  const words = [...command.replace(/>\s*\S+/g, '').matchAll(/'([^']+)'|"([^"]+)"|[^\s;&|]+/g)];
  const files: string[] = [];
  for (const word of words.map(([plain, single, double]) => single ?? double ?? plain))
    if (existsSync(word) && isInside(root, resolve(word)) && !(await isIgnored(root, resolve(word)))) files.push(word);
  return files;
}

function onlyText(args: Args, option: string): string | undefined {
  const value = args[option];
  if (!Array.isArray(value)) return value === undefined ? undefined : String(value).trim();
  throw new LockbenchError('BAD_ARGUMENT', `--${option} is set ${value.length} times`, 'Set this option only once.');
}

function lockOf(args: Args): StrategyText {
  const refuse = (message: string, hint = example()): never => {
    throw new LockbenchError('BAD_ARGUMENT', message, hint);
  };
  const texts = [args._[1], args['candidate']].flatMap((text) => (text === undefined ? [] : String(text)));
  const [lock, ...more] = parseStrategies(texts);
  if (args['against'] === undefined) refuse('no git revision to compare with. Pass one with --against');
  if (args['baseline'] !== undefined)
    refuse('--against and --baseline both specify the old version. Use only one of them');
  if (lock === undefined || more.length > 0) return refuse('--against needs exactly one lock');
  if (lock.settings.some(([key]) => key === 'git'))
    refuse('--against compares a revision with your working tree, so the lock cannot also set git=');
  if (isPath(lock.name)) return lock;
  const text = strategyText(lock);
  return refuse(
    `--against needs the path of your adapter, but ${lock.name} is not a file path`,
    `For a file, write ./${lock.name}.mjs. For a built-in lock: ${commandLine(`compare --baseline ${lock.name}@git=main --candidate ${text}`)}`,
  );
}

/** Returns the plan of `--load FILE`, and the command that runs it as a benchmark. Null without that option. */
function replayOf(options: RawOptions, catalogue: Catalogue): Pick<AgainstPlan, 'benchmark' | 'traffic'> | null {
  if (options['load'] === undefined) return null;
  if (catalogue.trafficFile === undefined)
    throw new LockbenchError('BAD_ARGUMENT', 'compare takes only a file as --load', 'Example: --load requests.csv');
  const benchmark = resolvePlan(omit(options, 'keys', 'key-choice'), catalogue, 0);
  const names = [
    'strategy',
    'env',
    'dotenv',
    'backend',
    'sql',
    'nodes',
    ...trafficOptions,
    'hold',
    'ttl',
    'wait',
    'retry',
    'retries',
  ];
  const words = names.flatMap((name) =>
    [options[name] ?? []].flat().map((value) => `--${name} ${shellQuoted(String(value))}`),
  );
  return { benchmark, traffic: { replay: benchmark.replay!, benchmark: hideSecrets(commandLine(words.join(' '))) } };
}

function thresholdsOf(threshold: Args[string], hasReplay: boolean): readonly ThresholdPlan[] {
  const problems = new Problems();
  const texts = readOptions({ threshold }, problems).threshold ?? [];
  const thresholds = resolveCostThresholds(texts, { ...costKinds, ...growthKinds }, problems);
  for (const { text, metric } of thresholds)
    if (isReplayCost(metric) && !hasReplay) problems.refuse('--threshold', text, 'it needs --load FILE');
  problems.throwIfAny();
  return thresholds;
}

/**
 * Returns the settings for two speed comparisons: one without contention and one with contention. Each gets at most
 * half of `--budget`. `--keys` selects a single comparison, and `--budget 0` skips both.
 */
async function realTimePlans(
  args: Args,
  ofOld: Pick<StrategyPlan, 'label' | 'sql'>,
  catalogue: Catalogue,
): Promise<readonly RealTimePlan[]> {
  const budgetMs = Number(parsedOption(args, 'budget') ?? usualBudgetMs);
  const contended = { keys: 1, contenders: 4, retry: 'full-jitter:1ms-5ms' };
  const loads = args['keys'] === undefined ? [{}, contended] : [contended];
  const plans: RealTimePlan[] = [];
  for (const load of budgetMs === 0 ? [] : loads) {
    const options = { ...load, ...args, budget: budgetMs / loads.length };
    const { plan, benchmark, external } = await chooseComparison(
      'compare',
      options,
      new Revisions(),
      () => {},
      catalogue,
    );
    const baseline = { ...plan.baseline, ...ofOld };
    const keys = load === contended ? 'contended' : 'free';
    plans.push({
      keys,
      plan: { ...plan, baseline },
      benchmark: { ...benchmark, strategies: [baseline, plan.candidate] },
      external,
      budgetShares: loads.length,
    });
  }
  return plans;
}
