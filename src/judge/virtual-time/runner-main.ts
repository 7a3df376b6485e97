/** Plays stories with a lock. Runs in a child process, because it replaces the clocks of the process. */
import { createRequire } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { answerRequests, failOnEndlessLoop } from '../../base/child-process.js';
import { loadLockModule } from '../../base/user-code/lock-file.js';
import { folderInRevision } from '../../base/user-code/revision-folder.js';
import type {
  Costs,
  Leak,
  LoadFigures,
  LoadTrial,
  PaymentChoice,
  PaymentStory,
  StrategyPlan,
} from '../../contract/index.js';
import type { StrictRules } from '../stories/judge.js';
import { needsLongWait, type Outcome, type Telling } from '../stories/outcome.js';
import type { StoryPlan } from '../stories/story.js';
import { measureCosts } from './costs/costs.js';
import { findLeaks } from './costs/leaks.js';
import { playLoad } from './costs/load.js';
import { moduleOfDesign } from './design-module.js';
import { StoryRunner, type Knowledge } from './runner.js';
import { ServerLink } from './server-link.js';
import type { VirtualServer } from './virtual-servers.js';

export interface RunnerSetup {
  readonly strategy: StrategyPlan;
  readonly servers: readonly VirtualServer[];
  readonly strict: StrictRules;
  /** Null if the runner must find out how the lock works. */
  readonly known: Knowledge | null;
  /** Limit for the connections to each server. Missing for the usual limit. */
  readonly connections?: number;
}

export type RunnerRequest =
  | { readonly kind: 'open'; readonly setup: RunnerSetup }
  | { readonly kind: 'play'; readonly stories: readonly StoryPlan[]; readonly isImpatient: boolean }
  | { readonly kind: 'tell'; readonly story: StoryPlan }
  | { readonly kind: 'costs' | 'leaks' }
  | { readonly kind: 'load'; readonly trial: LoadTrial }
  | { readonly kind: 'pay'; readonly choice: PaymentChoice };

export type RunnerAnswer =
  /** `clients`: versions of the Redis clients that the lock uses. */
  | { readonly kind: 'opened'; readonly known: Knowledge; readonly clients: Readonly<Record<string, string>> }
  /** `isFull`: true if the process must be replaced, for example because it uses too much memory. It has then left out the last stories. */
  | { readonly kind: 'played'; readonly outcomes: readonly Outcome[]; readonly isFull: boolean }
  | { readonly kind: 'told'; readonly telling: Telling }
  | { readonly kind: 'costs'; readonly costs: Costs }
  | { readonly kind: 'leaks'; readonly leaks: readonly Leak[] | string }
  | { readonly kind: 'loaded'; readonly figures: LoadFigures | string }
  | { readonly kind: 'paid'; readonly story: PaymentStory };

interface PackageFile {
  readonly name: string;
  readonly version: string;
}

const clientFolder = /^.*[\\/]node_modules[\\/](ioredis|@redis[\\/]client)(?=[\\/])/;
/** Node.js never frees the copies of a lock file. A process that has grown by this number of bytes is replaced. */
const mostGrowth = 150e6;

let runner: StoryRunner | null = null;
let firstBytes: number | null = null;

async function open({ strategy, servers, strict, known, connections }: RunnerSetup): Promise<RunnerAnswer> {
  const { file, env } = strategy;
  // An app can read files, such as scripts, by their path from the current folder.
  if (file !== null) process.chdir(folderInRevision(file) ?? '.');
  // The code of a Redis client has many functions between a socket and the code of the lock.
  Error.stackTraceLimit = 40;
  if (file !== null) failOnEndlessLoop(file);
  runner = new StoryRunner({
    strategy,
    strict,
    servers: await Promise.all(servers.map((server) => ServerLink.open(server, connections))),
    // Only lock modules have the field `env`, and no complete strategies.
    load: async () =>
      (file !== null && env !== undefined ? await loadLockModule(file, true) : null) ?? moduleOfDesign(strategy),
  });
  const opened = { kind: 'opened', known: await runner.prepare(known), clients: clientVersions() } as const;
  // Nothing outlives its story, but V8 would create some objects as old ones. Setting this earlier would slow down imports.
  setFlagsFromString('--no-allocation-site-pretenuring');
  return opened;
}

function clientVersions(): Readonly<Record<string, string>> {
  const require = createRequire(import.meta.url);
  const folders = Object.keys(require.cache).flatMap((path) => clientFolder.exec(path)?.[0] ?? []);
  const packages = [...new Set(folders)].map((folder) => require(`${folder}/package.json`) as PackageFile);
  return Object.fromEntries(packages.map(({ name, version }) => [name, version]));
}

async function play(stories: readonly StoryPlan[], isImpatient: boolean): Promise<RunnerAnswer> {
  const outcomes: Outcome[] = [];
  for (const story of stories) {
    const outcome = await runner!.play(story, isImpatient || outcomes.some(({ names }) => names.some(needsLongWait)));
    if (outcome !== null) outcomes.push(outcome);
    const bytes = process.memoryUsage.rss();
    if (outcome === null || bytes > (firstBytes ??= bytes) + mostGrowth)
      return { kind: 'played', outcomes, isFull: true };
  }
  return { kind: 'played', outcomes, isFull: false };
}

process.on('unhandledRejection', (error) => void runner?.crashed(error));

async function answer(request: RunnerRequest): Promise<RunnerAnswer> {
  switch (request.kind) {
    case 'open':
      return open(request.setup);
    case 'play':
      return play(request.stories, request.isImpatient);
    case 'tell':
      return { kind: 'told', telling: await runner!.tell(request.story) };
    case 'costs':
      return { kind: 'costs', costs: await measureCosts(runner!.costSetup) };
    case 'leaks':
      return { kind: 'leaks', leaks: await findLeaks(runner!.costSetup, false) };
    case 'load':
      return { kind: 'loaded', figures: await playLoad(runner!.costSetup, request.trial) };
    case 'pay':
      return { kind: 'paid', story: await runner!.pay(request.choice) };
  }
}

answerRequests(answer, undefined, (error) => runner?.crashed(error) === true);
