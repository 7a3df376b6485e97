/** Follows the requests of a worker's clients, and keeps the one that explains most. */
import { nowNs } from '../../../base/clock.js';
import type { Render } from '../../../base/outside-data.js';
import type { RequestTimeline, StrategyPlan } from '../../../contract/index.js';
import { requestToShow } from '../../../rules/one-request.js';
import { stackHere } from '../../../user-code/user-code.js';
import { outcomeIndex, type OutcomeIndex } from '../../record/request-log.js';
import { FollowedRequest } from './followed-request.js';
import { hookClients, running } from './hooks.js';
import { linesOf } from './lines.js';

/** A stack takes about 20 µs, so this many per second use 1 % of a core. */
const stacksPerSecond = 500;
const mostSavedStacks = 5000;
const stackFrames = 30;
/** A request hangs only if no other one has got its key for this long. Otherwise it is in a queue that moves. */
const standstillNs = 3e9;
const mostComparedHung = 200;
/** A wait is far above its round trips if it is this long, and this many times as long as they would be at best. */
const farAbove = { ns: 25e6, factor: 10 };

export class Follower {
  /** Includes the requests of earlier rounds that have not ended. */
  readonly #open = new Set<FollowedRequest>();
  #grantedNs = new Map<number, number>();
  #kept: Partial<Record<'failed' | 'gave up' | 'slowest', FollowedRequest>> = {};
  /** The measured requests whose release has sent no command. */
  #silent = { requests: new WeakSet<FollowedRequest>(), count: 0 };
  #roundStartNs = 0;
  #hasSeenCommands = false;
  #fastestNs = Infinity;
  #stacks = mostSavedStacks;
  #refilledNs = 0;

  /** Call this before the user's file loads. Returns null unless the lock is an adapter. */
  static async open({ env, file }: Pick<StrategyPlan, 'env' | 'file'>): Promise<Follower | null> {
    if (env === undefined || file === null) return null;
    const follower = new Follower();
    await hookClients(file, (request) => follower.#sent(request));
    return follower;
  }

  nextRound(): this {
    this.#kept = {};
    this.#grantedNs = new Map();
    this.#silent = { requests: new WeakSet(), count: 0 };
    this.#roundStartNs = nowNs();
    return this;
  }

  begin(key: number): FollowedRequest {
    const request = new FollowedRequest(key, this.#stackFor);
    this.#open.add(request);
    return request;
  }

  /** Runs a call of the lock, with all the work that follows from it, as a part of a request. */
  run<T>(request: FollowedRequest, call: () => T): T {
    return running.run({ request }, call);
  }

  readonly #stackFor = (request: FollowedRequest): Error | undefined => {
    const ns = nowNs();
    this.#stacks = Math.min(mostSavedStacks, this.#stacks + ((ns - this.#refilledNs) / 1e9) * stacksPerSecond);
    this.#refilledNs = ns;
    // Few requests come close to the slowest one, and one of them will be shown.
    const isCandidate = 2 * (ns - request.startNs) > Math.max(farAbove.ns, this.#kept.slowest?.waitNs ?? Infinity);
    if (this.#stacks < (isCandidate ? 1 : mostSavedStacks / 10)) return undefined;
    this.#stacks -= 1;
    return stackHere(stackFrames);
  };

  #sent(request?: FollowedRequest): void {
    this.#hasSeenCommands = true;
    if (request === undefined) return;
    request.hasReleaseSent ||= request.stage === 'release';
    // A lock may send its release only after it has returned.
    if (request.hasReleaseSent && this.#silent.requests.delete(request)) this.#silent.count -= 1;
  }

  granted(request: FollowedRequest): void {
    request.answered(true);
    this.#grantedNs.set(request.key, nowNs());
  }

  /** @param outcome Null if the request is not measured. */
  ended(request: FollowedRequest, outcome: OutcomeIndex | null): void {
    if (request.waitNs === Infinity) request.answered(false);
    request.close();
    this.#open.delete(request);
    if (this.#open.size === 0) this.#grantedNs.clear();
    for (const { kind, tookNs, count } of request.steps)
      if (kind === 'command' && tookNs !== null) this.#fastestNs = Math.min(this.#fastestNs, tookNs / count);
    if (outcome === null || outcome === outcomeIndex.open) return;
    if (request.stage === 'release' && !request.hasReleaseSent) this.#countSilentRelease(request);
    if (outcome === outcomeIndex.failed) this.#kept.failed ??= request;
    else if (outcome === outcomeIndex.gaveUp) this.#keepLonger('gave up', request);
    else if (request.failure !== null) this.#kept.failed ??= request;
    else this.#keepLonger('slowest', request);
  }

  #countSilentRelease(request: FollowedRequest): void {
    this.#silent.requests.add(request);
    this.#silent.count += 1;
  }

  /** See `CommandProfile.silentReleases`. */
  get silentReleases(): number {
    return this.#hasSeenCommands ? this.#silent.count : 0;
  }

  #keepLonger(kind: 'gave up' | 'slowest', request: FollowedRequest): void {
    if (request.waitNs > (this.#kept[kind]?.waitNs ?? 0)) this.#kept[kind] = request;
  }

  #isFarAboveRoundTrips(ns: number, { steps }: FollowedRequest): boolean {
    const kinds = new Set(
      steps.flatMap(({ kind, name, isInRelease }) => (kind === 'command' && !isInRelease ? name : [])),
    );
    const roundTripsNs = kinds.size === 0 ? 0 : kinds.size * this.#fastestNs;
    return ns >= Math.max(farAbove.ns, farAbove.factor * roundTripsNs);
  }

  /** Call this when the clients have had their time to finish. Returns null if no request explains anything. */
  result(render: Render): RequestTimeline | null {
    const ns = nowNs();
    const timelineOf = (kind: RequestTimeline['kind'], request: FollowedRequest): RequestTimeline => ({
      kind,
      waitMs: (kind === 'hung' ? ns - request.startNs : request.waitNs) / 1e6,
      ...linesOf(request, render, ns),
      ...(kind === 'slowest' && this.#isFarAboveRoundTrips(request.firstAttemptNs, request) && { isSlowAtOnce: true }),
      ...(!this.#hasSeenCommands && { hasUnknownClient: true }),
    });
    const hung = [...this.#open].filter(
      ({ key, startNs, stage }) =>
        stage !== 'job' && ns - Math.max(startNs, this.#grantedNs.get(key) ?? 0) > standstillNs,
    );
    const ended = (['failed', 'gave up', 'slowest'] as const).flatMap((kind) => {
      const request = this.#kept[kind];
      const explainsWait = request && (kind === 'failed' || this.#isFarAboveRoundTrips(request.waitNs, request));
      return explainsWait ? timelineOf(kind, request) : [];
    });
    const chosen = requestToShow([...hung.slice(0, mostComparedHung).map((one) => timelineOf('hung', one)), ...ended]);
    if (chosen?.kind !== 'hung') return chosen ?? null;
    // Each round has new clients, so the requests of earlier rounds would count a client twice.
    const ofRound = hung.filter(({ startNs }) => startNs >= this.#roundStartNs);
    return ofRound.length === 0 ? (requestToShow(ended) ?? null) : { ...chosen, hungCount: ofRound.length };
  }
}
