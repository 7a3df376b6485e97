/**
 * Entry point of the child process that runs simulations. A separate process is needed, because the simulation replaces
 * the clocks of Node.js.
 */
import { createRequire } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { answerRequests, failOnEndlessLoop, failRequest } from '../../user-code/child-process.js';
import { loadLockModule, lockModuleOf, pluginIn } from '../../user-code/lock-file.js';
import { quickCopiesOf } from '../../user-code/quick-copies.js';
import { folderInRevision } from '../../user-code/revision-folder.js';
import type { Costs, Leak, LoadFigures, LoadTrial, StrategyPlan } from '../../contract/index.js';
import type { TestCaseOptions, TraceOptions } from '../findings/findings.js';
import type { TracedRun } from '../findings/traced-run.js';
import type { StrictRules } from '../test-cases/evaluate.js';
import { needsLongWait, type Outcome } from '../test-cases/outcome.js';
import type { TestCase } from '../test-cases/test-case.js';
import { measureCosts, type CostScope } from './costs/costs.js';
import { measureStalls, type Stalls } from './costs/stalls.js';
import { findLeaks } from './costs/leaks.js';
import { runLoad } from './costs/load.js';
import { moduleOfDesign } from './design-module.js';
import { TestCaseRunner, type Knowledge } from './runner.js';
import { clientFolders } from './senders.js';
import { ServerLink } from './server-link.js';
import type { VirtualServer } from './virtual-servers.js';
import type { Growth } from '../../contract/growth.js';
import { guardLockNetwork } from '../../user-code/guard/lock-network.js';

export interface RunnerSetup {
  readonly strategy: StrategyPlan;
  readonly servers: readonly VirtualServer[];
  readonly strict: StrictRules;
  readonly serverVersion: string;
  /** Cached facts about the lock from an earlier child process. If null, this process detects them itself. */
  readonly known: Knowledge | null;
}

export type RunnerRequest =
  | { readonly kind: 'open'; readonly setup: RunnerSetup }
  | { readonly kind: 'play'; readonly testCases: readonly TestCase[]; readonly options: TestCaseOptions }
  | { readonly kind: 'tell'; readonly testCase: TestCase; readonly options: TraceOptions }
  | { readonly kind: 'costs'; readonly scope: CostScope }
  | { readonly kind: 'stalls' | 'leaks' }
  | { readonly kind: 'growth'; readonly only: readonly string[] | undefined }
  | { readonly kind: 'load'; readonly trial: LoadTrial };

export type RunnerAnswer =
  /** The field `clients` contains the version of each Redis client library that the lock uses. */
  | { readonly kind: 'opened'; readonly known: Knowledge; readonly clients: Readonly<Record<string, string>> }
  /**
   * If `isFull` is true, the child process must be replaced, for example because it uses too much memory. It may then
   * have skipped some stories, so `outcomes` can be incomplete.
   */
  | { readonly kind: 'played'; readonly outcomes: readonly Outcome[]; readonly isFull: boolean }
  | { readonly kind: 'told'; readonly tracedRun: TracedRun }
  | { readonly kind: 'costs'; readonly costs: Costs }
  | { readonly kind: 'stalls'; readonly stalls: Stalls }
  | { readonly kind: 'growth'; readonly growth: Growth }
  | { readonly kind: 'leaks'; readonly leaks: readonly Leak[] | string }
  | { readonly kind: 'loaded'; readonly figures: LoadFigures | string };

interface PackageFile {
  readonly name: string;
  readonly version: string;
}

/**
 * Restart the child process when its memory has grown by this many bytes. Node.js never frees imported modules, and the
 * lock's module is imported many times.
 */
const mostGrowth = 150e6;

const v8Flags = [
  // The objects of a simulation are short-lived, so they must not start in the old generation.
  '--no-allocation-site-pretenuring',
  // Each copy of the lock's module adds a cache entry with the same hash, so lookups become slower and slower.
  '--no-compilation-cache',
  // In a process that lives for seconds, inlining costs more compiler time than it saves.
  '--no-turbo-inlining',
];

let runner: TestCaseRunner | null = null;
let firstBytes: number | null = null;

async function open({ strategy, servers, strict, serverVersion, known }: RunnerSetup): Promise<RunnerAnswer> {
  const { file, env } = strategy;
  // Changes the working directory, because the user's code may read files, such as Lua scripts, by relative paths.
  if (file !== null) process.chdir(folderInRevision(file) ?? '.');
  if (file !== null) failOnEndlessLoop(file);
  // The simulation refuses every other connection itself, and leaves those of background timers to this guard.
  if (file !== null) guardLockNetwork({ allowed: () => [], variables: env ?? [], onOther() {}, refuse: failRequest });
  runner = new TestCaseRunner({
    strategy,
    strict,
    serverVersion,
    servers: await Promise.all(servers.map((server) => ServerLink.open(server))),
    // Only a user's lock module has `env`. Every other lock is wrapped with `moduleOfDesign`.
    load: async () =>
      (file !== null && env !== undefined ? await loadLockModule(file, true) : null) ?? moduleOfDesign(strategy),
    async quickLoad() {
      const copy = file !== null && env !== undefined ? await quickCopiesOf(file) : null;
      return copy && (async () => lockModuleOf(pluginIn(await copy(), 'strategy', file!), file!)!);
    },
  });
  const opened = { kind: 'opened', known: await runner.prepare(known), clients: clientVersions() } as const;
  // Setting these flags earlier would slow down imports, because any V8 flag disables Node's code cache.
  for (const flag of v8Flags) setFlagsFromString(flag);
  return opened;
}

function clientVersions(): Readonly<Record<string, string>> {
  const require = createRequire(import.meta.url);
  const packages = clientFolders().map((folder) => require(`${folder}/package.json`) as PackageFile);
  return Object.fromEntries(packages.map(({ name, version }) => [name, version]));
}

async function run(testCases: readonly TestCase[], options: TestCaseOptions): Promise<RunnerAnswer> {
  const outcomes: Outcome[] = [];
  for (const testCase of testCases) {
    const isImpatient = options.isImpatient === true || outcomes.some(({ suspects }) => suspects.some(needsLongWait));
    const outcome = await runner!.runTestCase(testCase, { ...options, isImpatient });
    if (outcome !== null) outcomes.push(outcome);
    const bytes = process.memoryUsage.rss();
    if (outcome === null || bytes > (firstBytes ??= bytes) + mostGrowth)
      return { kind: 'played', outcomes, isFull: true };
  }
  return { kind: 'played', outcomes, isFull: false };
}

process.on('unhandledRejection', (error) => void runner?.crashed(error, true));

async function answer(request: RunnerRequest): Promise<RunnerAnswer> {
  switch (request.kind) {
    case 'open':
      return open(request.setup);
    case 'play':
      return run(request.testCases, request.options);
    case 'tell':
      return { kind: 'told', tracedRun: await runner!.trace(request.testCase, request.options) };
    case 'growth':
      await runner!.prepareQuickLoad();
      return {
        kind: 'growth',
        growth: await (await import('./costs/growth.js')).measureGrowth(runner!.costSetup, request.only),
      };
    case 'costs':
      await runner!.prepareQuickLoad();
      return { kind: 'costs', costs: await measureCosts(runner!.costSetup, request.scope) };
    case 'stalls':
      await runner!.prepareQuickLoad();
      return { kind: 'stalls', stalls: await measureStalls(runner!.costSetup) };
    case 'leaks':
      return { kind: 'leaks', leaks: await findLeaks(runner!.costSetup, false) };
    case 'load':
      if (request.trial.recorded) await runner!.prepareQuickLoad();
      return { kind: 'loaded', figures: await runLoad(runner!.costSetup, request.trial) };
  }
}

answerRequests(answer, undefined, (error) => runner?.crashed(error) === true);
