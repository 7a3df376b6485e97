/** Checks that the old and the new version of a lock exclude each other, as they must during a rolling deployment. */
import { nowMs } from '../../../base/clock.js';
import type { LockFinding, LockTest, Plan, StrategyPlan } from '../../../contract/index.js';
import { usesOtherServer } from '../../../contract/probes.js';
import { leaseMsOf } from '../../../rules/own-lease.js';
import { lookAtLock } from '../../../verify/own-lock/first-look.js';
import { withOwnServers } from '../../../verify/own-lock/lock-test.js';
import { createTables } from '../../../verify/own-lock/tables.js';
import { topologyWithoutFaults } from '../../run/servers-in-use.js';
import { cannotFinish, reasonOf, withClients, type Client } from './client.js';
import type { Pair } from './verdicts.js';

const name = 'mixed-versions';
/** The TTL that the steps of a probe ask for. */
const ttlMs = 10_000;
/** With several servers, a change can move only some of the names. */
const namesOnSeveralServers = 4;

/** One process got the lock this many ms after the other had asked for it and got it. */
export interface Overlap {
  readonly holder: 'old' | 'new';
  readonly afterMs: number;
}

/** Returns the time until the asker had the lock too. Null if it was excluded. */
async function overlapMs(holder: Client, asker: Client, lockName: string): Promise<number | null> {
  const startMs = nowMs();
  await holder('hold', lockName);
  const afterMs = (await asker('getsHeld', lockName)) ? nowMs() - startMs : null;
  await holder('release');
  return afterMs;
}

export async function overlapsOf([old, otherOld, now]: readonly Client[], names: number): Promise<readonly Overlap[]> {
  if ((await overlapMs(old, otherOld, 'lockbench:both-old')) !== null)
    throw cannotFinish('two processes of the old version do not exclude each other');
  const overlaps: Overlap[] = [];
  for (let at = 1; at <= names && overlaps.length === 0; at += 1)
    for (const [holder, one, other] of [
      ['new', now, otherOld],
      ['old', old, now],
    ] as const) {
      const afterMs = await overlapMs(one, other, `lockbench:${holder}-holds-${at}`);
      if (afterMs !== null) overlaps.push({ holder, afterMs });
    }
  return overlaps;
}

/** Runs both versions at the same servers. Each process first takes a free lock. Returns a text if that is no test. */
export async function mixVersions(
  [before, now]: Pair<StrategyPlan>,
  servers: Pick<Plan, 'servers' | 'image'>,
  signal: AbortSignal,
): Promise<readonly Overlap[] | string> {
  if (now.accepted?.includes(name)) return '--accept names it';
  const [oldServers, newServers] = [before, now].map(({ backend, topology }) => JSON.stringify([backend, topology]));
  if (oldServers !== newServers) return 'the versions use different servers';
  try {
    const looks = now.file?.startsWith('exec:') ? [] : await Promise.all([before, now].map((one) => lookAtLock(one)));
    if (looks.some((look) => look.servers.length > 0)) return usesOtherServer;
    return await withOwnServers({ ...now, topology: topologyWithoutFaults(now) }, servers, async (setup) => {
      // The tables of the new version may already include those of the old one. If not, its first job fails.
      await createTables(before, setup.endpoints).catch(reasonOf);
      const setups = [before, before, now].map((strategy) => ({ ...setup, strategy, signal }));
      const names = now.topology.nodes > 1 ? namesOnSeveralServers : 1;
      return withClients(setups, {}, (...clients) => overlapsOf(clients, names));
    });
  } catch (error) {
    return reasonOf(error);
  }
}

type Tested = Pick<LockTest, 'keyParts' | 'leases'>;

function findingOf(overlaps: readonly Overlap[], tests: Pair<Tested>): LockFinding {
  const [oldKey, newKey] = tests.map(({ keyParts }) => keyParts?.join('NAME'));
  const seen = overlaps.map(
    ({ holder }) => `the ${holder === 'old' ? 'new' : 'old'} version got the lock while the ${holder} one held it`,
  );
  const explanation = {
    summary: 'the old and the new version do not exclude each other',
    ...(oldKey &&
      newKey &&
      oldKey !== newKey && { cause: `The old version locks the key ${oldKey}, and the new one ${newKey}` }),
    observed: `On the same servers, ${seen.join(', and ')}`,
    note: 'This matters only while both versions are deployed. It is harmless if you stop all old processes first',
  };
  return {
    name,
    isMistake: true,
    rule: 'overlap',
    accept: name,
    text: `${explanation.summary}. ${explanation.note}`,
    explanation,
  };
}

/** Returns the bug that the overlaps prove, or the reason why the versions were not tested together. */
export function mixedVerdict(
  overlaps: readonly Overlap[] | string,
  tests: Pair<Tested>,
): { readonly bugs: readonly LockFinding[]; readonly whyUntested: string | null } {
  if (typeof overlaps === 'string') return { bugs: [], whyUntested: overlaps };
  const leaseMs = Math.min(ttlMs, ...tests.map((test) => leaseMsOf(test, ttlMs)));
  const proven = overlaps.filter(({ afterMs }) => afterMs < 0.9 * leaseMs);
  if (proven.length > 0) return { bugs: [findingOf(proven, tests)], whyUntested: null };
  return { bugs: [], whyUntested: overlaps.length > 0 ? "the holder's lease may have ended during the test" : null };
}
