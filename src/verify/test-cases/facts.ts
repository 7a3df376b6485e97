/**
 * Observes a lock in a few short trial runs, to learn its lease time, its Redis key and whether it renews itself. The
 * timing of all later test cases is based on these facts.
 */
import { defaultTtlMs, type LockFinding, type LockTest, type OwnLease } from '../../contract/index.js';
import { isSameLease, roundedLease, shortestOwnLeaseMs } from '../../rules/own-lease.js';
import { deadMinorityNotes } from './dead-minority.js';
import { lowExtensionLimit, type RunJob } from './extension-limit.js';
import { longMs } from './faults.js';
import {
  latest,
  majorityOf,
  requestsOf,
  type TestCaseHistory,
  type Job,
  type LockProfile,
  type Request,
  type StoredKey,
} from './history.js';
import { leaseFromOutside } from './outside-lease.js';
import { longTtlMs } from './base-cases.js';
import { codeOf } from './recorder.js';
import type { ClientPlan, TestCase } from './test-case.js';
import { refuseOldServer } from './old-server.js';
import { replicaWaitOf } from './replica-wait.js';
import { waitingClients, waitsByItself } from './own-waiting.js';

/** Result of a trial run that only observes how the lock works. */
export interface Probe {
  readonly history: TestCaseHistory;
  /** The lock name that the first client used. */
  readonly name: string;
  /** The keys on each server. `held` is listed while the lock is held, and `left` after the release. */
  readonly held: readonly (readonly StoredKey[])[];
  readonly left: readonly (readonly StoredKey[])[];
}

export interface Prober {
  readonly isVirtual: boolean;
  /** Such as "Redis 7.0.15". Empty for other backends, or if it is unknown. */
  readonly serverVersion: string;
  probe(testCase: TestCase, facts: LockProfile): Promise<Probe>;
  /** Throws if the first trial run shows that the lock does not work at all. */
  refuseUnusable(history: TestCaseHistory): void;
  /** Describes a lock that stays taken for `ms` after its job has ended. */
  keptText(history: TestCaseHistory, job: Job, ms: number): Pick<LockFinding, 'text' | 'explanation'>;
}

export interface Learned extends Required<Pick<LockTest, 'keyParts' | 'standingSuffixes' | 'handOverMs'>> {
  readonly facts: LockProfile;
  readonly notes: readonly LockFinding[];
  /** True if the renewal was not tested, because the lease is too long to wait for in real time. */
  readonly isRenewalUnseen: boolean;
  /** True if the lock waits or retries while its key is held. */
  readonly waitsByItself: boolean;
  readonly replicaWait?: LockTest['replicaWait'] | undefined;
  readonly leases?: LockTest['leases'] | undefined;
  /** Number of the Redis database that the lock uses. Missing if that was not observed. */
  readonly database?: string;
}

/** Delays in ms for listing the keys. `held` counts from the start of the first job, and `left` from its end. */
export const listedAfterMs = { held: 0, left: 150 } as const;
const probeJobMs = 100;
const usualTtlMs = 1_000;
/** If a lock renews too rarely for the test's TTL, the TTL is increased, but only for renewal intervals below this. */
const rareMs = 60_000;
/** Real-time tests skip the test cases that wait for a lease to expire if the lease is longer than this, in ms. */
export const longestRealLeaseMs = 3_000;

export type LockShape = Pick<
  LockProfile,
  | 'servers'
  | 'mayBeDown'
  | 'isSharded'
  | 'canExtend'
  | 'runsJobs'
  | 'serverName'
  | 'isBehindPooler'
  | 'isProgram'
  | 'isLeaderElection'
>;

export function firstGuess(shape: LockShape): LockProfile {
  const unknown = {
    followsTtl: false,
    keys: [],
    showsLease: false,
    renewal: null,
    usesScripts: false,
    keptMs: 0,
    longestKeyMs: 0,
  };
  return { ...shape, ...unknown, ttlMs: usualTtlMs, leaseMs: usualTtlMs };
}

export function probeTestCase(ttlMs: number, ...clients: readonly Partial<ClientPlan>[]): TestCase {
  const plans = clients.map((client, at) => ({ process: at + 1, atMs: 0, jobMs: probeJobMs, ...client }));
  return { ttlMs, seed: 0, clients: plans, rivals: [], faults: [] };
}

function refusingOldServer(prober: Prober): Prober {
  return {
    ...prober,
    async probe(testCase, facts) {
      const probe = await prober.probe(testCase, facts);
      refuseOldServer(probe.history, prober.serverVersion, probe.name);
      return probe;
    },
  };
}

/** If the lease differs from the usual TTL, tries a TTL of about that lease, and returns the one that fits better. */
async function fittingLease(prober: Prober, guess: LockProfile, first: Lease): Promise<Lease> {
  if (first.ms > 1.1 * usualTtlMs) {
    // Some locks accept only whole seconds. Round down, because a lease below the TTL would be a bug.
    const other = await leaseOf(prober, guess, Math.floor(roundedLease(first.ms) / 1000) * 1000);
    // A lease 1000 times too long means that the lock treats ms as seconds. `evaluate.ts` reports that bug later.
    if (other.ms / other.ttlMs > 990) return { ...first, ms: usualTtlMs };
    return other.ms / other.ttlMs < 0.8 * (first.ms / usualTtlMs) ? other : first;
  }
  if (first.ms >= usualTtlMs || roundedLease(first.ms) < shortestOwnLeaseMs) return first;
  const other = await leaseOf(prober, guess, roundedLease(first.ms));
  return other.ms === other.ttlMs ? other : first;
}

/**
 * Measures the lease, the keys and the renewal of a lock in trial runs. Throws if the lock does not work at all.
 * @param runTtlMs The TTL that a benchmark will pass to the lock.
 */
export async function learn(given: Prober, shape: LockShape, runTtlMs = defaultTtlMs): Promise<Learned> {
  const prober = refusingOldServer(given);
  const guess = firstGuess(shape);
  const first = await prober.probe(probeTestCase(usualTtlMs, {}), guess);
  prober.refuseUnusable(first.history);
  const firstLease = await leaseOf(prober, guess, usualTtlMs, first);
  let lease = await fittingLease(prober, guess, firstLease);
  const notes: LockFinding[] = [];
  const note = (name: LockFinding['name'], ms?: number): void =>
    void notes.push({ name, isMistake: false, ...(ms === undefined ? {} : { ms: Math.round(ms) }) });
  const firstMs = firstLease.ms;
  const followsTtl = prober.isVirtual
    ? !(await isFreeAt(prober, guess, longTtlMs, 0.9 * longTtlMs))
    : lease.ttlMs === usualTtlMs;
  // Some locks become free as soon as their holder crashes, without waiting for the TTL.
  const endsAtOnce =
    !followsTtl && prober.isVirtual && (await isFreeAt(prober, guess, longTtlMs, probeJobMs, probeJobMs));
  const run = async (testCase: TestCase, facts: LockProfile): Promise<TestCaseHistory> =>
    (await prober.probe(testCase, facts)).history;
  const outside = !prober.isVirtual && lease.key === null ? await leaseFromOutside(run, first.history) : null;
  if (outside !== null) {
    notes.push(...outside.notes);
    lease = { ...lease, ms: outside.ms };
  } else if (!followsTtl && !endsAtOnce && lease.ms >= lease.ttlMs) note('fixed-lease', firstMs);
  else if (!endsAtOnce) note('kept-after-death', lease.ms);
  const { key } = lease;
  const isOwn = lease.ms >= lease.ttlMs && !endsAtOnce && (!followsTtl || lease.ms !== usualTtlMs || !prober.isVirtual);
  const leaseAt = async (ttlMs: number): Promise<OwnLease> => {
    if (outside !== null)
      return ttlMs === usualTtlMs ? outside.own : (await leaseFromOutside(run, { ...first.history, ttlMs })).own;
    return { ttlMs, ms: ttlMs === usualTtlMs ? firstMs : (await leaseOf(prober, guess, ttlMs)).ms };
  };
  const leases = isOwn && outside?.own.ms !== usualTtlMs ? await ownLeases(leaseAt, usualTtlMs, runTtlMs) : undefined;
  notes.push(...ttlNote(lease, followsTtl, firstMs));
  const [before, ...rest] = key?.split(first.name) ?? [];
  const keyParts = rest.length === 0 ? null : ([before!, rest.join(first.name)] as const);
  const otherKey = keyParts?.join('other-lock') ?? null;
  const kept = first.left.flat().find(({ name }) => name === key);
  const factsFor = ({ ttlMs, ms }: Lease): LockProfile => ({
    ...guess,
    ttlMs,
    leaseMs: Math.round(Math.max(ttlMs, ms)),
    followsTtl,
    ...(outside?.endsWithConnection === true ? { endsWithConnection: true } : {}),
    keys: [key, otherKey],
    showsLease: lease.showsLease,
    firstJobStep: first.history.steps.find(({ request }) => request === null)?.number,
    usesScripts: first.history.requests.some(({ signature }) => /[\da-f]{40}|FCALL/.test(signature)),
    keptMs: kept === undefined || !lease.showsLease ? 0 : (kept.expiresInMs ?? Infinity) + listedAfterMs.left,
    longestKeyMs: latest(
      first.left.flat().map(({ expiresInMs }) => expiresInMs ?? 0),
      0,
    ),
  });
  let facts = factsFor(lease);
  const noteKept = (name: LockFinding['name'], history: TestCaseHistory, ms: number): void => {
    const texts = prober.keptText({ ...history, facts }, history.jobs[0]!, ms);
    notes.push({ name, isMistake: false, rule: 'kept-after-job', ms: Math.round(ms), ...texts });
  };
  if (facts.keptMs > 0 && facts.keptMs < Infinity) {
    const isUntouched = Math.abs(facts.keptMs + probeJobMs - firstMs) < 30 && !(await renewsKeptLock(prober, facts));
    noteKept(isUntouched ? 'release-without-effect' : 'kept-after-job', first.history, facts.keptMs);
  }
  if (facts.keptMs === 0 && facts.showsLease && facts.runsJobs) {
    const { left, history } = await prober.probe(probeTestCase(facts.ttlMs, { end: 'fails' }), facts);
    if (left.flat().some(({ name }) => name === key)) noteKept('kept-after-failure', history, facts.leaseMs);
  }
  const isSkipped = !prober.isVirtual && (facts.leaseMs > longestRealLeaseMs || outside?.hasEnd === false);
  let renewal = isSkipped ? null : await renewalOf(prober, facts);
  if (
    renewal !== null &&
    followsTtl &&
    prober.isVirtual &&
    renewal.everyMs > 0.6 * facts.leaseMs &&
    renewal.everyMs < rareMs
  ) {
    const longer = factsFor(await leaseOf(prober, guess, 3 * Math.ceil(renewal.everyMs / 1000 - 0.05) * 1000));
    const again = await renewalOf(prober, longer);
    if (again !== null && Math.abs(again.everyMs - renewal.everyMs) < 0.1 * renewal.everyMs) {
      note('fixed-renewal', renewal.everyMs);
      [facts, renewal] = [longer, again];
    }
  }
  if (renewal === null && !shape.canExtend && !isSkipped && !facts.endsWithConnection) note('no-renewal');
  const ownKeys = first.left.flat().filter(({ name }) => name.includes(first.name));
  const standingSuffixes = [
    ...new Set(ownKeys.map(({ name }) => name.slice(name.indexOf(first.name) + first.name.length))),
  ];
  const [holder, waiter] = (await prober.probe(probeTestCase(facts.ttlMs, {}, { atMs: probeJobMs / 2 }), facts)).history
    .jobs;
  const handOverMs = waiter === undefined ? 0 : Math.round(Math.max(0, waiter.enteredMs - holder!.leftMs));
  facts = { ...facts, renewal, extensionLimit: await extensionLimitOf(prober, facts) };
  if (prober.isVirtual) notes.push(...(await deadMinorityNotes((testCase) => run(testCase, facts), facts)));
  const waits = await observeWaiting(prober, facts);
  return {
    facts,
    notes,
    keyParts,
    standingSuffixes,
    handOverMs,
    isRenewalUnseen: isSkipped,
    waitsByItself: waits,
    replicaWait: replicaWaitOf(first.history),
    leases,
  };
}

/** Measures the lease for each TTL, until one is too long to wait for. Undefined if each lease is its TTL. */
async function ownLeases(
  leaseAt: (ttlMs: number) => Promise<OwnLease>,
  ...ttlsMs: number[]
): Promise<Learned['leases']> {
  const leases: OwnLease[] = [];
  for (const ttlMs of new Set(ttlsMs)) {
    const lease = await leaseAt(ttlMs);
    leases.push({ ...lease, ms: isSameLease(lease.ms, ttlMs) ? ttlMs : roundedLease(lease.ms) });
    if (lease.isAtLeast) break;
  }
  return leases.some(({ ms, ttlMs }) => ms !== ttlMs) ? leases : undefined;
}

/** Repeats the trial run if its clients miss each other, because a process can start late on the wall clock. */
async function observeWaiting(prober: Prober, facts: LockProfile): Promise<boolean> {
  for (let left = prober.isVirtual ? 1 : 3; left > 0; left -= 1) {
    const { history } = await prober.probe(probeTestCase(facts.ttlMs, ...waitingClients(facts)), facts);
    const waits = waitsByItself(history);
    if (waits !== null) return waits;
  }
  return false;
}

/** Looks for a low limit on extensions. The wall clock skips this, because a failed call is only a warning there. */
async function extensionLimitOf(prober: Prober, facts: LockProfile): Promise<number | undefined> {
  if (!prober.isVirtual || !facts.canExtend) return undefined;
  const run: RunJob = async (ttlMs, client) =>
    (await prober.probe(probeTestCase(ttlMs, client), facts)).history.jobs.at(0);
  return lowExtensionLimit(run, facts);
}

/** A lock that ignores the TTL has the note `fixed-lease` instead. */
function ttlNote({ ttlMs }: Lease, followsTtl: boolean, firstMs: number): readonly LockFinding[] {
  return followsTtl && ttlMs !== usualTtlMs ? [{ name: 'longer-ttl', isMistake: false, ms: Math.round(firstMs) }] : [];
}

/** Returns whether a lock in an external program really extends its lease when asked. Many programs ignore `extend`. */
export async function knowsExtend(prober: Prober, { facts }: Learned): Promise<boolean> {
  const testCase = probeTestCase(facts.ttlMs, { jobMs: Math.round(0.6 * facts.ttlMs), extends: 'early' });
  const { history } = await prober.probe(testCase, { ...facts, canExtend: true });
  const isSent = ({ calledMs, returnedMs }: Job['extensions'][number]): boolean =>
    requestsOf(history, 1, calledMs, returnedMs).length > 0 || history.keys.some(({ change }) => change === 'extended');
  return history.jobs[0]?.extensions.some(isSent) ?? false;
}

interface Lease {
  readonly ttlMs: number;
  readonly ms: number;
  /** The Redis key in which the lock is stored. Null if no key was found. */
  readonly key: string | null;
  /** True if the lock is held exactly as long as its Redis key exists. */
  readonly showsLease: boolean;
}

/** Measures how long a lock stays held after its holder crashes, and finds the Redis key that stores it. */
async function leaseOf(prober: Prober, guess: LockProfile, ttlMs: number, known?: Probe): Promise<Lease> {
  const { held, left, history } = known ?? (await prober.probe(probeTestCase(ttlMs, {}), guess));
  // Repeat the run with another client. A key whose name differs between the two runs is not the shared lock key.
  const other = prober.isVirtual
    ? (await prober.probe({ ...probeTestCase(ttlMs, { process: 2 }), seed: 1 }, guess)).held
    : held;
  const lifeOf = ({ expiresInMs }: StoredKey): number => expiresInMs ?? Infinity;
  const isOnMost = ({ name }: StoredKey): boolean =>
    held.filter((keys) => keys.some((one) => one.name === name)).length >=
    (guess.isSharded === true ? 1 : majorityOf(held.length));
  const stays = ({ name }: StoredKey): number => Number(left.flat().some((one) => one.name === name));
  const distanceMs = (key: StoredKey): number => Math.min(Math.abs(lifeOf(key) - ttlMs), Number.MAX_SAFE_INTEGER);
  // The lock key is most likely the one that disappears on release and has about the requested TTL.
  const candidates = [...new Map(held.flat().map((key) => [key.name, key])).values()]
    .filter((key) => isOnMost(key) && other.flat().some(({ name }) => name === key.name))
    .toSorted((a, b) => stays(a) - stays(b) || distanceMs(a) - distanceMs(b) || (a.name < b.name ? -1 : 1));
  const [best] = candidates;
  const found = (key: StoredKey | undefined, ms: number, showsLease: boolean): Lease => {
    const isAboutTtl = ms > 0.95 * ttlMs && ms < 1.02 * ttlMs;
    return {
      ttlMs,
      ms: isAboutTtl || ms === Infinity ? ttlMs : ms,
      key: key?.name ?? null,
      showsLease: showsLease && key !== undefined,
    };
  };
  if (!prober.isVirtual) return found(best, best === undefined ? ttlMs : lifeOf(best), true);
  const [job] = history.jobs;
  const slackMs = 200 + 3 * (job === undefined ? 0 : job.enteredMs - job.call.calledMs);
  const isFree = (atMs: number): Promise<boolean> => isFreeAt(prober, guess, ttlMs, atMs, slackMs);
  for (const key of candidates.filter((one) => lifeOf(one) < Infinity).slice(0, 3))
    if (
      !(await isFreeAt(prober, guess, ttlMs, 0.9 * lifeOf(key), 0.05 * lifeOf(key))) &&
      (await isFree(lifeOf(key) + 30))
    )
      return found(key, lifeOf(key), true);
  let [takenMs, freeMs] = [0, 2 * longTtlMs + 2 * ttlMs];
  // If the lock never expires or never blocks anyone, assume the requested TTL. `evaluate.ts` reports both bugs later.
  if (!(await isFree(freeMs)) || (await isFreeAt(prober, guess, ttlMs, probeJobMs, probeJobMs)))
    return found(best, ttlMs, true);
  while (freeMs - takenMs > 0.02 * freeMs) {
    const ms = takenMs === 0 ? Math.min(freeMs / 2, ttlMs / 2) : Math.sqrt(takenMs * freeMs);
    if (ms < probeJobMs) break;
    if (await isFreeAt(prober, guess, ttlMs, ms, Math.min(slackMs, 30 + 0.02 * ms))) freeMs = ms;
    else takenMs = ms;
  }
  return found(best, freeMs, false);
}

/**
 * Tests whether the lock is free at `atMs` after its holder has crashed. A second client makes one attempt, which must
 * succeed within `slackMs`.
 */
async function isFreeAt(
  prober: Prober,
  guess: LockProfile,
  ttlMs: number,
  atMs: number,
  slackMs = usualTtlMs,
): Promise<boolean> {
  const second = { atMs: Math.round(atMs), once: true };
  const { history } = await prober.probe(probeTestCase(ttlMs, { jobMs: 1, end: 'dies' }, second), guess);
  const job = history.jobs.find(({ call }) => call.process === 2);
  return job !== undefined && job.enteredMs - job.call.calledMs < slackMs;
}

/** Runs one job, and returns whether the lock key is changed or deleted after its creation. */
async function renewsKeptLock(prober: Prober, facts: LockProfile): Promise<boolean> {
  const { history } = await prober.probe(probeTestCase(facts.ttlMs, {}), facts);
  return history.keys.some(({ change }) => change !== 'taken');
}

/** Runs one long job to find out whether and how often the lock renews its lease. Returns null if it does not. */
async function renewalOf(prober: Prober, facts: LockProfile): Promise<LockProfile['renewal']> {
  const { leaseMs } = facts;
  const key = facts.showsLease ? facts.keys[0] : null;
  const rival = { atMs: Math.round(1.6 * leaseMs), once: true };
  const jobMs = prober.isVirtual && key != null ? longMs(facts) : Math.round(2.2 * leaseMs);
  const { history, name } = await prober.probe(
    probeTestCase(facts.ttlMs, { jobMs }, ...(prober.isVirtual && key != null ? [] : [rival])),
    facts,
  );
  const [job, second] = history.jobs;
  if (job === undefined) return null;
  const lastsMs = job.leftMs - job.call.calledMs;
  // Skip the start of the job, because the last commands of the acquire can still arrive then.
  const fromMs = job.enteredMs + probeJobMs / 2;
  const extensions = history.keys.filter(
    ({ change, atMs }) =>
      change === 'extended' && atMs > fromMs && atMs < job.leftMs && atMs < (second?.enteredMs ?? Infinity),
  );
  if (!prober.isVirtual || key == null) {
    const isKept = job.leftMs > job.enteredMs + 2 * leaseMs && (second === undefined || second.enteredMs >= job.leftMs);
    const expires = key == null || history.keys.every(({ endMs }) => endMs < Infinity);
    return extensions.length > 0 || (isKept && expires) ? { everyMs: leaseMs, requests: [], lastsMs } : null;
  }
  const isAttempt = (request: Request): boolean => {
    const words = request.commands.flat();
    const hasNoEffect = /^(:0|\$-1|_|-)/.test(request.answers.at(-1) ?? '');
    const isAboutLock = words.includes(key) || (hasNoEffect && words.some((word) => word.includes(name)));
    return isAboutLock && /expire|\b(p?set(ex)?|getex)\b/i.test(codeOf(request));
  };
  const attempts =
    extensions.length > 0
      ? extensions.flatMap(({ request }) => request ?? [])
      : requestsOf(history, 1, fromMs, job.leftMs).filter(isAttempt);
  // Some locks use one script for both release and renewal. A request that has released the key is not a renewal.
  if (
    attempts.length === 0 ||
    history.keys.some(({ request, change }) => request === attempts[0] && change !== 'extended')
  )
    return null;
  const everyMs = latest(attempts.map(({ atMs }, at) => atMs - (attempts[at - 1]?.atMs ?? job.enteredMs)));
  return { everyMs, requests: [...new Set(attempts.map(({ signature }) => signature))], lastsMs };
}
