/**
 * Looks for a story in which a user's lock breaks. The lock runs in virtual time against a real Redis server, so the same
 * story always ends in the same way.
 */
import {
  isBreak,
  LockbenchError,
  troubles,
  type Simulation,
  type Story,
  type StrategyPlan,
  type Trouble,
} from '../contract/index.js';
import type { StoryRequest } from './player.js';
import type { LockFacts } from './player-main.js';
import { realTimeHint, withWayOut } from './refusal.js';
import { Stage, type Player } from './stage.js';

/** Hands out the numbers of the next stories. Several searches can share a supply. */
export class StorySupply {
  #next: number;
  #end: number;

  constructor(first: number, count: number) {
    this.#next = first;
    this.#end = first + count;
  }

  take(most: number): { readonly first: number; readonly count: number } | null {
    const first = this.#next;
    const count = Math.min(most, this.#end - first);
    this.#next += count;
    return count === 0 ? null : { first, count };
  }

  /** Ends the search after the groups that are already playing. */
  close(): void {
    this.#end = this.#next;
  }
}

export interface SimulationRequest {
  readonly strategy: StrategyPlan;
  readonly supply: StorySupply;
  /** Troubles of the stories. Each story has the next one. Default: all troubles that a lock should survive */
  readonly troubles?: readonly Trouble[];
  readonly signal: AbortSignal;
  /** Set to also return a story in which the storage refuses a late write. Default: false */
  readonly explainsRefusals?: boolean;
  /** Set if nobody reads the story of a mistake. It is then not made shorter, which saves time. Default: false */
  readonly isUnread?: boolean;
  /** Receives the number of stories that were played so far. */
  onProgress(played: number): void;
}

/** Stories are played in groups, so that the progress can be shown. */
const storiesPerGroup = 50;
/** A process plays at most this number of stories, because Node.js never frees the copies of a lock file. */
const storiesPerProcess = 20_000;

export async function simulate(request: SimulationRequest): Promise<Simulation> {
  const { strategy, supply, signal, onProgress, troubles: asked = troubles, explainsRefusals = false } = request;
  checkSimulation(strategy, asked);
  const stage = await Stage.open(strategy, asked);
  let played = 0;
  let refusedWrites = 0;
  let refusedIn: number | null = null;
  let refusal: Story | null = null;
  let found: Story | null = null;
  let facts: LockFacts = { clients: {} };
  /** The stories that were taken from the supply, but not played yet. */
  let group = supply.take(storiesPerGroup);
  const findSuspect = async (player: Player): Promise<Story | null> => {
    ({ facts } = player);
    const limit = played + storiesPerProcess;
    while (group !== null && played < limit) {
      const answer = await player.search(group.first, group.count);
      played += answer.played;
      refusedWrites += answer.refusedWrites;
      refusedIn ??= answer.refusedIn;
      const rest = { first: group.first + answer.played, count: group.count - answer.played };
      group = rest.count > 0 ? rest : supply.take(storiesPerGroup);
      onProgress(played);
      // Only the first note is told.
      if (isBreak(answer.found) || (answer.found !== null && found === null)) return answer.found;
    }
    return null;
  };
  // An earlier story can leave something behind in the modules of the lock. Only a new process proves the finding.
  const confirm = async (number: number, isWanted: (story: Story) => boolean): Promise<Story | null> => {
    const candidates: StoryRequest[] = [{ number }];
    if (request.isUnread !== true) {
      const shortest = await stage.withPlayer(signal, (player) => player.shorten(number));
      if (shortest === null) return null;
      candidates.unshift(shortest);
    }
    for (const candidate of candidates) {
      const story = await stage.withPlayer(signal, (player) => player.tell(candidate));
      if (isWanted(story)) return story;
    }
    return null;
  };
  try {
    while (group !== null && !isBreak(found)) {
      const suspect = await stage.withPlayer(signal, findSuspect);
      if (suspect !== null)
        found = (await confirm(suspect.number, ({ mistake }) => mistake === suspect.mistake)) ?? found;
    }
    if (found === null && refusedIn !== null && explainsRefusals)
      refusal = await confirm(refusedIn, (story) => story.refusedWrites !== undefined);
  } catch (error) {
    // An interrupted search keeps what it has found.
    if (!signal.aborted) throw withWayOut(error, strategy);
  } finally {
    await stage.close();
  }
  const { clients, ...known } = facts;
  const versions = { node: process.version.slice(1), ...clients, redis: stage.redisVersion };
  const refused = { ...(refusedWrites === 0 ? {} : { refusedWrites }), ...(refusal === null ? {} : { refusal }) };
  return { schemaVersion: 1, strategy: strategy.label, stories: played, found, ...known, ...refused, versions };
}

/** Throws an error with the reason if the lock cannot run in virtual time, or cannot have one of the troubles. */
export function checkSimulation(strategy: StrategyPlan, asked: readonly Trouble[]): void {
  const { label, backend } = strategy;
  const { kind } = strategy.topology;
  const isPossible = backend === 'redis' && ['single', 'quorum', 'replicated'].includes(kind);
  const promotion = asked.find((trouble) => trouble.startsWith('promote-'));
  if (isPossible && promotion !== undefined && kind !== 'replicated')
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `${promotion} needs a primary with replicas, but ${label} has none`,
      'Add --topology replicated, or use another lock, such as failover.',
    );
  if (isPossible) return;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `${label} cannot run in virtual time, which works only for locks on Redis servers without Sentinel or Cluster`,
    realTimeHint(strategy),
  );
}
