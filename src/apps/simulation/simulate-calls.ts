/** Starts the servers and the app, searches for concurrency bugs in the app's calls, and returns the result. */
import { unescape } from 'node:querystring';
import { LockbenchError, type Simulation, type TestCaseTrace } from '../../contract/index.js';
import { GuardFolder } from '../../user-code/guard/guard-folder.js';
import { withFallbacks } from './fallbacks.js';
import { Undecided } from './gates/gate.js';
import { AppRunner, withoutStoppedJobs } from './app-runner.js';
import { CallSearch, type SearchOptions } from './search.js';
import { CallServers, type CallsPlan } from './servers.js';
import { appCallsIn, callFaults, type AppTestCase } from './test-case.js';

export interface CallsRequest extends Omit<CallsPlan, 'folder'>, SearchOptions {
  /** One test case to run instead of a search. */
  readonly story?: AppTestCase;
  /** True if `accepted` is for several files, so that it can name calls that this one lacks. Default: false */
  readonly sharesAccepted?: boolean;
  readonly signal: AbortSignal;
}

export function simulateCalls(request: CallsRequest): Promise<Simulation> {
  return withAppRunner(request, async (appRunner, noting) => {
    if (request.sharesAccepted !== true) checkNames(request, appRunner.loaded.names);
    return resultOf(request, await searchWith(appRunner, noting), appRunner.stage.servers);
  });
}

type Use<T> = (appRunner: AppRunner, request: CallsRequest) => Promise<T>;

/** Starts the servers and the app for `use`. It is called again if the servers must be restored in another way. */
export function withAppRunner<T>(request: CallsRequest, use: Use<T>): Promise<T> {
  // A test that starts again with a fallback would repeat its notes.
  const shown = new Set<string>();
  const onNote = (text: string): void => {
    if (!shown.has(text)) request.onNote?.(text);
    shown.add(text);
  };
  const guard = new GuardFolder(onNote);
  return withFallbacks((fallbacks) =>
    resume({ ...request, onNote, folder: guard.path }, new CallServers(fallbacks, onNote), use),
  ).finally(() => guard.close());
}

export function checkNames({ label, story, accepted }: CallsRequest, names: readonly string[]): void {
  const wanted = [
    ...(story === undefined ? [] : appCallsIn(story).map(({ name }) => name)),
    ...accepted.flatMap(
      (one) =>
        one
          .replace(/@(one-id|two-ids)$/, '')
          .split(/:(.*)/)[1]
          ?.split('+')
          .map((name) => unescape(name)) ?? [],
    ),
  ];
  const unknown = wanted.find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `${label} has no call ${unknown}`,
      names.length === 0 ? 'It has only jobs.' : `Its calls are ${names.join(', ')}.`,
    );
}

export async function searchWith(appRunner: AppRunner, request: CallsRequest): Promise<CallSearch> {
  const { signal, story } = request;
  const search = new CallSearch(appRunner, request);
  await (story === undefined ? search.search() : search.replay(story)).catch((error: unknown) => {
    if (!(error instanceof Undecided) && !signal.aborted) throw error;
    search.undecided.unshift(error instanceof Undecided ? error.message : 'the simulation was interrupted');
  });
  return search;
}

async function resume<T>(request: CallsRequest & CallsPlan, servers: CallServers, use: Use<T>): Promise<T> {
  const appRunner = new AppRunner(request, servers, request.signal);
  try {
    await servers.start(request);
    await appRunner.open();
    return await withoutStoppedJobs(() => use(appRunner, request));
  } catch (error) {
    throw error instanceof Undecided
      ? new LockbenchError('BAD_PLAN', `${request.label} cannot be tested: ${error.message}`)
      : error;
  } finally {
    await appRunner.stage.endApps();
    await servers.close();
  }
}

function resultOf({ label, faults }: CallsRequest, search: CallSearch, { versions }: CallServers): Simulation {
  const { played, undecided, stories } = search;
  const findings = search.findings.all;
  const injected = callFaults.filter((kind) => played[kind] !== undefined);
  const withFault = injected.reduce((sum, kind) => sum + played[kind]!, 0);
  const missed = faults.find((kind) => !injected.includes(kind));
  const whyUndecided =
    undecided[0] ?? (missed === undefined ? undefined : `the calls have no injection point for the fault ${missed}`);
  const isBroken = findings[0]?.isMistake === true;
  return {
    schemaVersion: 1,
    strategy: label,
    stories,
    found: isBroken ? (findings[0]!.story as TestCaseTrace) : null,
    findings,
    coverage: {
      time: 'virtual',
      steps: 0,
      faults: injected.length,
      singles: [withFault, Math.max(withFault, search.faultTestCases)],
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
