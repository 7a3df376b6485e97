/** Plays stories with a lock file. Runs in a child process, because it replaces the clocks of the process. */
import { createRequire } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { answerRequests } from '../base/child-process.js';
import { lineIn } from '../base/import-file.js';
import { loadLockModule } from '../base/lock-file.js';
import type { PaymentChoice, PaymentStory, Story, StrategyPlan, Trouble } from '../contract/index.js';
import { moduleOfDesign } from './design-module.js';
import { StoryPlayer, type LockHabits, type StoryRequest } from './player.js';
import { ServerLink } from './server-link.js';
import { shorten } from './shorten.js';
import type { VirtualServer } from './virtual-servers.js';

export interface PlayerSetup {
  readonly strategy: StrategyPlan;
  readonly servers: readonly VirtualServer[];
  readonly troubles: readonly Trouble[];
}

export interface LockFacts extends LockHabits {
  /** Versions of the Redis clients that the lock uses. */
  readonly clients: Readonly<Record<string, string>>;
}

export type PlayerRequest =
  | { readonly kind: 'open'; readonly setup: PlayerSetup }
  /** Plays stories until the lock breaks. */
  | { readonly kind: 'search'; readonly first: number; readonly count: number }
  /** Looks for a shorter story with the same mistake or refused write. */
  | { readonly kind: 'shorten'; readonly number: number }
  | { readonly kind: 'tell'; readonly request: StoryRequest }
  | { readonly kind: 'pay'; readonly choice: PaymentChoice }
  | { readonly kind: 'count' };

export type PlayerAnswer =
  | { readonly kind: 'opened'; readonly facts: LockFacts }
  | {
      readonly kind: 'searched';
      readonly played: number;
      readonly refusedWrites: number;
      /** Number of the first story with a refused write. Null if there was none. */
      readonly refusedIn: number | null;
      readonly found: Story | null;
    }
  | { readonly kind: 'shortened'; readonly request: StoryRequest | null }
  | { readonly kind: 'told'; readonly story: Story }
  | { readonly kind: 'paid'; readonly story: PaymentStory }
  | { readonly kind: 'counted'; readonly commands: number };

/** Only lock modules have this field, and no complete strategies. */
function isLockModule(strategy: StrategyPlan): strategy is StrategyPlan & { readonly file: string } {
  return strategy.file !== null && strategy.env !== undefined;
}

interface PackageFile {
  readonly name: string;
  readonly version: string;
}

const clientFolder = /^.*[\\/]node_modules[\\/](ioredis|@redis[\\/]client)(?=[\\/])/;

let player: StoryPlayer | null = null;
let links: readonly ServerLink[] = [];

async function open({ strategy, servers, troubles }: PlayerSetup): Promise<PlayerAnswer> {
  const { file } = strategy;
  // The code of a Redis client has many functions between a socket and the code of the lock.
  Error.stackTraceLimit = 40;
  links = await Promise.all(servers.map((server) => ServerLink.open(server)));
  player = new StoryPlayer({
    lineOf: (error) => (file === null ? null : lineIn(file, error)),
    servers: links,
    hasReplicas: strategy.topology.kind === 'replicated',
    troubles,
    async load(random) {
      const module = isLockModule(strategy) ? await loadLockModule(strategy.file, true) : null;
      return module ?? moduleOfDesign(strategy, random);
    },
  });
  const habits = await player.prepare();
  // Nothing outlives its story, but V8 would create some objects as old ones. Setting this earlier would slow down imports.
  setFlagsFromString('--no-allocation-site-pretenuring');
  return { kind: 'opened', facts: { ...habits, clients: clientVersions() } };
}

function clientVersions(): Readonly<Record<string, string>> {
  const require = createRequire(import.meta.url);
  const folders = Object.keys(require.cache).flatMap((path) => clientFolder.exec(path)?.[0] ?? []);
  const packages = [...new Set(folders)].map((folder) => require(`${folder}/package.json`) as PackageFile);
  return Object.fromEntries(packages.map(({ name, version }) => [name, version]));
}

async function search(first: number, count: number): Promise<PlayerAnswer> {
  let refusedWrites = 0;
  let refusedIn: number | null = null;
  for (let played = 0; played < count; played += 1) {
    const story = await player!.play({ number: first + played }, false);
    refusedWrites += story.refusedWrites ?? 0;
    if (story.refusedWrites !== undefined) refusedIn ??= story.number;
    if (story.mistake !== null) return { kind: 'searched', played: played + 1, refusedWrites, refusedIn, found: story };
  }
  return { kind: 'searched', played: count, refusedWrites, refusedIn, found: null };
}

process.on('unhandledRejection', (error) => void player?.crashed(error, false));

async function answer(request: PlayerRequest): Promise<PlayerAnswer> {
  switch (request.kind) {
    case 'open':
      return open(request.setup);
    case 'search':
      return search(request.first, request.count);
    case 'shorten':
      return { kind: 'shortened', request: await shorten(player!, request.number) };
    case 'tell':
      return { kind: 'told', story: await player!.play(request.request, true) };
    case 'pay':
      return { kind: 'paid', story: await player!.pay(request.choice) };
    case 'count':
      return { kind: 'counted', commands: links.reduce((sum, { executed }) => sum + executed, 0) };
  }
}

answerRequests(answer, undefined, (error) => player?.crashed(error, true) === true);
