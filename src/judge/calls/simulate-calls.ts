/** Starts the servers and the app, searches for concurrency mistakes in the app's calls, and returns the result. */
import { LockbenchError, type Simulation, type Story } from '../../contract/index.js';
import { clockShimAvailable } from '../../servers/preload/clock.js';
import { wantsPreloadedClock } from '../virtual-time/server-time/server-time.js';
import { Undecided } from './gates/gate.js';
import { Player } from './player.js';
import { CallSearch, type SearchOptions } from './search.js';
import { CallServers, type CallsPlan } from './servers.js';
import { callFaults, type CallStory } from './story.js';

export interface CallsRequest extends CallsPlan, SearchOptions {
  /** One story to play instead of a search. */
  readonly story?: CallStory;
  readonly signal: AbortSignal;
  onNote?(text: string): void;
}

export function simulateCalls(request: CallsRequest): Promise<Simulation> {
  return withClock((hasPreloadedClock) => simulateOn(request, hasPreloadedClock));
}

/** Runs `use`. If Redis needs a preloaded clock library for virtual time, runs `use` again with that library. */
export function withClock<T>(use: (hasPreloadedClock: boolean) => Promise<T>): Promise<T> {
  return use(false).catch((error: unknown) => {
    if (wantsPreloadedClock(error) && clockShimAvailable().available) return use(true);
    throw error;
  });
}

function checkNames({ label, story, accepted }: CallsRequest, names: readonly string[]): void {
  const wanted = [
    ...(story?.calls.map(({ name }) => name) ?? []),
    ...accepted.flatMap(
      (one) =>
        one
          .replace(/@(one-id|two-ids)$/, '')
          .split(/:(.*)/)[1]
          ?.split('+') ?? [],
    ),
  ];
  const unknown = wanted.find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw new LockbenchError('BAD_ARGUMENT', `${label} has no call ${unknown}`, `Its calls are ${names.join(', ')}.`);
}

async function simulateOn(request: CallsRequest, hasPreloadedClock: boolean): Promise<Simulation> {
  const { signal, story } = request;
  const servers = new CallServers();
  const player = new Player(request, servers, signal);
  try {
    await servers.start(request, hasPreloadedClock, (text) => request.onNote?.(text));
    await player.open();
    checkNames(request, player.loaded.names);
    const search = new CallSearch(player, request);
    await (story === undefined ? search.search() : search.replay(story)).catch((error: unknown) => {
      if (!(error instanceof Undecided) && !signal.aborted) throw error;
      search.undecided.unshift(error instanceof Undecided ? error.message : 'the search was interrupted');
    });
    return resultOf(request, search, servers);
  } catch (error) {
    throw error instanceof Undecided
      ? new LockbenchError('BAD_PLAN', `${request.label} cannot be tested: ${error.message}`)
      : error;
  } finally {
    await player.stage.endApps();
    await servers.close();
  }
}

function resultOf({ label, faults }: CallsRequest, search: CallSearch, { versions }: CallServers): Simulation {
  const { played, undecided, stories } = search;
  const findings = search.findings.toSorted((a, b) => Number(b.isMistake) - Number(a.isMistake));
  const injected = callFaults.filter((kind) => played[kind] !== undefined);
  const withFault = injected.reduce((sum, kind) => sum + played[kind]!, 0);
  const missed = faults.find((kind) => !injected.includes(kind));
  const whyUndecided =
    undecided[0] ?? (missed === undefined ? undefined : `no step of the calls can have the fault ${missed}`);
  const isBroken = findings[0]?.isMistake === true;
  return {
    schemaVersion: 1,
    strategy: label,
    stories,
    found: isBroken ? (findings[0]!.story as Story) : null,
    findings,
    coverage: {
      time: 'virtual',
      steps: 0,
      faults: injected.length,
      singles: [withFault, Math.max(withFault, search.faultStories)],
      pairs: [0, 0],
      randomStories: played['random'] ?? 0,
      played,
      leftOut: [],
      undecided: undecided.length,
    },
    calls: { ...search.coverage, ...(whyUndecided !== undefined && !isBroken && { whyUndecided }) },
    isDecided: isBroken || whyUndecided === undefined,
    versions: { node: process.versions.node, ...versions },
  };
}
