/** Reads what the workers have recorded in each round, runs the safety checks on it, and stores it. */
import { leftoverKeys } from '../../base/run-keys.js';
import { shownNames } from '../../base/outside-data.js';
import type { Environment } from '../../contract/index.js';
import { lockLabelOf } from '../../rules/failover-runs.js';
import { unlessForbidden } from '../../servers/admin-commands.js';
import type { Round } from '../record/round.js';
import type { RunStore } from '../record/run-folder.js';
import type { CollectedRound, ServersAfterRun } from './collect.js';
import { isTimed, type EvaluatedRound } from './lock-rounds.js';
import type { MeasuredRound } from './measure.js';
import type { Run } from './open-run.js';
import type { LockTests } from './own-locks.js';
import type { LockUnderTest, ServersInUse } from './servers-in-use.js';
import { withoutUnusedServers } from './unused-servers.js';

interface CheckedRound {
  readonly kind: 'round';
  /** Null if Ctrl-C came so early that the round measured nothing. */
  readonly evaluated: EvaluatedRound | null;
  readonly clientOptions: Round['clientOptions'];
}

interface UsedServers {
  readonly kind: 'servers';
  readonly servers: Environment['servers'];
}

/** `label` names the lock. */
export type Checked = { readonly label: string } & (CheckedRound | UsedServers);

/** If Ctrl-C ends a round within this many ms of its start, and no acquire has succeeded yet, the round is discarded. */
const leastInterruptedMs = 1000;

function hasJustBegun({ interrupted, sharing, measured, history: { windowNs } }: Round): boolean {
  // The warm-up of an abandoned round can have violations.
  if (sharing === 'abandoned') return false;
  return interrupted && measured.grants === 0 && (windowNs[1] - windowNs[0]) / 1e6 < leastInterruptedMs;
}

/** Returns what happened to the servers that lockbench did not cause, such as a restart or a failover. */
async function outsideEventsOf({ all }: ServersInUse) {
  const seen = await Promise.all(all.map((servers) => servers.disturbances()));
  const failovers = seen.flatMap((one) => one.failovers ?? []);
  return {
    disturbances: seen.flatMap(({ changes }) => changes),
    failovers,
    doubts: [...failovers, ...seen.flatMap(({ doubts }) => doubts)],
  };
}

/**
 * Returns the keys that a lock has left on its servers. Null if the lock has no servers, or they forbid listing keys.
 */
async function keysLeftBy({ strategy, servers, keyPrefix }: LockUnderTest): Promise<ServersAfterRun['keysLeft']> {
  const found = strategy.topology.kind === 'none' ? null : await unlessForbidden(servers.keysLeft(keyPrefix));
  // The prefix of the whole run, which comes before `keyPrefix`, ends with a random ID of eight digits.
  const names = `[\\da-f]{8}:${RegExp.escape(keyPrefix)}\\d*`;
  return found === null ? null : shownNames(leftoverKeys(found, strategy.redisKeys), { names });
}

function storeRound(store: RunStore, { folder, kept, round }: CollectedRound): void {
  kept.forEach((bytes, i) => store.write(`history/${folder}/kept-${String(i).padStart(3, '0')}.chunk`, bytes));
  store.writeJson(`history/${folder}/round.json`, round);
}

/** Checks the rounds of a group of locks. The servers must still be running, because the checks ask them for their keys. */
export async function* checkRecords(
  { context, subject }: Run,
  inUse: ServersInUse,
  locks: readonly LockUnderTest[],
  rounds: readonly MeasuredRound[],
  lockTests: LockTests,
): AsyncGenerator<Checked> {
  if (rounds.length > 0) context.observer.phase('collecting the records');
  // These modules are large, so importing them at the top would delay the start of every run.
  const [{ collect }, { evaluateRound }] = await Promise.all([import('./collect.js'), import('./conclude.js')]);
  const { disturbances, failovers, doubts } = await outsideEventsOf(inUse);
  for (const lock of locks) {
    const { strategy, servers } = lock;
    const { label } = strategy;
    const own = rounds.filter(({ spec }) => spec.strategy.label === label);
    const keysLeft = subject.keepsData || failovers.length > 0 ? null : await keysLeftBy(lock);
    const hasWaiters = own.some(({ measured }) => measured.reports.some(({ stillWaiting }) => stillWaiting > 0));
    const afterRun = { hasWaiters, unreachable: await servers.unreachable(), disturbances, doubts };
    yield { kind: 'servers', label, servers: [...servers.servers, ...(inUse.second?.servers.servers ?? [])] };
    for (const round of own) {
      // Leftover keys are counted once, with the last round. They are not counted if the run took down a zone or the
      // primary, because the clients could not release their locks then.
      const countsKeys =
        round === own.findLast(({ spec }) => isTimed(spec)) && round.afterFault === undefined && !strategy.failover;
      const faults = withoutUnusedServers(
        round.measured.faults,
        strategy,
        servers,
        lockTests.get(lockLabelOf(strategy)),
      );
      const collected = collect(
        { ...round, incidents: [...round.incidents, ...failovers], measured: { ...round.measured, faults } },
        { keysLeft: countsKeys ? keysLeft : null, ...afterRun },
      );
      const evaluated = hasJustBegun(collected.round) ? null : await evaluateRound(context, strategy, collected);
      yield { kind: 'round', label, evaluated, clientOptions: collected.round.clientOptions };
      // Store the round only after the checks have read its files. If the disk is full, the store moves those files to
      // another folder.
      storeRound(context.store, collected);
    }
  }
}
