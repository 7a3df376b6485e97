/** Adds up what the workers have counted about the calls of an app. */
import type { CallFigures, CallsLoad, KeyFigures, LockFigures, SeriesPoint } from '../../contract/index.js';
import { summariseLatency } from '../../measure/record/hdr.js';
import { mergedHistogram } from '../../measure/record/histogram.js';
import type { CallsTally } from './session.js';
import { topStatements } from './statement-times.js';
import { part } from './stopwatch.js';
import type { LoggedRequests } from '../../measure/record/request-log.js';
import { requestsIn, seriesOfCall } from '../../measure/record/request-series.js';
import { frequentResults } from './results.js';
import { sum } from '../../base/sum.js';
import { shownName, shownNames } from '../../base/outside-data.js';

export interface LoggedTally extends CallsTally {
  readonly requests: readonly LoggedRequests[];
}

/** The round that the charts show. */
interface ShownRound {
  readonly points: readonly SeriesPoint[];
  readonly tallies: readonly LoggedTally[];
  readonly slotMs: number;
}

const logsOf = (tallies: readonly LoggedTally[], name: string): readonly LoggedRequests[] =>
  tallies.flatMap(({ requests }) => requests.filter(({ call }) => call === name));

const mostHotKeys = 3;
/** A key that is held for more than this share of the run has had several holders, as a semaphore does. */
const sharedRatio = 1.05;

function byName<T>(maps: readonly ReadonlyMap<string, T>[]): readonly (readonly [string, readonly T[]])[] {
  const all = new Map<string, T[]>();
  for (const [name, one] of maps.flatMap((map) => [...map])) all.getOrInsert(name, []).push(one);
  return [...all];
}

/**
 * @param durationMs The measured time.
 * @param whyUnlearned The reason why the locks on Redis are unknown. Null if they are known.
 */
export function callsLoadOf(
  tallies: readonly LoggedTally[],
  durationMs: number,
  whyUnlearned: string | null,
  shown: ShownRound,
): Omit<CallsLoad, 'servers'> {
  const clients = new Set(tallies.flatMap((one) => [...one.clients]));
  const locks = byName(tallies.map((one) => one.locks)).map(([pattern, all]): LockFigures => {
    const ttls = all.flatMap(({ ttlMs }) => ttlMs ?? []);
    const overruns = sum(all, (one) => one.overruns);
    return {
      pattern: shownName(pattern),
      server: all[0]!.server,
      holdUs: summariseLatency(mergedHistogram(all.map(({ holdNs }) => holdNs))),
      ttlMs: ttls.length === 0 ? null : Math.min(...ttls),
      overruns,
      longestOverrunUs: overruns === 0 ? null : 1000 * Math.max(...all.map((one) => one.longestOverrunMs)),
      renewals: sum(all, (one) => one.renewals),
      unreleased: sum(all, (one) => one.unreleased),
    };
  });
  const [pool] = byName(tallies.map(({ pools }) => pools)).toSorted(
    ([, a], [, b]) => sum(b, (one) => one.waitMs) - sum(a, (one) => one.waitMs),
  );
  const calls = byName(tallies.map((one) => one.calls)).map(([name, all]): CallFigures => {
    const timeUs = summariseLatency(mergedHistogram(all.map(({ timeNs }) => timeNs)));
    const meanUs = (at: number): number => (1000 * sum(all, ({ partsMs }) => partsMs[at]!)) / Math.max(1, timeUs.count);
    const ifSeen = (isSeen: boolean, at: number): number | null => (isSeen && timeUs.count > 0 ? meanUs(at) : null);
    const hasAsked = all.some((one) => one.hasAsked);
    const [logs, { share }] = [logsOf(tallies, name), all[0]!];
    const slots = logs.flatMap((one) => one.slots);
    return {
      name,
      timeUs,
      share,
      requests: requestsIn(slots),
      responseUs: summariseLatency(mergedHistogram(logs.map(({ responseNs }) => responseNs!))),
      throughputHz: (1000 * sum(slots, ({ grants }) => grants)) / durationMs,
      series: seriesOfCall(shown.points, logsOf(shown.tallies, name), shown.slotMs, share),
      partsUs: {
        lockWait: ifSeen(hasAsked, part.lockWait),
        poolWait: ifSeen(pool !== undefined, part.poolWait),
        holding: ifSeen(hasAsked, part.holding),
        database: ifSeen(clients.size > 0, part.database),
        rest: meanUs(part.rest),
      },
      errors: sum(all, (one) => one.errors),
      firstError: all.find(({ firstError }) => firstError !== null)?.firstError ?? null,
      unfinished: sum(all, (one) => one.unfinished),
      refused: sum(all, (one) => one.refused),
    };
  });
  const keys = byName(tallies.map((one) => one.keys));
  const [allCalls, allWaitMs] = [
    sum(calls, ({ timeUs }) => timeUs.count),
    sum(keys, ([, all]) => sum(all, (one) => one.waitMs)),
  ];
  const succeeded = sum(calls, ({ timeUs, errors, unfinished }) => timeUs.count - errors - unfinished);
  const succeededHz = sum(calls, ({ throughputHz }) => throughputHz ?? 0);
  const hottestKeys = keys
    .map(([key, all]): KeyFigures => {
      const [heldMs, taken] = [sum(all, (one) => one.heldMs), sum(all, (one) => one.taken)];
      const longestMs = Math.max(...calls.map(({ timeUs }) => timeUs.max ?? 0)) / 1000;
      // Calls that began in the measurement can hold the key after its end.
      const isShared = heldMs > sharedRatio * (durationMs + longestMs);
      // A holder learns of its release only from the reply, when the next holder may already have started. The hold
      // times of a busy key therefore overlap, and alone would give a capacity below the rate that the key has served.
      const servedHz = succeededHz * Math.min(1, taken / Math.max(1, succeeded));
      return {
        key,
        server: all[0]!.server,
        calls: [...new Set(all.flatMap((one) => one.calls))],
        askedRatio: sum(all, (one) => one.asked) / allCalls,
        waitRatio: sum(all, (one) => one.waitMs) / (allWaitMs || 1),
        busyRatio: Math.min(1, heldMs / durationMs),
        mostHz: taken === 0 || isShared ? null : Math.max((1000 * taken) / heldMs, servedHz),
      };
    })
    .sort((a, b) => b.askedRatio - a.askedRatio)
    .slice(0, mostHotKeys);
  const keyNames = shownNames(hottestKeys.map(({ key }) => key));
  const lockless = calls.filter(({ timeUs, partsUs }) => timeUs.count > 0 && partsUs.holding === null);
  const [sessions] = tallies.flatMap((one) => one.sessions ?? []);
  const leftOut = [
    ...(clients.size > 0
      ? []
      : [
          'The calls use no client library that lockbench can instrument. It supports ioredis, node-redis, pg and postgres.js, unless they are bundled',
        ]),
    ...(whyUnlearned === null
      ? []
      : [`Redis locks are not shown, because the trial run that detects them failed: ${whyUnlearned}`]),
    ...(lockless.length === 0 || clients.size === 0
      ? []
      : [
          `No lock was recognised${locks.length === 0 ? '' : ` in ${lockless.map(({ name }) => name).join(', ')}`}. lockbench recognises advisory locks, SELECT FOR UPDATE, and keys that one call sets and deletes, but not semaphores. Waiting for any other kind of lock counts as "other"`,
        ]),
    ...locks.flatMap(({ pattern, holdUs }) => (holdUs.count === 0 ? `No release of ${pattern} was seen` : [])),
    ...(clients.has('postgres.js')
      ? ['With postgres.js, waiting for a connection is seen only at the start of a transaction, and from version 4 on']
      : []),
    ...new Set(
      tallies.flatMap(({ keptAway, unfit }) => [
        ...keptAway,
        ...unfit.map(
          (name) => `lockbench cannot instrument this version of ${name}, so its requests and waits are missing`,
        ),
      ]),
    ),
  ];
  const statements = topStatements(tallies.map((one) => one.statements));
  const samples = tallies.flatMap(({ results }) => results ?? []);
  return {
    calls,
    ...(samples.length > 0 && { results: frequentResults(samples, calls.length > 1) }),
    locks,
    hottestKeys: hottestKeys.map((one, at) => ({ ...one, key: keyNames[at]! })),
    pool: pool === undefined ? null : { library: pool[0], size: pool[1][0]!.size },
    ...(sessions && { sessions }),
    ...(statements.length > 0 && { statements }),
    leftOut,
  };
}
